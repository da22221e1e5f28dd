/* Scans the logs of a peer (another member) for the zxids that the examined server loses at startup. */

import { join } from 'node:path'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { listDirectory, logsIn } from '../../../../datadir/startup/listing.ts'
import { batchesOf } from '../../../../datadir/startup/log-scan.ts'
import type { Loss } from '../../../../datadir/startup/loss.ts'
import { type RecordBatch, zxidAt } from '../../../../formats/txnlog/scan.ts'

/** A contiguous range of zxids. */
export interface Span {
  readonly firstZxid: bigint
  lastZxid: bigint
}

/** Returns, for each loss, the zxid ranges that the peer's logs contain. */
export async function readLostSpans(
  peer: string,
  losses: readonly Loss[],
  options: JudgeOptions,
): Promise<readonly (readonly Span[])[]> {
  const spans: Span[][] = losses.map(() => [])
  const listing = [join(peer, 'version-2'), peer].map(listDirectory).find(({ names }) => names !== null)
  if (listing === undefined) return spans
  for (const log of logsIn(listing, true)) {
    for await (const batch of batchesOf(log, options)) {
      addLostZxids(spans, losses, batch)
    }
  }
  return spans.map(mergeSpans)
}

/** Adds each zxid of the batch that belongs to `losses[i]` to `spans[i]`. */
function addLostZxids(spans: readonly Span[][], losses: readonly Loss[], batch: RecordBatch): void {
  for (let row = 0; row < batch.count; row++) {
    const zxid = zxidAt(batch, row)
    for (const [i, { firstZxid, lastZxid }] of losses.entries()) {
      if (firstZxid !== null && firstZxid <= zxid && zxid <= lastZxid!) addZxid(spans[i]!, zxid)
    }
  }
}

/**
 * Extends the last span or starts a new one. Overlapping logs can yield overlapping spans, which `mergeSpans` joins.
 */
function addZxid(spans: Span[], zxid: bigint): void {
  const lastSpan = spans.at(-1)
  if (lastSpan !== undefined && lastSpan.lastZxid + 1n === zxid) {
    lastSpan.lastZxid = zxid
  } else if (lastSpan === undefined || zxid < lastSpan.firstZxid || zxid > lastSpan.lastZxid) {
    spans.push({ firstZxid: zxid, lastZxid: zxid })
  }
}

export function mergeSpans(spans: readonly Span[]): readonly Span[] {
  const sorted = [...spans].sort((a, b) => (a.firstZxid < b.firstZxid ? -1 : 1))
  const merged: Span[] = []
  for (const span of sorted) {
    const lastSpan = merged.at(-1)
    if (lastSpan === undefined || span.firstZxid > lastSpan.lastZxid + 1n) merged.push({ ...span })
    else if (span.lastZxid > lastSpan.lastZxid) lastSpan.lastZxid = span.lastZxid
  }
  return merged
}
