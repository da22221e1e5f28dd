/* Reads the records of one run, which is a range of valid records in a log that may be damaged. */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { readLogHeader, writeLogHeader } from '../../../formats/txnlog/header.ts'
import { payloadLimit, type RecordBatch, scanLog } from '../../../formats/txnlog/scan.ts'
import { openSource } from '../../../io/byte-source.ts'
import type { Run } from './run-types.ts'

/** The records of a run, even after damage, which normal readers cannot reach. Throws `input.*`. */
export async function* readRun(
  file: string,
  run: Run,
  { juteMaxbuffer, signal }: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): AsyncGenerator<RecordBatch> {
  // The scan starts at the run and never reads the file's header, so it is given a standard one.
  const header = readLogHeader(writeLogHeader())
  await using source = await openSource(file, signal)
  let at = 0
  // A compressed source cannot seek, so the bytes before the run are read and discarded.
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
}
