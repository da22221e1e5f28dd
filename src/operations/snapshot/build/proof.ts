/* Determines what the replay verified, and why the result may not be the tree at the requested point in time. */

import type { VerifiedRestore } from '../../../datadir/read/proved-restore.ts'
import { highestReflectedZxid, type Restored } from '../../../datadir/read/restore.ts'
import type { RestorePoint } from '../../../datadir/read/restore-point.ts'
import { treeReach } from '../../../datadir/read/tree-reach.ts'
import { GAP_CODES } from '../../../datadir/read/zxid-order.ts'
import { counterOf, epochOf, follows } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, type Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { MismatchCause } from '../../../tree/digest.ts'
import type { ExplainedMismatch, Mismatch, ReplayProof } from '../../../tree/replay.ts'

export interface BuildProof extends Pick<ReplayProof, 'fromZxid' | 'toZxid' | 'txns' | 'checked'> {
  /**
   * `proved`: every digest matches the tree. `partly`: every digest matches, but changes without a digest follow the
   * last one. `unproved`: there are no digests (3.4, 3.5, or disabled). `differs`: a digest does not match.
   */
  readonly verdict: 'proved' | 'partly' | 'unproved' | 'differs'
  readonly firstMismatch: (Pick<Mismatch, 'zxid' | 'path' | 'offset' | 'expected' | 'actual'> & { file: string }) | null
  /** Digests that differ for a known harmless cause. */
  readonly explained: readonly ExplainedMismatch[]
  readonly text: string
}

export function proofOf({ tree, snapshot, proof, olderReplay, sources }: VerifiedRestore, zxid: bigint): BuildProof {
  const { fromZxid, txns, checked, explained } = olderReplay ?? proof
  const { undigested } = tree.kernel.state()
  const mismatch = proof.firstMismatch
  const ownDigest = snapshot?.digest?.zxid === zxid && snapshot.digest.value === tree.digest()
  let verdict: BuildProof['verdict'] = 'unproved'
  if (mismatch !== null || proof.snapshotDigest === 'wrong') verdict = 'differs'
  else if (checked > 0) verdict = undigested > 0 ? 'partly' : 'proved'
  else if (ownDigest) verdict = 'proved'

  const parts = { verdict, fromZxid, toZxid: zxid, txns, checked, explained } as const
  const firstMismatch = mismatch && {
    zxid: mismatch.zxid,
    path: mismatch.path,
    file: sources[mismatch.source]!,
    offset: mismatch.offset,
    expected: BigInt.asUintN(64, mismatch.expected),
    actual: BigInt.asUintN(64, mismatch.actual),
  }
  return { ...parts, firstMismatch, text: textOf({ ...parts, firstMismatch }, undigested) }
}

function textOf(proof: Omit<BuildProof, 'text'>, undigested: number): string {
  const { verdict, fromZxid, toZxid, txns, checked, firstMismatch } = proof
  const wrong = "the snapshot's digest does not match its tree"
  if (fromZxid === null && verdict === 'differs') return `nothing was replayed; ${wrong}`
  if (fromZxid === null || (verdict === 'proved' && checked === 0)) {
    return verdict === 'proved'
      ? `verified at ${hex64(toZxid)}: the snapshot's digest matches`
      : `nothing was replayed and the snapshot has no digest for ${hex64(toZxid)}, so the tree cannot be verified`
  }
  const range = `from ${hex64(fromZxid)} to ${hex64(toZxid)}, ${count(txns)} ${txns === 1 ? 'transaction' : 'transactions'}`
  if (firstMismatch !== null) return `replayed ${range}; ${mismatchText(firstMismatch)}`
  if (verdict === 'differs') return `replayed ${range}; ${wrong}`
  if (verdict === 'unproved') return `replayed ${range}; the logs have no digests, so the tree cannot be verified`
  if (verdict === 'partly') {
    return `replayed ${range}, all ${count(checked)} digests match; the last ${count(undigested)} changes have no digest and cannot be verified`
  }
  return `verified ${range}, all digests match${uncomparedText(proof)}${causesText(proof.explained)}`
}

function mismatchText({ zxid, path }: Pick<Mismatch, 'zxid' | 'path'>): string {
  const where = path === null ? '' : ` on ${path}`
  return `the first digest mismatch is at ${hex64(zxid)}${where}`
}

/** Digests cannot be compared while a fuzzy snapshot is ahead. The first match after that verifies all earlier changes. */
function uncomparedText({ txns, checked }: Pick<BuildProof, 'txns' | 'checked'>): string {
  const others = txns - checked
  if (others === 0) return ''
  const subject = others === 1 ? 'one overlaps the snapshot or has' : `${count(others)} overlap the snapshot or have`
  return ` (${count(checked)} compared; the other ${subject} no digest)`
}

function causesText(explained: readonly ExplainedMismatch[]): string {
  if (explained.length === 0) return ''
  const causes = new Set(explained.map(({ cause }) => CAUSES[cause]))
  return ` except for a known cause: ${[...causes].join('; ')}`
}

/** Explains a digest mismatch that occurs although the tree is correct. */
const CAUSES: Readonly<Record<MismatchCause, string>> = {
  charset: 'servers hash paths in the charset of their JVM',
  'dead-sessions': 'ephemeral znodes of expired sessions were deleted at startup',
  'lost-ttl': 'a start without extendedTypesEnabled deleted TTL znodes',
  'repeated-record': 'a record is duplicated',
  'fuzzy-snapshot': 'the snapshot was ahead of the first digests',
  'undigested-history': 'digests start later in the history',
}

function count(value: number): string {
  return value.toLocaleString('en-US')
}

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
  const start = snapshot?.zxid ?? null
  const end = treeReach(restored, until, zxid, {})
  const risks = [...startRisks(proof, start), ...findings.flatMap((finding) => logRisks(finding, start))]

  // There must also be no gap between the last replayed transaction and the restore point.
  const last = proof.fromZxid === null ? start : zxid
  if (nextZxid !== null && until.zxid !== zxid && !follows(last, nextZxid)) risks.push(gapRisk(last, nextZxid))
  if (end.answer === 'no') risks.push({ ...end.refusal!, missing: null })

  return [...risks, ...fuzzyRisks(restored, zxid), ...digestRisks(restored)]
}

/** Detects a gap before the first replayed transaction. `start` is the zxid of the snapshot, if there is one. */
function startRisks({ fromZxid, ignored }: ReplayProof, start: bigint | null): RestoreRisk[] {
  if (fromZxid === null || follows(start, fromZxid)) return []
  // An ensemble may have restarted before its first write, so logs that start in a later epoch can be complete.
  const startsAtFirstTxn = start === null && counterOf(fromZxid) === 1n && ignored.noNode + ignored.skippedOps === 0
  return startsAtFirstTxn ? [] : [gapRisk(start, fromZxid)]
}

/** Every error in the logs is a risk, except for a gap that the snapshot covers. */
function logRisks(finding: Finding, start: bigint | null): RestoreRisk[] {
  const { severity, code, zxid, message } = finding
  if (severity !== 'error') return []
  const previous = finding.evidence?.previous
  const isGap = GAP_CODES.has(code) && typeof previous === 'bigint' && zxid !== undefined
  if (isGap) return zxid > (start ?? 0n) ? [gapRisk(previous, zxid)] : []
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

function gapRisk(last: bigint | null, before: bigint): RestoreRisk {
  const after = last ?? 0n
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
  // The length of the older epoch is unknown, so only the transactions of the later one are counted.
  const txns = gaps.reduce((sum, { after, before }) => {
    const first = epochOf(after) === epochOf(before) ? after : epochOf(before) << 32n
    return sum + Number(before - first) - 1
  }, 0)
  return { ...LOSES_NOTHING, txns, firstZxid: gaps[0]!.after + 1n, lastZxid: gaps.at(-1)!.before - 1n }
}
