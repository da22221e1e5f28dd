/*
 * Compares the digests in a snapshot and its logs with the tree during a simulated replay. The tree is never corrected:
 * a mismatch is only reported. The charset of the server's JVM, in which it hashes paths, is inferred from the digests.
 */

import { juteReader } from '../../formats/jute/reader.ts'
import type { DigestBlock } from '../../formats/snapshot/trailer.ts'
import { readTxnHeader } from '../../formats/txnlog/decode.ts'
import { DIGEST_VERSION, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'
import { adoptCharset, judgeSnapshotMismatch } from '../../tree/digest.ts'
import { REPLAY, type ReplayState } from '../../tree/kernel/tree-kernel.ts'
import type { Tree } from '../../tree/tree.ts'
import { recordIndex } from '../read/record-table.ts'

interface DigestMismatch {
  readonly zxid: bigint
  /** The transaction header as servers log it. */
  readonly header: string
}

export interface DigestResults {
  readonly digests: {
    readonly compared: number
    readonly mismatches: number
    readonly firstMismatch: DigestMismatch | null
  }
  readonly snapshotDigest: 'right' | 'wrong' | 'stale' | null
}

export class DigestCheck {
  /** The digest of a fuzzy snapshot, which is compared when the replay reaches its zxid. */
  readonly awaitedDigest: Pick<DigestBlock, 'zxid' | 'value'> | null = null
  private readonly tree: Tree
  /** Whether the server compares digests at all. */
  private readonly isEnabled: boolean
  /** Null until the snapshot's digest has been compared. */
  private snapshotMatches: boolean | null = null
  private firstMismatch: DigestMismatch | null = null

  /** `tree` has just been loaded from a snapshot with `snapshotZxid` in its name and `digest` at its end. */
  constructor(tree: Tree, snapshotZxid: bigint, digest: DigestBlock | null, isEnabled: boolean) {
    this.tree = tree
    this.isEnabled = isEnabled

    const hasDigest = digest !== null && digest.zxid > 0n && digest.version === DIGEST_VERSION
    if (!isEnabled || !hasDigest) return
    if (digest.zxid > snapshotZxid) this.awaitedDigest = { zxid: digest.zxid, value: digest.value }
    if (digest.zxid === snapshotZxid) this.snapshotMatches = this.adoptMatchingCharset(digest.value)
  }

  /** Whether every replayed record had a digest, and all of them matched. */
  confirmsTree({ compared, mismatches, undigested }: ReplayState): boolean {
    return this.isEnabled && compared > 0 && mismatches === 0 && undigested === 0
  }

  /** Whether the records between two states of the replay had no digests, although earlier records did. */
  haveDigestsStopped(before: ReplayState, after: ReplayState): boolean {
    const hasOnlyUndigested = after.undigested > before.undigested && after.compared === before.compared
    return this.isEnabled && hasOnlyUndigested && before.compared > 0
  }

  result(state: ReplayState): DigestResults {
    const compared = this.isEnabled ? state.compared : 0
    const mismatches = this.isEnabled ? state.mismatches : 0
    return {
      digests: { compared, mismatches, firstMismatch: this.firstMismatch },
      snapshotDigest: this.judgeSnapshotDigest(state, compared),
    }
  }

  /** Records a mismatch at which the kernel has stopped, unless another charset explains it. */
  recordAnyMismatch(batch: RecordBatch, row: number): void {
    const { kernel } = this.tree
    const { stop, expected } = kernel.state()
    if (!this.isEnabled || stop !== REPLAY.mismatch || this.firstMismatch !== null) return
    if (!this.adoptMatchingCharset(expected)) {
      this.firstMismatch = mismatchAt(batch, row)
      return
    }
    kernel.setMatching()
    if (expected === this.awaitedDigest?.value) this.snapshotMatches = true
  }

  /** Returns whether the tree has this digest in some charset, and switches the tree to that charset. */
  private adoptMatchingCharset(digest: bigint): boolean {
    const { kernel } = this.tree
    return digest === kernel.digest() || adoptCharset(kernel, digest)
  }

  private judgeSnapshotDigest(state: ReplayState, compared: number): DigestResults['snapshotDigest'] {
    let matches = this.snapshotMatches
    if (this.awaitedDigest !== null && state.snapshotDigest !== 'waiting') matches ??= state.snapshotDigest === 'right'
    if (matches === null) return null
    return matches ? 'right' : judgeSnapshotMismatch(compared - state.mismatches, state.mismatches > 0)
  }
}

function mismatchAt(batch: RecordBatch, row: number): DigestMismatch {
  const { session, cxid, zxid, timeMs, type } = readTxnHeader(
    juteReader(batch.bytes, recordIndex(batch.table, row) + RECORD_HEAD_BYTES),
  )
  return { zxid, header: [session, cxid, zxid, timeMs, type].join() }
}
