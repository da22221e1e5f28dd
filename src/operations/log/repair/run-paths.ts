/* Collects the paths written by a run of records, including runs after damage, which normal readers cannot reach. */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { textOf, writtenPaths } from '../../../formats/txnlog/filter.ts'
import { LOG_HEADER_BYTES, readLogHeader, writeLogHeader } from '../../../formats/txnlog/header.ts'
import { payloadLimit, type RecordBatch, scanLog, zxidAt } from '../../../formats/txnlog/scan.ts'
import { openSource } from '../../../io/byte-source.ts'
import type { Run } from './runs.ts'

/**
 * Adds the paths of records after the zxid `cut` to `znodes` until it has `maxPaths` entries. Returns the size in bytes of
 * the records up to `cut`. Throws `input.*`.
 */
export async function addPaths(
  znodes: Set<string>,
  { maxPaths, cut }: { readonly maxPaths: number; readonly cut: bigint },
  file: string,
  run: Run,
  options: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<number> {
  let keptBytes = 0
  for await (const batch of readRun(file, run, options)) {
    for (let i = 0; i < batch.count; i++) {
      if (zxidAt(batch, i) <= cut) {
        keptBytes += batch.table[2 * i + 1]! + 13
        continue
      }
      for (const path of writtenPaths(txnAt(batch, i).body)) {
        if (path !== null && znodes.size < maxPaths) znodes.add(textOf(path))
      }
    }
    if (znodes.size >= maxPaths) break
  }
  return keptBytes
}

/** The records of a run. Throws `input.*`. */
export async function* readRun(
  file: string,
  run: Run,
  { juteMaxbuffer, signal }: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): AsyncGenerator<RecordBatch> {
  const header = readLogHeader(writeLogHeader().subarray(0, LOG_HEADER_BYTES))
  const source = await openSource(file, signal)
  try {
    let at = 0
    const read = async (into: Uint8Array): Promise<number> => {
      while (at < run.from) {
        const skipped = await source.read(into.subarray(0, Math.min(into.length, run.from - at)))
        if (skipped === 0) return 0
        at += skipped
      }
      const count = await source.read(into.subarray(0, Math.min(into.length, run.to - at)))
      at += count
      return count
    }
    const from = { header, offset: run.from, lastZxid: run.firstZxid - 1n }
    yield* scanLog(createKernel(), read, { limit: payloadLimit(juteMaxbuffer), from })
  } finally {
    await source.close()
  }
}
