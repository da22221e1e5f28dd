/* Examines the transactions after a restore point: what the restore omits, and whether the point itself is doubtful. */
import { logsFrom } from '../../../datadir/data-files.ts'
import { snapshotZxids } from '../../../datadir/read/find-point-in-time.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import { treeFinding } from '../../../datadir/read/tree-findings.ts'
import { DAMAGED_LOGS } from '../../../datadir/startup/log-refusals.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Loss } from '../../../support/change.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import { lossAfter, omittedRecords } from '../../log/repair/omitted.ts'
import type { Run } from '../../log/repair/run-types.ts'
import type { RestoreRisk } from './risks.ts'

/** The default globalOutstandingLimit, which bounds the proposals that a leader has in flight. */
const MAX_IN_FLIGHT = 1000n

interface AfterPoint {
  readonly loses: Loss
  readonly risks: readonly RestoreRisk[]
  readonly findings: readonly Finding[]
}

/** `zxid` is the last transaction in the tree. Throws `input.*`. */
export async function afterPoint(
  restored: Restored,
  zxid: bigint,
  options: ReadOptions & { readonly location: string },
): Promise<AfterPoint> {
  const mayOmitRecords = restored.stopped || hasError(restored.findings)
  // A replay that reached the end of the logs omits no records, so no log is read again.
  const { runs, znodes, bytes } = await omittedRecords(
    mayOmitRecords ? logsFrom(restored.logs, zxid + 1n) : [],
    zxid,
    options,
  )
  const snapshots = await snapshotZxids(options.location)
  const knownLoss = lossAfter(zxid, [...runs.map(({ lastZxid }) => lastZxid), ...snapshots])
  // Damage at the end of the logs hides an unknown number of records, so the loss then has a first zxid but no count.
  const isOpenEnded =
    knownLoss.txns === 0 &&
    restored.findings.some(({ code, severity }) => severity === 'error' && DAMAGED_LOGS.has(code))
  return {
    loses: { ...knownLoss, ...(isOpenEnded ? { firstZxid: zxid + 1n } : {}), znodes, bytes },
    risks: beforeFirstTxnRisks(restored, zxid),
    findings: uncommittedWarnings(zxid, runs, snapshots),
  }
}

/** Reports a restore point that precedes all transactions: a later one exists, but the tree contains none. */
function beforeFirstTxnRisks({ nextZxid, snapshot }: Restored, zxid: bigint): readonly RestoreRisk[] {
  if (nextZxid === null || counterOf(zxid) > 0n || (snapshot?.highestZxid ?? 0n) > 0n) return []
  const why = `the restore point is before the first transaction (${hex64(nextZxid)}), so the tree would be empty: check --at`
  return [{ code: 'refused.before-first', why, counterexample: { firstZxid: nextZxid }, missing: null }]
}

/**
 * Warns if the point is among the last records of an epoch that this member left through a snapshot sync. Those records
 * may be proposals that were logged but never committed.
 */
function uncommittedWarnings(zxid: bigint, runs: readonly Run[], snapshots: readonly bigint[]): readonly Finding[] {
  const epoch = epochOf(zxid)
  const epochEndZxid = runs.findLast(({ lastZxid }) => epochOf(lastZxid) === epoch)?.lastZxid ?? zxid
  const nextEpochZxid = runs.find(({ firstZxid }) => epochOf(firstZxid) > epoch)?.firstZxid
  // A snapshot of a later epoch that precedes the first logged record of any later epoch indicates a snapshot sync.
  const wasSynced = snapshots.some(
    (snapshot) => epochOf(snapshot) > epoch && (nextEpochZxid === undefined || snapshot < nextEpochZxid),
  )
  // A snapshot of the same epoch shows that the server applied the transaction.
  const wasApplied = snapshots.some((snapshot) => epochOf(snapshot) === epoch && snapshot >= zxid)
  const mayBeInFlight = !wasApplied && epochEndZxid - zxid < MAX_IN_FLIGHT
  if (epoch === 0n || !wasSynced || !mayBeInFlight) return []
  const message = `${hex64(zxid)} may never have been committed: this member logged epoch ${epoch} up to ${hex64(epochEndZxid)}, then continued from a snapshot of a later epoch`
  const remedy = "Check that another member's logs contain this transaction, or build from that member's files."
  return [treeFinding('tree.maybe-uncommitted', 'warning', message, { zxid, remedy })]
}
