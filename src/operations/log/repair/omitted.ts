/* Finds the records that are lost by truncating at a zxid, including oversized records and those after damage. */

import type { LogFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { textOf, writtenPaths } from '../../../formats/txnlog/filter.ts'
import { type RecordBatch, recordBytes, zxidAt } from '../../../formats/txnlog/scan.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, MAX_LOSS_ZNODES } from '../../../support/change.ts'
import { readRun } from './read-run.ts'
import type { Run } from './run-types.ts'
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
      const countedZxid = runs.at(-1)?.lastZxid ?? cut
      if (run.lastZxid <= countedZxid) continue
      runs.push(run)
      bytes += run.to - run.from
      const needsRecords = znodes.size < MAX_LOSS_ZNODES || run.firstZxid <= countedZxid
      if (!needsRecords) continue
      const alreadyCountedBytes = await collectPaths(readRun(survey.log.file, run, options), countedZxid, znodes)
      bytes -= alreadyCountedBytes
    }
  }
  baseOptions.progress.finish()
  return { runs, znodes: [...znodes], bytes }
}

/** Adds the paths that are written after the zxid `countedZxid`, and returns the size of the records up to it. */
async function collectPaths(
  batches: AsyncIterable<RecordBatch>,
  countedZxid: bigint,
  znodes: Set<string>,
): Promise<number> {
  let countedBytes = 0
  for await (const batch of batches) {
    for (let row = 0; row < batch.count; row++) {
      if (zxidAt(batch, row) <= countedZxid) countedBytes += recordBytes(batch, row)
      else addWrittenPaths(znodes, batch, row)
    }
    if (znodes.size >= MAX_LOSS_ZNODES) break
  }
  return countedBytes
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
export function lossAfter(cut: bigint, knownZxids: readonly bigint[]): Loss {
  const epochEnds = new Map<bigint, bigint>()
  for (const zxid of knownZxids) {
    if (zxid > cut && counterOf(zxid) > 0n) {
      epochEnds.set(epochOf(zxid), maxOf(zxid, epochEnds.get(epochOf(zxid)) ?? 0n))
    }
  }
  if (epochEnds.size === 0) return LOSES_NOTHING
  const startOf = (epoch: bigint): bigint => maxOf(cut, epoch << 32n)
  return {
    ...LOSES_NOTHING,
    txns: [...epochEnds].reduce((sum, [epoch, end]) => sum + Number(end - startOf(epoch)), 0),
    firstZxid: startOf([...epochEnds.keys()].reduce(minOf)) + 1n,
    lastZxid: [...epochEnds.values()].reduce(maxOf),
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
