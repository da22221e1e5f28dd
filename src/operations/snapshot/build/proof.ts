/* Determines and describes what the digests of a replay have verified. */

import type { VerifiedRestore } from '../../../datadir/read/proved-restore.ts'
import { hex64 } from '../../../support/bigint.ts'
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

export function proofOf(restored: VerifiedRestore, zxid: bigint): BuildProof {
  const { tree, proof, olderReplay, sources } = restored
  const { fromZxid, txns, checked, explained } = olderReplay ?? proof
  const { undigested } = tree.kernel.state()
  const verdict = verdictOf(restored, zxid, checked, undigested)
  const firstMismatch = proof.firstMismatch === null ? null : locatedMismatch(proof.firstMismatch, sources)
  const facts = { verdict, fromZxid, toZxid: zxid, txns, checked, explained, firstMismatch }
  return { ...facts, text: describeProof(facts, undigested) }
}

/** `checked` counts the compared digests, and `undigested` the changes that follow the last digest. */
function verdictOf(
  { tree, snapshot, proof }: VerifiedRestore,
  zxid: bigint,
  checked: number,
  undigested: number,
): BuildProof['verdict'] {
  const matchesSnapshotDigest = snapshot?.digest?.zxid === zxid && snapshot.digest.value === tree.digest()
  if (proof.firstMismatch !== null || proof.snapshotDigest === 'wrong') return 'differs'
  if (checked > 0) return undigested > 0 ? 'partly' : 'proved'
  return matchesSnapshotDigest ? 'proved' : 'unproved'
}

function locatedMismatch(mismatch: Mismatch, sources: readonly string[]): BuildProof['firstMismatch'] {
  const { zxid, path, source, offset, expected, actual } = mismatch
  return {
    zxid,
    path,
    file: sources[source]!,
    offset,
    expected: BigInt.asUintN(64, expected),
    actual: BigInt.asUintN(64, actual),
  }
}

function describeProof(proof: Omit<BuildProof, 'text'>, undigested: number): string {
  const { verdict, fromZxid, toZxid, txns, checked, firstMismatch } = proof
  const wrongDigestText = "the snapshot's digest does not match its tree"
  // `fromZxid` is null if no transaction was replayed. Only the snapshot's own digest can verify the tree then.
  const isVerifiedBySnapshot = verdict === 'proved' && (fromZxid === null || checked === 0)
  if (isVerifiedBySnapshot) return `verified at ${hex64(toZxid)}: the snapshot's digest matches`
  if (fromZxid === null) {
    if (verdict === 'differs') return `nothing was replayed; ${wrongDigestText}`
    return `nothing was replayed and the snapshot has no digest for ${hex64(toZxid)}, so the tree cannot be verified`
  }

  const range = `from ${hex64(fromZxid)} to ${hex64(toZxid)}, ${formatCount(txns)} ${txns === 1 ? 'transaction' : 'transactions'}`
  if (firstMismatch !== null) return `replayed ${range}; ${mismatchText(firstMismatch)}`
  if (verdict === 'differs') return `replayed ${range}; ${wrongDigestText}`
  if (verdict === 'unproved') return `replayed ${range}; the logs have no digests, so the tree cannot be verified`
  if (verdict === 'partly') {
    return `replayed ${range}, all ${formatCount(checked)} digests match; the last ${formatCount(undigested)} changes have no digest and cannot be verified`
  }
  return `verified ${range}, all digests match${uncomparedText(proof)}${causesText(proof.explained)}`
}

export function mismatchText({ zxid, path }: Pick<Mismatch, 'zxid' | 'path'>): string {
  const where = path === null ? '' : ` on ${path}`
  return `the first digest mismatch is at ${hex64(zxid)}${where}`
}

/**
 * Accounts for the transactions whose digests were not compared, as while a fuzzy snapshot is ahead of the replay. They
 * do not weaken the verdict, because the next match verifies all earlier changes.
 */
function uncomparedText({ txns, checked }: Pick<BuildProof, 'txns' | 'checked'>): string {
  const uncomparedCount = txns - checked
  if (uncomparedCount === 0) return ''
  const subject =
    uncomparedCount === 1
      ? 'one overlaps the snapshot or has'
      : `${formatCount(uncomparedCount)} overlap the snapshot or have`
  return ` (${formatCount(checked)} compared; the other ${subject} no digest)`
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

function formatCount(value: number): string {
  return value.toLocaleString('en-US')
}
