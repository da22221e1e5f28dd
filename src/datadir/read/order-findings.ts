/* The findings for zxids that are missing, repeated or out of order. zxid-order.ts detects these cases. */

import { SERVERS } from '../../formats/txnlog/servers.ts'
import { epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'

export type OrderFinding = Pick<Finding, 'code' | 'severity' | 'message' | 'evidence' | 'remedy'>

/** The finding codes that `missingTxnsFinding` returns. */
export const GAP_CODES: ReadonlySet<string> = new Set(['log.gap', 'log.epoch-step'])

const MISSING_LOG_REMEDY =
  'If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise find the missing log.'
const SEPARATE_SNAPSHOTS_HINT =
  'No snapshots were found. If they are in a separate directory, pass it too: a snapshot from the leader (SNAP sync) can explain this gap. '

/**
 * Reports transactions that are missing between two records, or at the beginning of an epoch. One of the `snapshots` at
 * or above the last missing zxid covers the gap, as after a SNAP sync.
 */
export function missingTxnsFinding(previousZxid: bigint, nextZxid: bigint, snapshots: readonly bigint[]): OrderFinding {
  const isBridged = snapshots.some((snapshot) => snapshot >= nextZxid - 1n)
  const epoch = epochOf(nextZxid)
  const isNewEpoch = epoch > epochOf(previousZxid)
  const message = isNewEpoch
    ? `epoch ${epoch} starts at ${hex64(nextZxid)}: the transactions between ${hex64(previousZxid)} and that zxid are missing`
    : `transactions between ${hex64(previousZxid)} and ${hex64(nextZxid)} are missing`
  const code = isNewEpoch ? 'log.epoch-step' : 'log.gap'
  if (isBridged) {
    return makeFinding(code, 'info', `${message}; a snapshot covers them`, {
      evidence: { servers: SERVERS['gap.bridged'] },
    })
  }

  const hasSnapshotAtGap = snapshots.some((snapshot) => snapshot >= previousZxid)
  const serversWithinEpoch = hasSnapshotAtGap ? SERVERS['gap.behind-snapshot'] : SERVERS.gap
  const servers = isNewEpoch ? SERVERS['epoch-step'] : serversWithinEpoch
  const hint = snapshots.length === 0 ? SEPARATE_SNAPSHOTS_HINT : ''
  return makeFinding(code, 'error', message, { evidence: { servers }, remedy: `${hint}${MISSING_LOG_REMEDY}` })
}

/** Turns a gap into the warning of a command that searches the logs. Returns nothing for any other finding. */
export function gapWarning(finding: Finding): Finding[] {
  if (!GAP_CODES.has(finding.code)) return []
  const uncommitted =
    finding.code === 'log.epoch-step'
      ? ', and the last transactions of the previous epoch may never have been committed'
      : ''
  const remedy = `Pass the missing logs, or another member's logs. The history after a gap may lack the changes made in it${uncommitted}.`
  return [{ ...finding, severity: 'warning', remedy }]
}

/** Reports an overlap with a log in another directory, such as another member's or a copy. */
export function overlapAcrossDirectories(previousZxid: bigint, zxid: bigint): OrderFinding {
  const message = `the log starts at ${hex64(zxid)}, and a log in another directory ends at ${hex64(previousZxid)}: no server reads both, and a gap in one is not reported if the other covers it`
  const remedy = 'Verify each directory separately to find its gaps, and compare them with zkops log diff.'
  return makeFinding('log.overlap', 'info', message, { remedy })
}

/** Reports a log that begins at or below the last zxid of the previous one. */
export function overlapFinding(previousZxid: bigint, zxid: bigint, stray: boolean): OrderFinding {
  const message = `the log starts at ${hex64(zxid)}, but the previous log ends at ${hex64(previousZxid)}: servers apply these records again`
  const remedy =
    'Check that both logs contain the same records (zkops log diff). If they do not, run zkops data doctor.'
  const evidence = { servers: stray ? SERVERS['stray-copy'] : SERVERS.replayed }
  return makeFinding('log.overlap', stray ? 'warning' : 'error', message, { evidence, remedy })
}

export function duplicateFinding(zxid: bigint): OrderFinding {
  const message = `zxid ${hex64(zxid)} appears twice`
  return makeFinding('log.duplicate', 'info', message, { evidence: { servers: SERVERS.replayed } })
}

export function outOfOrderFinding(previousZxid: bigint, zxid: bigint): OrderFinding {
  const epochs =
    epochOf(zxid) < epochOf(previousZxid) ? `, epoch ${epochOf(zxid)} after epoch ${epochOf(previousZxid)}` : ''
  const message = `${hex64(zxid)} comes after ${hex64(previousZxid)}${epochs}: servers apply it anyway`
  const remedy =
    'A server applies the records in file order, which can undo newer writes. Before a start, run zkops data doctor.'
  return makeFinding('log.out-of-order', 'error', message, { evidence: { servers: SERVERS.replayed }, remedy })
}
