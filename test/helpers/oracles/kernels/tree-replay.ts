/*
 * The progress of a replay on the plain tree, and the comparison of its digests. A fuzzy snapshot has the digest for a
 * later zxid, which is `awaited` until the replay reaches that zxid.
 */

import { DIGEST_VERSION } from '../../../../src/formats/txnlog/ops.ts'
import type { TxnDigest, TxnHeader } from '../../../../src/formats/txnlog/types.ts'
import { maxOf } from '../../../../src/support/bigint.ts'
import { REPLAY, type ReplayStart } from '../../../../src/tree/kernel/tree-kernel.ts'
import type { PlainNodes } from './tree-nodes.ts'

type PlainReplay = ReturnType<typeof replayState>

export function replayState({ from, awaited }: ReplayStart) {
  return {
    from,
    awaited,
    matching: true,
    stop: REPLAY.done as number,
    firstZxid: null as bigint | null,
    lastZxid: from - 1n,
    highestBefore: from - 1n,
    lastTimeMs: 0n,
    applied: 0,
    compared: 0,
    mismatches: 0,
    undigested: 0,
    expected: 0n,
    snapshotDigest: 'waiting' as 'waiting' | 'right' | 'wrong',
  }
}

/** Also compares the digest of a fuzzy snapshot, if it belongs to this transaction. */
export function countApplied(replay: PlainReplay, nodes: PlainNodes, { zxid, timeMs }: TxnHeader): void {
  replay.firstZxid ??= zxid
  replay.applied++
  replay.highestBefore = replay.lastZxid
  replay.lastZxid = maxOf(zxid, replay.lastZxid)
  replay.lastTimeMs = timeMs
  if (replay.awaited?.zxid !== zxid) return
  replay.snapshotDigest = replay.awaited.value === nodes.digest() ? 'right' : 'wrong'
  replay.awaited = null
}

export function compareDigest(replay: PlainReplay, nodes: PlainNodes, type: number, digest: TxnDigest | null): void {
  // Sessions and errors have negative types.
  if (digest === null && type > 0) replay.undigested++
  if (digest?.version !== DIGEST_VERSION) return
  replay.compared++
  replay.expected = digest.value
  replay.matching = digest.value === nodes.digest()
  if (replay.matching) replay.undigested = 0
  else replay.mismatches++
}
