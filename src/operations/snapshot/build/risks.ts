/* Finds the reasons why a restored tree may not be the tree at the requested point in time. */

import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import { highestReflectedZxid } from '../../../datadir/read/restore-candidates.ts'
import type { RestorePoint } from '../../../datadir/read/restore-point.ts'
import { treeReach } from '../../../datadir/read/tree-reach.ts'
import { counterOf, epochOf, follows } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, type Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { ReplayProof } from '../../../tree/replay.ts'
import { mismatchText } from './proof.ts'

/** A reason why the result may be incomplete or wrong. */
export interface RestoreRisk extends Refusal {
  /** The range of missing zxids, or null if unknown. */
  readonly missing: { readonly after: bigint; readonly before: bigint } | null
}

export interface RestoreTarget {
  readonly until: RestorePoint
  /** The last transaction in the tree. */
  readonly zxid: bigint
}

/** Lists the reasons why the tree may differ from the one at the restore point. */
export function restoreRisks(restored: Restored, { until, zxid }: RestoreTarget): readonly RestoreRisk[] {
  const { snapshot, proof, findings, nextZxid } = restored
  const snapshotZxid = snapshot?.zxid ?? null
  const reach = treeReach(restored, until, zxid, {})
  const risks = [...startRisks(proof, snapshotZxid), ...findings.flatMap((finding) => logRisks(finding, snapshotZxid))]

  // There must also be no gap between the last replayed transaction and the restore point.
  const lastZxid = proof.fromZxid === null ? snapshotZxid : zxid
  const endsAtRequestedZxid = until.zxid === zxid
  const hasGapAtEnd = nextZxid !== null && !endsAtRequestedZxid && !follows(lastZxid, nextZxid)
  if (hasGapAtEnd) risks.push(gapRisk(lastZxid, nextZxid))
  if (reach.answer === 'no') risks.push({ ...reach.refusal!, missing: null })

  return [...withoutRepeatedGaps(risks), ...fuzzyRisks(restored, zxid), ...digestRisks(restored)]
}

/** The replay and the logs can each report the gap before one transaction. The narrowest range is what the tree lacks. */
function withoutRepeatedGaps(risks: readonly RestoreRisk[]): readonly RestoreRisk[] {
  const groups = Map.groupBy(risks, (candidate) => candidate.missing?.before ?? candidate)
  return [...groups.values()].map((group) => group.reduce((a, b) => (b.missing!.after > a.missing!.after ? b : a)))
}

/** Detects a gap before the first replayed transaction. `snapshotZxid` is null without a snapshot. */
function startRisks({ fromZxid, ignored }: ReplayProof, snapshotZxid: bigint | null): RestoreRisk[] {
  if (fromZxid === null || follows(snapshotZxid, fromZxid)) return []
  // An ensemble may have restarted before its first write, so logs that start in a later epoch can be complete.
  // They must begin with the first transaction of that epoch, and never refer to a znode that they did not create.
  const startsEpoch = counterOf(fromZxid) === 1n
  const hasAppliedAll = ignored.noNode + ignored.skippedOps === 0
  const startsAtFirstTxn = snapshotZxid === null && startsEpoch && hasAppliedAll
  return startsAtFirstTxn ? [] : [gapRisk(snapshotZxid, fromZxid)]
}

/** Every error in the logs is a risk, except for a gap that the snapshot covers. */
function logRisks(finding: Finding, snapshotZxid: bigint | null): RestoreRisk[] {
  const { severity, code, zxid, message } = finding
  if (severity !== 'error') return []
  const previous = finding.evidence?.previous
  const isGap = GAP_CODES.has(code) && typeof previous === 'bigint' && zxid !== undefined
  if (isGap) return zxid > (snapshotZxid ?? 0n) ? [gapRisk(previous, zxid)] : []
  return [risk('refused.damaged', `the logs are damaged before that point: ${message}`, locationOf(finding))]
}

function fuzzyRisks({ snapshot }: Restored, zxid: bigint): RestoreRisk[] {
  const reach = snapshot === null ? 0n : highestReflectedZxid(snapshot)
  if (reach <= zxid) return []
  const { file } = snapshot!
  const why = `${file} is a fuzzy snapshot that contains changes up to ${hex64(reach)}, but the logs end at ${hex64(zxid)}`
  return [risk('refused.fuzzy', why, { file, zxid: reach })]
}

function digestRisks({ snapshot, proof, sources }: Restored): RestoreRisk[] {
  if (proof.firstMismatch !== null) {
    const { zxid, path, source, offset } = proof.firstMismatch
    const why = `the tree differs from what the servers had: ${mismatchText(proof.firstMismatch)}`
    return [risk('refused.digest', why, { zxid, path, file: sources[source]!, offset })]
  }
  if (proof.snapshotDigest !== 'wrong') return []
  const { file, digest } = snapshot!
  const why = `the tree differs from what the servers had: the digest in ${file} does not match its tree`
  return [risk('refused.digest', why, { file, zxid: digest!.zxid })]
}

function gapRisk(lastZxid: bigint | null, before: bigint): RestoreRisk {
  const after = lastZxid ?? 0n
  const why = `transactions between ${hex64(after)} and ${hex64(before)} are missing`
  return { code: 'refused.hole', why, counterexample: { after, before }, missing: { after, before } }
}

function risk(code: string, why: string, counterexample: Refusal['counterexample']): RestoreRisk {
  return { code, why, counterexample, missing: null }
}

function locationOf({ code, file, offset }: Finding): Refusal['counterexample'] {
  return { finding: code, file: file ?? null, offset: offset ?? null }
}

/** The transactions that are known to be missing. */
export function missingTxns(risks: readonly RestoreRisk[]): Loss {
  const gaps = risks.flatMap(({ missing }) => missing ?? [])
  if (gaps.length === 0) return LOSES_NOTHING
  const txns = gaps.reduce((sum, { after, before }) => sum + txnsBetween(after, before), 0)
  return { ...LOSES_NOTHING, txns, firstZxid: gaps[0]!.after + 1n, lastZxid: gaps.at(-1)!.before - 1n }
}

/**
 * Counts the transactions between two zxids, excluding both. Across epochs, the length of the older epoch is unknown,
 * so only those of the later one count: 2 between 0x100000007 and 0x200000003.
 */
function txnsBetween(after: bigint, before: bigint): number {
  const distance = epochOf(after) === epochOf(before) ? before - after : counterOf(before)
  return Number(distance) - 1
}
