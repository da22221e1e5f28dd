/* Checks the order of zxids across logs, and reports gaps and overlaps. */

import { dirname } from 'node:path'
import { recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { SERVERS } from '../../formats/txnlog/servers.ts'
import { beginsEpoch, counterOf, epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import type { LogBatch } from './read-logs.ts'

type OrderFinding = Pick<Finding, 'code' | 'severity' | 'message' | 'evidence' | 'remedy'>

/** The finding codes that `missingTxnsFinding` returns. */
export const GAP_CODES: ReadonlySet<string> = new Set(['log.gap', 'log.epoch-step'])

const MISSING_LOG_REMEDY =
  'If the member belongs to a running ensemble, resync it with zkops data repair, whose --connect checks that the others have its writes. Otherwise find the missing log.'
const SEPARATE_SNAPSHOTS_HINT =
  'No snapshots were found. If they are in a separate directory, pass it too: a snapshot from the leader (SNAP sync) can explain this gap. '

/**
 * Reports transactions that are missing between two records, or at the beginning of an epoch. One of the `snapshots` at
 * or above the last missing zxid covers the gap, as after a SNAP sync.
 */
function missingTxnsFinding(previousZxid: bigint, nextZxid: bigint, snapshots: readonly bigint[]): OrderFinding {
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
function overlapAcrossDirectories(previousZxid: bigint, zxid: bigint): OrderFinding {
  const message = `the log starts at ${hex64(zxid)}, and a log in another directory ends at ${hex64(previousZxid)}: no server reads both, and a gap in one is not reported if the other covers it`
  const remedy = 'Verify each directory separately to find its gaps, and compare them with zkops log diff.'
  return makeFinding('log.overlap', 'info', message, { remedy })
}

/** Reports a log that begins at or below the last zxid of the previous one. */
function overlapFinding(previousZxid: bigint, zxid: bigint, stray: boolean): OrderFinding {
  const message = `the log starts at ${hex64(zxid)}, but the previous log ends at ${hex64(previousZxid)}: servers apply these records again`
  const remedy =
    'Check that both logs contain the same records (zkops log diff). If they do not, run zkops data doctor.'
  const evidence = { servers: stray ? SERVERS['stray-copy'] : SERVERS.replayed }
  return makeFinding('log.overlap', stray ? 'warning' : 'error', message, { evidence, remedy })
}

function duplicateFinding(zxid: bigint): OrderFinding {
  const message = `zxid ${hex64(zxid)} appears twice`
  return makeFinding('log.duplicate', 'info', message, { evidence: { servers: SERVERS.replayed } })
}

function outOfOrderFinding(previousZxid: bigint, zxid: bigint): OrderFinding {
  const epochs =
    epochOf(zxid) < epochOf(previousZxid) ? `, epoch ${epochOf(zxid)} after epoch ${epochOf(previousZxid)}` : ''
  const message = `${hex64(zxid)} comes after ${hex64(previousZxid)}${epochs}: servers apply it anyway`
  const remedy = 'Do not start a server from this file: it mixes two histories.'
  return makeFinding('log.out-of-order', 'error', message, { evidence: { servers: SERVERS.replayed }, remedy })
}

/** A step between consecutive records other than an increment by one. */
export interface Gap {
  readonly after: bigint
  readonly before: bigint
  /** True for the step to counter 1 of a higher epoch. */
  readonly expectedNormal: boolean
}

/** Further gaps are only counted. */
const MAX_GAPS = 100_000
/** Further findings in a file are only counted, in the last finding. */
const MAX_FINDINGS_PER_FILE = 20

interface LoggedZxid {
  readonly zxid: bigint
  readonly file: string
}

/** Compares each zxid with the previous one, across files. `snapshots` lists the zxids of the available snapshots. */
export function orderCheck(snapshots: readonly bigint[]) {
  const gaps: Gap[] = []
  let gapsOmitted = 0
  let fileFindings: Finding[] = []
  let suppressedCount = 0
  let overlapReported = false
  let previous: LoggedZxid | undefined
  /** The highest zxid seen before the zxids decreased. */
  let highestZxid: bigint | undefined

  const reportIrregularStep = (predecessor: LoggedZxid, zxid: bigint, batch: LogBatch, i: number): void => {
    const finding =
      zxid > predecessor.zxid ? recordStepForward(predecessor, zxid) : recordStepBack(predecessor, zxid, batch)
    if (finding === undefined) return
    const location = { file: batch.log.file, offset: recordOffset(batch, i), zxid }
    const evidence = { previous: predecessor.zxid, previousFile: predecessor.file, ...finding.evidence }
    if (fileFindings.length < MAX_FINDINGS_PER_FILE) fileFindings.push({ ...finding, ...location, evidence })
    else suppressedCount++
  }

  const recordStepForward = (predecessor: LoggedZxid, zxid: bigint): OrderFinding | undefined => {
    const expectedNormal = beginsEpoch(predecessor.zxid, zxid)
    // After a decrease, only zxids above the highest one so far are new.
    const reachedZxid = highestZxid !== undefined && highestZxid > predecessor.zxid ? highestZxid : predecessor.zxid
    const isContiguous = zxid <= reachedZxid + 1n
    if (isContiguous && !expectedNormal) return undefined
    if (gaps.length < MAX_GAPS) gaps.push({ after: predecessor.zxid, before: zxid, expectedNormal })
    else gapsOmitted++
    return expectedNormal ? undefined : missingTxnsFinding(reachedZxid, zxid, snapshots)
  }

  const recordStepBack = (predecessor: LoggedZxid, zxid: bigint, { log }: LogBatch): OrderFinding | undefined => {
    if (highestZxid === undefined || predecessor.zxid > highestZxid) highestZxid = predecessor.zxid
    if (dirname(predecessor.file) !== dirname(log.file)) {
      // Report this once, because it would apply to every log of a second member.
      const isFirst = !overlapReported
      overlapReported = true
      return isFirst ? overlapAcrossDirectories(predecessor.zxid, zxid) : undefined
    }
    if (predecessor.file !== log.file) return overlapFinding(predecessor.zxid, zxid, log.stray !== false)
    return zxid === predecessor.zxid ? duplicateFinding(zxid) : outOfOrderFinding(predecessor.zxid, zxid)
  }

  return {
    gaps,
    gapsOmitted: () => gapsOmitted,
    batch(batch: LogBatch) {
      const { kernel, count, log } = batch
      const first = zxidAt(batch, 0)
      // The kernel finds irregular steps only within a batch, so the step from the previous batch is checked here. A
      // counter that wraps around to 0 is irregular too.
      if (previous !== undefined && (first !== previous.zxid + 1n || counterOf(first) === 0n)) {
        reportIrregularStep(previous, first, batch, 0)
      }
      for (let i = kernel.firstIrregularStep(1, count); i < count; i = kernel.firstIrregularStep(i + 1, count)) {
        reportIrregularStep({ zxid: zxidAt(batch, i - 1), file: log.file }, zxidAt(batch, i), batch, i)
      }
      previous = { zxid: zxidAt(batch, count - 1), file: log.file }
    },
    /** Skips ahead to `zxid`, treating the records since the last batch as consecutive. */
    skipTo(zxid: bigint) {
      previous = { zxid, file: previous!.file }
    },
    /** Returns the findings since the last call, and resets them. */
    endOfFile(): Finding[] {
      const lastFinding = fileFindings.at(-1)
      if (lastFinding !== undefined && suppressedCount > 0) {
        fileFindings[fileFindings.length - 1] = {
          ...lastFinding,
          evidence: { ...lastFinding.evidence, moreOfTheSame: suppressedCount },
        }
      }
      const result = fileFindings
      fileFindings = []
      suppressedCount = 0
      return result
    },
  }
}
