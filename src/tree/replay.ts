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
import { type Ignored, REPLAY, type ReplayState } from './kernel/tree-kernel.ts'
import type { Tree } from './tree.ts'

/** Testing the causes scans the whole tree, so it stops after this many failed attempts. */
const MAX_FAILURES = 32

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

function pathAt(batch: RecordBatch, i: number): string | null {
  const path = pathsOf(txnAt(batch, i).body).find((candidate) => candidate !== null)
  return path ? textOf(path) : null
}

/** `zxid` comes from the snapshot's name. `digest` is its digest section, or null if it has none. */
export function startReplay(tree: Tree, zxid: bigint, digest: DigestBlock | null): Replay {
  const { kernel } = tree
  const usable = digest !== null && digest.zxid > 0n && digest.zxid >= zxid && digest.version === DIGEST_VERSION
  const awaited = usable && digest.zxid > zxid ? { zxid: digest.zxid, value: digest.value } : null
  const isComparedAtStart = usable && digest.zxid === zxid
  const explained: ExplainedMismatch[] = []
  const matchesNow = () => digest !== null && digest.value === kernel.digest()
  if (isComparedAtStart && !matchesNow() && adoptCharset(kernel, digest.value)) {
    explained.push({ cause: 'charset', zxid })
  }
  const mismatchesAtStart = isComparedAtStart && !matchesNow()
  kernel.openReplay({ from: zxid + 1n, awaited })
  let firstMismatch: Mismatch | null = null
  /** A mismatch whose suspected cause is confirmed only if the digests match again later. */
  let pending: Mismatch | null = null
  let failures = 0
  let everMatched = isComparedAtStart && !mismatchesAtStart

  const suspectedCause = (at: bigint, highestBefore: bigint, undigested: number): MismatchCause | null => {
    if (at <= highestBefore) return 'repeated-record'
    if (everMatched) return null
    if (undigested > 0) return 'undigested-history'
    // A server writes the digest of a transaction while later ones are already in the tree.
    return isComparedAtStart ? null : 'fuzzy-snapshot'
  }

  /** The digests match again at this zxid. */
  function onRecovery(at: bigint): void {
    everMatched = true
    if (pending?.suspected) explained.push({ cause: pending.suspected, zxid: pending.zxid })
    else if (pending !== null) firstMismatch ??= { ...pending, matchesAgainAt: at }
    pending = null
  }

  /** The digests stopped matching at this record. */
  function onMismatch(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    const at = zxidAt(batch, row)
    const actual = kernel.digest()
    const cause = failures < MAX_FAILURES ? explainMismatch(kernel, state.expected, state.highestBefore) : undefined
    if (cause !== undefined) {
      kernel.setMatching()
      everMatched = true
      explained.push({ cause, zxid: at })
      return
    }
    failures++
    pending = {
      zxid: at,
      path: pathAt(batch, row),
      source,
      offset: recordOffset(batch, row),
      expected: state.expected,
      actual,
      matchesAgainAt: null,
      suspected: suspectedCause(at, state.highestBefore, state.undigested),
    }
  }

  /** Handles the record at which the digests stopped matching, or matched again. */
  function onStop(batch: RecordBatch, row: number, source: number, state: ReplayState): void {
    // The views of the batch are detached when the tree's memory grows.
    const currentBatch = batchOf({ kernel: kernel.log, base: batch.base }, batch.header, batch.count)
    if (state.stop === REPLAY.recovered) onRecovery(zxidAt(currentBatch, row))
    else onMismatch(currentBatch, row, source, state)
  }

  return {
    apply(batch, source, row = 0, end = batch.count) {
      let next = row
      while (next < end) {
        const compared = kernel.state().compared
        next = kernel.replay(next, end, batch.base, source)
        const state = kernel.state()
        // The digests before the one that stopped the call matched, unless a run of mismatches is still open.
        const matchedCount = state.compared - compared - (state.stop === REPLAY.done ? 0 : 1)
        if (matchedCount > 0 && pending === null) everMatched = true
        if (state.stop !== REPLAY.done) onStop(batch, next - 1, source, state)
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
        firstMismatch: firstMismatch ?? pending,
        explained,
        snapshotDigest: snapshotDigest(state.compared - state.mismatches, state.snapshotDigest),
        ignored: state.ignored,
        listMissingAt: state.listMissingAt,
      }
    },
  }

  function snapshotDigest(matched: number, later: 'waiting' | 'right' | 'wrong'): ReplayProof['snapshotDigest'] {
    if (digest === null) return 'none'
    if (digest.zxid <= 0n) return 'empty'
    if (digest.zxid < zxid) return 'older'
    const atStart = mismatchesAtStart ? 'wrong' : 'right'
    const found = isComparedAtStart ? atStart : later
    return found === 'wrong' ? judgeSnapshotMismatch(matched, (firstMismatch ?? pending) !== null) : found
  }
}
