import { SERVERS } from '../../formats/txnlog/servers.ts'
import { epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'

type OrderFinding = Pick<Finding, 'code' | 'severity' | 'message' | 'evidence' | 'remedy'>

/** The finding codes that `missing` returns. */
export const GAP_CODES: ReadonlySet<string> = new Set(['log.gap', 'log.epoch-step'])

const MISSING_LOG_REMEDY =
  'If the member belongs to a running ensemble, resync it with zkops data repair, whose --connect checks that the others have its writes. Otherwise find the missing log.'
const SEPARATE_SNAPSHOTS_HINT =
  'No snapshots were found. If they are in a separate directory, pass it too: a snapshot from the leader (SNAP sync) can explain this gap. '

/**
 * Reports transactions that are missing between two records, or at the beginning of an epoch. One of the `snapshots` at
 * or above the last missing zxid covers the gap, as after a SNAP sync.
 */
export function missingTxnsFinding(after: bigint, before: bigint, snapshots: readonly bigint[]): OrderFinding {
  const bridged = snapshots.some((snapshot) => snapshot >= before - 1n)
  const epoch = epochOf(before)
  const newEpoch = epoch > epochOf(after)
  const what = newEpoch
    ? `epoch ${epoch} starts at ${hex64(before)}: the transactions between ${hex64(after)} and that zxid are missing`
    : `transactions between ${hex64(after)} and ${hex64(before)} are missing`
  const afterSnapshot = snapshots.some((snapshot) => snapshot >= after)
  const servers = newEpoch ? SERVERS['epoch-step'] : afterSnapshot ? SERVERS['gap.behind-snapshot'] : SERVERS.gap
  return {
    code: newEpoch ? 'log.epoch-step' : 'log.gap',
    severity: bridged ? 'info' : 'error',
    message: `${what}${bridged ? '; a snapshot covers them' : ''}`,
    evidence: { servers: bridged ? SERVERS['gap.bridged'] : servers },
    ...(bridged ? {} : { remedy: `${snapshots.length === 0 ? SEPARATE_SNAPSHOTS_HINT : ''}${MISSING_LOG_REMEDY}` }),
  }
}

/** Turns a gap into the warning of a command that searches the logs. Returns nothing for any other finding. */
export function gapWarning(finding: Finding): Finding[] {
  if (!GAP_CODES.has(finding.code)) return []
  return [
    {
      ...finding,
      severity: 'warning',
      remedy: `Pass the missing logs, or another member's logs. The history after a gap may lack the changes made in it${finding.code === 'log.epoch-step' ? ', and the last transactions of the previous epoch may never have been committed' : ''}.`,
    },
  ]
}

/** Reports an overlap with a log in another directory, such as another member's or a copy. */
export function overlapAcrossDirectories(before: bigint, zxid: bigint): OrderFinding {
  return {
    code: 'log.overlap',
    severity: 'info',
    message: `the log starts at ${hex64(zxid)}, and a log in another directory ends at ${hex64(before)}: no server reads both, and a gap in one is not reported if the other covers it`,
    remedy: 'Verify each directory separately to find its gaps, and compare them with zkops log diff.',
  }
}

/** Reports a log that begins at or below the last zxid of the previous one. */
export function overlap(before: bigint, zxid: bigint, stray: boolean): OrderFinding {
  return {
    code: 'log.overlap',
    severity: stray ? 'warning' : 'error',
    message: `the log starts at ${hex64(zxid)}, but the previous log ends at ${hex64(before)}: servers apply these records again`,
    evidence: { servers: stray ? SERVERS['stray-copy'] : SERVERS.replayed },
    remedy: 'Check that both logs contain the same records (zkops log diff). If they do not, run zkops data doctor.',
  }
}

export function duplicate(zxid: bigint): OrderFinding {
  return {
    code: 'log.duplicate',
    severity: 'info',
    message: `zxid ${hex64(zxid)} appears twice`,
    evidence: { servers: SERVERS.replayed },
  }
}

export function outOfOrder(before: bigint, zxid: bigint): OrderFinding {
  const epochs = epochOf(zxid) < epochOf(before) ? `, epoch ${epochOf(zxid)} after epoch ${epochOf(before)}` : ''
  return {
    code: 'log.out-of-order',
    severity: 'error',
    message: `${hex64(zxid)} comes after ${hex64(before)}${epochs}: servers apply it anyway`,
    evidence: { servers: SERVERS.replayed },
    remedy: 'Do not start a server from this file: it mixes two histories.',
  }
}
