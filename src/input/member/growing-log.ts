/* Gives a clean end to the copy of a log that its server is still writing. */

import * as fs from 'node:fs'
import { logFile } from '../../datadir/data-files.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { type ReadLogsOptions, readLog } from '../../datadir/read/read-logs.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import type { Executor } from '../../net/remote/command.ts'
import { BLOCK_BYTES, transfer } from './transfer.ts'

type ReadOptions = Omit<ReadLogsOptions, 'logPaths'>

/**
 * The server may have been writing the last record while the log was copied. If the copy does not end cleanly, its
 * end is fetched again. If more records are readable then, the copy is zeroed after the earlier end, because the new
 * end may be unfinished too. Otherwise the log is damaged, and is left for the reader to report.
 */
export async function dropUnfinishedRecord(
  server: Executor,
  path: string,
  copy: string,
  options: ReadOptions,
): Promise<void> {
  if (await logEnds(copy, payloadLimit(options.juteMaxbuffer))) return
  const end = await endOfRecords(copy, options)
  await transfer(server, [{ path, copy }], Math.floor(end / BLOCK_BYTES), options)
  if ((await endOfRecords(copy, options)) <= end) return

  // Truncating and extending the copy replaces the record with zeros.
  const { size } = fs.statSync(copy)
  fs.truncateSync(copy, Math.max(end, LOG_HEADER_BYTES))
  fs.truncateSync(copy, size)
}

async function endOfRecords(file: string, options: ReadOptions): Promise<number> {
  for await (const part of readLog(createKernel(), logFile(file), true, { passUnknown: true }, options)) {
    if (part.kind === 'end' && part.end.kind === 'records') return part.end.offset
  }
  return 0
}
