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
import { txnAt } from '../formats/txnlog/decode.ts'
import { pathsOf, textOf } from '../formats/txnlog/filter.ts'
import { DIGEST_VERSION } from '../formats/txnlog/ops.ts'
import { batchOf, type RecordBatch, recordOffset, zxidAt } from '../formats/txnlog/scan.ts'
import { adoptCharset, explainMismatch, judgeSnapshotMismatch, type MismatchCause } from './digest.ts'
import { type Ignored, REPLAY, type ReplayStart, type ReplayState, type TreeKernel } from './kernel/tree-kernel.ts'
import type { Tree } from './tree.ts'

/** Testing the causes scans the whole tree, so it stops after this many failed attempts. */
const MAX_FAILED_EXPLANATIONS = 32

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

function firstPathInRecord(batch: RecordBatch, i: number): string | null {
  const path = pathsOf(txnAt(batch, i).body).find((candidate) => candidate !== null)
  return path ? textOf(path) : null
}

interface SnapshotDigestCheck {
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
  const { awaitedDigest, resultAtStart, hasAdoptedCharset } = checkSnapshotDigest(kernel, snapshotZxid, digest)
  const isComparedAtStart = resultAtStart !== null
  const explained: ExplainedMismatch[] = hasAdoptedCharset ? [{ cause: 'charset', zxid: snapshotZxid }] : []
  kernel.openReplay({ from: snapshotZxid + 1n, awaited: awaitedDigest })

  let firstMismatch: Mismatch | null = null
  /** The start of the current run of mismatches, or null while the digests match. */
  let pendingMismatch: Mismatch | null = null
  let failedExplanations = 0
  let everMatched = resultAtStart === 'right'

  /** Suggests a harmless cause, which is confirmed only if the digests match again. Null if none is plausible. */
  const suspectedCause = (
    recordZxid: bigint,
    highestEarlierZxid: bigint,
    changesWithoutDigest: number,
  ): MismatchCause | null => {
    if (recordZxid <= highestEarlierZxid) return 'repeated-record'
    // The remaining causes apply only to a tree that has never matched a digest.
    if (everMatched) return null
    if (changesWithoutDigest > 0) return 'undigested-history'
    // A fuzzy snapshot already contains later transactions, so it is suspected unless its digest was compared.
    return isComparedAtStart ? null : 'fuzzy-snapshot'
  }

  /** Ends a run of mismatches. The run counts as explained if it had a suspected cause, and as real otherwise. */
  function onDigestsMatchAgain(recordZxid: bigint): void {
    everMatched = true
    if (pendingMismatch?.suspected) explained.push({ cause: pendingMismatch.suspected, zxid: pendingMismatch.zxid })
    else if (pendingMismatch !== null) firstMismatch ??= { ...pendingMismatch, matchesAgainAt: recordZxid }
    pendingMismatch = null
  }

  /** Handles the record at which the digests stopped matching: proves a harmless cause, or opens a pending run. */
  function onMismatch(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    const recordZxid = zxidAt(batch, row)
    const actual = kernel.digest()
    const cause =
      failedExplanations < MAX_FAILED_EXPLANATIONS
        ? explainMismatch(kernel, state.expected, state.highestBefore)
        : undefined
    if (cause !== undefined) {
      kernel.setMatching()
      everMatched = true
      explained.push({ cause, zxid: recordZxid })
      return
    }
    failedExplanations++
    pendingMismatch = {
      zxid: recordZxid,
      path: firstPathInRecord(batch, row),
      source,
      offset: recordOffset(batch, row),
      expected: state.expected,
      actual,
      matchesAgainAt: null,
      suspected: suspectedCause(recordZxid, state.highestBefore, state.undigested),
    }
  }

  /** Handles the record at which the digests stopped matching, or matched again. */
  function onStop(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    // The replay may have grown the tree's memory, which detaches the views of the batch, so they are recreated.
    const currentBatch = batchOf({ kernel: kernel.log, base: batch.base }, batch.header, batch.count)
    if (state.stop === REPLAY.recovered) onDigestsMatchAgain(zxidAt(currentBatch, row))
    else onMismatch(currentBatch, row, source, state)
  }

  return {
    apply(batch, source, row = 0, end = batch.count) {
      let nextRow = row
      while (nextRow < end) {
        const comparedBefore = kernel.state().compared
        nextRow = kernel.replay(nextRow, end, batch.base, source)
        const state = kernel.state()
        // The digests before the one that stopped the call matched, unless a run of mismatches is still open.
        const stoppingDigests = state.stop === REPLAY.done ? 0 : 1
        const matchedCount = state.compared - comparedBefore - stoppingDigests
        if (matchedCount > 0 && pendingMismatch === null) everMatched = true
        if (state.stop !== REPLAY.done) onStop(batch, nextRow - 1, source, state)
      }
    },
    proof() {
      const state = kernel.state()
      return {
        fromZxid: state.firstZxid,
        toZxid: state.lastZxid,
        lastTimeMs: state.applied === 0 ? null : state.lastTimeMs,
        txns: state.applied,
        checked: state.compared,
        mismatches: state.mismatches,
        firstMismatch: firstMismatch ?? pendingMismatch,
        explained,
        snapshotDigest: judgeSnapshotDigest(state.compared - state.mismatches, state.snapshotDigest),
        ignored: state.ignored,
        listMissingAt: state.listMissingAt,
      }
    },
  }

  function judgeSnapshotDigest(
    matchedCount: number,
    resultDuringReplay: 'waiting' | 'right' | 'wrong',
  ): ReplayProof['snapshotDigest'] {
    if (digest === null) return 'none'
    if (digest.zxid <= 0n) return 'empty'
    if (digest.zxid < snapshotZxid) return 'older'
    const result = resultAtStart ?? resultDuringReplay
    if (result !== 'wrong') return result
    const hasUnexplainedMismatch = firstMismatch !== null || pendingMismatch !== null
    return judgeSnapshotMismatch(matchedCount, hasUnexplainedMismatch)
  }
}
