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
  const differs = mismatch !== null || proof.snapshotDigest === 'wrong'
  const byLogs = undigested > 0 ? 'partly' : 'proved'
  const verdict = differs ? 'differs' : checked > 0 ? byLogs : ownDigest ? 'proved' : 'unproved'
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
  const { verdict, fromZxid, toZxid, txns, checked, firstMismatch, explained } = proof
  const wrong = "the snapshot's digest does not match its tree"
  if (fromZxid === null && verdict === 'differs') return `nothing was replayed; ${wrong}`
  if (fromZxid === null || (verdict === 'proved' && checked === 0)) {
    return verdict === 'proved'
      ? `verified at ${hex64(toZxid)}: the snapshot's digest matches`
      : `nothing was replayed and the snapshot has no digest for ${hex64(toZxid)}, so the tree cannot be verified`
  }
  const range = `from ${hex64(fromZxid)} to ${hex64(toZxid)}, ${count(txns)} ${txns === 1 ? 'transaction' : 'transactions'}`
  if (firstMismatch !== null) {
    const where = firstMismatch.path === null ? '' : ` on ${firstMismatch.path}`
    return `replayed ${range}; the first digest mismatch is at ${hex64(firstMismatch.zxid)}${where}`
  }
  if (verdict === 'differs') return `replayed ${range}; ${wrong}`
  if (verdict === 'unproved') return `replayed ${range}; the logs have no digests, so the tree cannot be verified`
  if (verdict === 'partly') {
    return `replayed ${range}, all ${count(checked)} digests match; the last ${count(undigested)} changes have no digest and cannot be verified`
  }
  // Digests cannot be compared while a fuzzy snapshot is ahead. The first match after that verifies all earlier
  // changes.
  const compared =
    checked === txns
      ? ''
      : ` (${count(checked)} compared; the other ${txns - checked === 1 ? 'one overlaps the snapshot or has' : `${count(txns - checked)} overlap the snapshot or have`} no digest)`
  const causes = [...new Set(explained.map(({ cause }) => CAUSES[cause]))].join('; ')
  return `verified ${range}, all digests match${compared}${causes === '' ? '' : ` except for a known cause: ${causes}`}`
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
  const risks: RestoreRisk[] = []
  const addRisk = (
    code: string,
    why: string,
    counterexample: Refusal['counterexample'],
    missing: RestoreRisk['missing'] = null,
  ) => void risks.push({ code, why, counterexample, missing })
  const addGap = (last: bigint | null, before: bigint) => {
    const after = last ?? 0n
    const why = `transactions between ${hex64(after)} and ${hex64(before)} are missing`
    addRisk('refused.hole', why, { after, before }, { after, before })
  }

  // An ensemble may have restarted before its first write, so logs that start in a later epoch can be complete.
  const { noNode, skippedOps } = proof.ignored
  const startsAtFirstTxn = start === null && counterOf(proof.fromZxid ?? 0n) === 1n && noNode + skippedOps === 0
  if (proof.fromZxid !== null && !startsAtFirstTxn && !follows(start, proof.fromZxid)) addGap(start, proof.fromZxid)
  for (const finding of findings) {
    if (finding.severity !== 'error') continue
    const previous = finding.evidence?.previous
    const isGap = GAP_CODES.has(finding.code) && typeof previous === 'bigint' && finding.zxid !== undefined
    if (isGap) {
      if (finding.zxid! > (start ?? 0n)) addGap(previous, finding.zxid!)
    } else {
      addRisk('refused.damaged', `the logs are damaged before that point: ${finding.message}`, locationOf(finding))
    }
  }
  // There must also be no gap between the last replayed transaction and the restore point.
  const last = proof.fromZxid === null ? start : zxid
  if (nextZxid !== null && until.zxid !== zxid && !follows(last, nextZxid)) addGap(last, nextZxid)
  if (end.answer === 'no') risks.push({ ...end.refusal!, missing: null })
  const reach = snapshot === null ? 0n : highestReflectedZxid(snapshot)
  if (reach > zxid) {
    const why = `${snapshot!.file} is a fuzzy snapshot that contains changes up to ${hex64(reach)}, but the logs end at ${hex64(zxid)}`
    addRisk('refused.fuzzy', why, { file: snapshot!.file, zxid: reach })
  }
  const mismatch = proof.firstMismatch
  if (mismatch !== null) {
    const where = mismatch.path === null ? '' : ` on ${mismatch.path}`
    addRisk(
      'refused.digest',
      `the tree differs from what the servers had: the first digest mismatch is at ${hex64(mismatch.zxid)}${where}`,
      {
        zxid: mismatch.zxid,
        path: mismatch.path,
        file: restored.sources[mismatch.source]!,
        offset: mismatch.offset,
      },
    )
  } else if (proof.snapshotDigest === 'wrong') {
    const { file, digest } = snapshot!
    const why = `the tree differs from what the servers had: the digest in ${file} does not match its tree`
    addRisk('refused.digest', why, { file, zxid: digest!.zxid })
  }
  return risks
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
