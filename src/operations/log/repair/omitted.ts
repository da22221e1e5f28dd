/* Finds the records that are lost by truncating at a zxid, including oversized records and those after damage. */

import type { LogFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { textOf, writtenPaths } from '../../../formats/txnlog/filter.ts'
import { RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { type RecordBatch, zxidAt } from '../../../formats/txnlog/scan.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, MAX_LOSS_ZNODES } from '../../../support/change.ts'
import { type Run, readRun } from './runs.ts'
import { salvageWithRaisedLimit } from './salvaged.ts'

export interface OmittedRecords extends Pick<Loss, 'znodes' | 'bytes'> {
  /** The runs of valid records that extend past the truncation point, in zxid order. */
  readonly runs: readonly Run[]
}

/** Reads the records after `cut`. A record that is in several logs counts once. Throws `input.*`. */
export async function omittedRecords(
  logs: readonly LogFile[],
  cut: bigint,
  baseOptions: ReadOptions,
): Promise<OmittedRecords> {
  const { all, options } = await salvageWithRaisedLimit(logs, baseOptions)
  const znodes = new Set<string>()
  const runs: Run[] = []
  let bytes = 0
  for (const { survey, chain } of all) {
    for (const run of chain) {
      const counted = runs.at(-1)?.lastZxid ?? cut
      if (run.lastZxid <= counted) continue
      runs.push(run)
      bytes += run.to - run.from
      if (znodes.size >= MAX_LOSS_ZNODES && run.firstZxid > counted) continue
      for await (const batch of readRun(survey.log.file, run, options)) {
        for (let i = 0; i < batch.count; i++) {
          if (zxidAt(batch, i) <= counted) bytes -= batch.table[2 * i + 1]! + RECORD_OVERHEAD
          else addWrittenPaths(znodes, batch, i)
        }
        if (znodes.size >= MAX_LOSS_ZNODES) break
      }
    }
  }
  baseOptions.progress.finish()
  return { runs, znodes: [...znodes], bytes }
}

/** Adds the paths that a record writes, until the list of a loss is full. */
export function addWrittenPaths(znodes: Set<string>, batch: RecordBatch, row: number): void {
  if (znodes.size >= MAX_LOSS_ZNODES) return
  for (const path of writtenPaths(txnAt(batch, row).body)) {
    if (path !== null && znodes.size < MAX_LOSS_ZNODES) znodes.add(textOf(path))
  }
}

/**
 * Counts the transactions after `cut`. Counters are consecutive, so each known zxid implies the earlier ones of its
 * epoch.
 */
export function lossAfter(cut: bigint, known: readonly bigint[]): Loss {
  const ends = new Map<bigint, bigint>()
  for (const zxid of known) {
    if (zxid > cut && counterOf(zxid) > 0n) ends.set(epochOf(zxid), maxOf(zxid, ends.get(epochOf(zxid)) ?? 0n))
  }
  if (ends.size === 0) return LOSES_NOTHING
  const startOf = (epoch: bigint): bigint => maxOf(cut, epoch << 32n)
  return {
    ...LOSES_NOTHING,
    txns: [...ends].reduce((sum, [epoch, end]) => sum + Number(end - startOf(epoch)), 0),
    firstZxid: startOf([...ends.keys()].reduce(minOf)) + 1n,
    lastZxid: [...ends.values()].reduce(maxOf),
  }
}

/** Joins two losses whose zxid ranges do not overlap. */
export function joinLosses(earlier: Loss, later: Loss): Loss {
  return {
    txns: earlier.txns + later.txns,
    firstZxid: earlier.firstZxid ?? later.firstZxid,
    lastZxid: later.firstZxid === null ? earlier.lastZxid : later.lastZxid,
    znodes: [...new Set([...earlier.znodes, ...later.znodes])].slice(0, MAX_LOSS_ZNODES),
    bytes: earlier.bytes + later.bytes,
  }
}
