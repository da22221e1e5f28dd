/*
 * Applies records to a tree, and tracks where its digest differs from the logged one. The kernel stops whenever the
 * digests cease or begin to match, and the records between two such stops are a run of mismatches. A run is explained
 * if a harmless cause is proven at its start, or if one is suspected and the digests later match again.
 */

import { txnAt } from '../formats/txnlog/decode.ts'
import { pathsOf, textOf } from '../formats/txnlog/filter.ts'
import { batchOf, type RecordBatch, recordOffset, zxidAt } from '../formats/txnlog/scan.ts'
import { explainMismatch, type MismatchCause } from './digest.ts'
import { REPLAY, type ReplayState, type TreeKernel } from './kernel/tree-kernel.ts'
import type { ExplainedMismatch, Mismatch, SnapshotDigestCheck } from './replay.ts'

/** Testing the causes scans the whole tree, so it stops after this many failed attempts. */
const MAX_FAILED_EXPLANATIONS = 32

export class ReplayVerifier {
  readonly explained: ExplainedMismatch[] = []
  private readonly kernel: TreeKernel
  private readonly isComparedAtStart: boolean
  /** The start of the first run of mismatches that ended without an explanation. */
  private firstMismatch: Mismatch | null = null
  /** The start of the current run of mismatches, or null while the digests match. */
  private pendingMismatch: Mismatch | null = null
  private failedExplanations = 0
  private everMatched: boolean

  constructor(kernel: TreeKernel, snapshotZxid: bigint, { resultAtStart, hasAdoptedCharset }: SnapshotDigestCheck) {
    this.kernel = kernel
    this.isComparedAtStart = resultAtStart !== null
    this.everMatched = resultAtStart === 'right'
    if (hasAdoptedCharset) this.explained.push({ cause: 'charset', zxid: snapshotZxid })
  }

  get firstUnexplained(): Mismatch | null {
    return this.firstMismatch ?? this.pendingMismatch
  }

  /** Applies records [row, end) of a batch from the file with the number `source`. */
  apply(batch: RecordBatch, source: number, row: number, end: number): void {
    let nextRow = row
    while (nextRow < end) {
      const comparedBefore = this.kernel.state().compared
      nextRow = this.kernel.replay(nextRow, end, batch.base, source)
      const state = this.kernel.state()
      // The digests before the one that stopped the call matched, unless a run of mismatches is still open.
      const stoppingDigests = state.stop === REPLAY.done ? 0 : 1
      const matchedCount = state.compared - comparedBefore - stoppingDigests
      if (matchedCount > 0 && this.pendingMismatch === null) this.everMatched = true
      if (state.stop !== REPLAY.done) this.onStop(batch, nextRow - 1, source, state)
    }
  }

  /** Suggests a harmless cause, which is confirmed only if the digests match again. Null if none is plausible. */
  private suspectedCause(
    recordZxid: bigint,
    highestEarlierZxid: bigint,
    changesWithoutDigest: number,
  ): MismatchCause | null {
    if (recordZxid <= highestEarlierZxid) return 'repeated-record'
    // The remaining causes apply only to a tree that has never matched a digest.
    if (this.everMatched) return null
    if (changesWithoutDigest > 0) return 'undigested-history'
    // A fuzzy snapshot already contains later transactions, so it is suspected unless its digest was compared.
    return this.isComparedAtStart ? null : 'fuzzy-snapshot'
  }

  /** Ends a run of mismatches. The run counts as explained if it had a suspected cause, and as real otherwise. */
  private onDigestsMatchAgain(recordZxid: bigint): void {
    this.everMatched = true
    if (this.pendingMismatch?.suspected) {
      this.explained.push({ cause: this.pendingMismatch.suspected, zxid: this.pendingMismatch.zxid })
    } else if (this.pendingMismatch !== null) {
      this.firstMismatch ??= { ...this.pendingMismatch, matchesAgainAt: recordZxid }
    }
    this.pendingMismatch = null
  }

  /** Handles the record at which the digests stopped matching: proves a harmless cause, or opens a pending run. */
  private onMismatch(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    const recordZxid = zxidAt(batch, row)
    const actual = this.kernel.digest()
    const cause =
      this.failedExplanations < MAX_FAILED_EXPLANATIONS
        ? explainMismatch(this.kernel, state.expected, state.highestBefore)
        : undefined
    if (cause !== undefined) {
      this.kernel.setMatching()
      this.everMatched = true
      this.explained.push({ cause, zxid: recordZxid })
      return
    }
    this.failedExplanations++
    this.pendingMismatch = {
      zxid: recordZxid,
      path: firstPathInRecord(batch, row),
      source,
      offset: recordOffset(batch, row),
      expected: state.expected,
      actual,
      matchesAgainAt: null,
      suspected: this.suspectedCause(recordZxid, state.highestBefore, state.undigested),
    }
  }

  /** Handles the record at which the digests stopped matching, or matched again. */
  private onStop(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    // The replay may have grown the tree's memory, which detaches the views of the batch, so they are recreated.
    const currentBatch = batchOf({ kernel: this.kernel.log, base: batch.base }, batch.header, batch.count)
    if (state.stop === REPLAY.recovered) this.onDigestsMatchAgain(zxidAt(currentBatch, row))
    else this.onMismatch(currentBatch, row, source, state)
  }
}

function firstPathInRecord(batch: RecordBatch, i: number): string | null {
  const path = pathsOf(txnAt(batch, i).body).find((candidate) => candidate !== null)
  return path ? textOf(path) : null
}
