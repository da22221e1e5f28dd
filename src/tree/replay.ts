/*
 * Replays records on a tree and verifies it. Since 3.6, each transaction has the digest of the resulting tree.
 *
 * 1. Records are skipped until one reaches the start zxid, as in FileTxnIterator.
 * 2. If a fuzzy snapshot has a digest for a later zxid, nothing is compared before that zxid. That digest is then
 *    compared once.
 * 3. At the first of consecutive mismatches, the known harmless causes are tested (digest.ts). If one applies, the tree
 *    is adjusted and the replay continues. Other suspected causes stay pending until the digests match again.
 */

import type { DigestBlock } from '../formats/snapshot/trailer.ts'
import { DIGEST_VERSION } from '../formats/txnlog/ops.ts'
import type { RecordBatch } from '../formats/txnlog/scan.ts'
import { adoptCharset, judgeSnapshotMismatch, type MismatchCause } from './digest.ts'
import type { Ignored, ReplayStart, ReplayState, TreeKernel } from './kernel/tree-kernel.ts'
import { ReplayVerifier } from './replay-verifier.ts'
import type { Tree } from './tree.ts'

/** The transaction at which the digests stopped matching. */
export interface Mismatch {
  readonly zxid: bigint
  /** The first path in the transaction. */
  readonly path: string | null
  /** The file number of the record. */
  readonly source: number
  readonly offset: number
  /** Signed. */
  readonly expected: bigint
  readonly actual: bigint
  /** The zxid at which the digests matched again; null if they never did. */
  readonly matchesAgainAt: bigint | null
  /** A possible but unproven cause. */
  readonly suspected: MismatchCause | null
}

export interface ExplainedMismatch {
  readonly cause: MismatchCause
  readonly zxid: bigint
}

export interface ReplayProof {
  /** The first applied zxid; null if nothing was applied. */
  readonly fromZxid: bigint | null
  readonly toZxid: bigint
  readonly lastTimeMs: bigint | null
  readonly txns: number
  /** The number of digests compared, and the number of mismatches. */
  readonly checked: number
  readonly mismatches: number
  /** The first mismatch without a harmless explanation. */
  readonly firstMismatch: Mismatch | null
  readonly explained: readonly ExplainedMismatch[]
  /** The result for the snapshot's digest. `empty`: the block has no digest. `older`: it belongs to an earlier zxid. */
  readonly snapshotDigest: 'right' | 'wrong' | 'stale' | 'waiting' | 'older' | 'empty' | 'none'
  readonly ignored: Ignored
  /** The zxid at which a server that looks up ACLs (since 3.8.4 and 3.9.2) fails: "Failed to fetch acls for". */
  readonly listMissingAt: bigint | null
}

export interface Replay {
  /** Applies records [row, end) of a batch in the tree's memory. The batch's views are invalid afterwards. */
  apply(batch: RecordBatch, source: number, row?: number, end?: number): void
  proof(): ReplayProof
}

export interface SnapshotDigestCheck {
  /** The digest of a fuzzy snapshot, which is compared when the replay reaches its zxid. */
  readonly awaitedDigest: ReplayStart['awaited']
  /** Null unless the digest belongs to the snapshot's own zxid. */
  readonly resultAtStart: 'right' | 'wrong' | null
  readonly hasAdoptedCharset: boolean
}

const NOT_COMPARED: SnapshotDigestCheck = { awaitedDigest: null, resultAtStart: null, hasAdoptedCharset: false }

/** Compares a snapshot's digest with the loaded tree. The tree switches to another charset if that makes them match. */
function checkSnapshotDigest(
  kernel: TreeKernel,
  snapshotZxid: bigint,
  digest: DigestBlock | null,
): SnapshotDigestCheck {
  if (digest === null || digest.version !== DIGEST_VERSION) return NOT_COMPARED
  const { zxid, value } = digest
  // An empty block has no positive zxid, and a digest for an earlier zxid does not describe this tree.
  if (zxid <= 0n || zxid < snapshotZxid) return NOT_COMPARED
  if (zxid > snapshotZxid) return { ...NOT_COMPARED, awaitedDigest: { zxid, value } }

  const hasAdoptedCharset = value !== kernel.digest() && adoptCharset(kernel, value)
  return { awaitedDigest: null, resultAtStart: value === kernel.digest() ? 'right' : 'wrong', hasAdoptedCharset }
}

/** `snapshotZxid` comes from the snapshot's name. `digest` is its digest section, or null if it has none. */
export function startReplay(tree: Tree, snapshotZxid: bigint, digest: DigestBlock | null): Replay {
  const { kernel } = tree
  const snapshotCheck = checkSnapshotDigest(kernel, snapshotZxid, digest)
  kernel.openReplay({ from: snapshotZxid + 1n, awaited: snapshotCheck.awaitedDigest })
  const verifier = new ReplayVerifier(kernel, snapshotZxid, snapshotCheck)

  function judgeSnapshotDigest(state: ReplayState): ReplayProof['snapshotDigest'] {
    if (digest === null) return 'none'
    if (digest.zxid <= 0n) return 'empty'
    if (digest.zxid < snapshotZxid) return 'older'
    const result = snapshotCheck.resultAtStart ?? state.snapshotDigest
    if (result !== 'wrong') return result
    const matchedCount = state.compared - state.mismatches
    return judgeSnapshotMismatch(matchedCount, verifier.firstUnexplained !== null)
  }

  return {
    apply: (batch, source, row = 0, end = batch.count) => verifier.apply(batch, source, row, end),
    proof() {
      const state = kernel.state()
      return {
        fromZxid: state.firstZxid,
        toZxid: state.lastZxid,
        lastTimeMs: state.applied === 0 ? null : state.lastTimeMs,
        txns: state.applied,
        checked: state.compared,
        mismatches: state.mismatches,
        firstMismatch: verifier.firstUnexplained,
        explained: verifier.explained,
        snapshotDigest: judgeSnapshotDigest(state),
        ignored: state.ignored,
        listMissingAt: state.listMissingAt,
      }
    },
  }
}
