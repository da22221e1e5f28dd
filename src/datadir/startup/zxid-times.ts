/* Maps between zxids and times, using the first record of each log and the last record overall. */

import { createKernel } from '../../formats/kernel/create.ts'
import { timeAt, zxidAt } from '../../formats/txnlog/scan.ts'
import { epochOf } from '../../formats/zxid.ts'
import { ascending } from '../../support/bigint.ts'
import { type LogFile, listLogs } from '../data-files.ts'
import { type LogBatch, type ReadOptions, readLog } from '../read/read-logs.ts'

export interface ZxidTime {
  readonly zxid: bigint
  readonly atMs: number
}

/** Returns the samples in zxid order. Throws `input.*` if the directory or a log cannot be opened. */
export async function zxidTimes(directory: string, options: ReadOptions): Promise<readonly ZxidTime[]> {
  const { logs } = await listLogs(directory)
  const kernel = createKernel()
  const samples: ZxidTime[] = []
  for (const log of logs) {
    const isLast = log === logs.at(-1)
    const parts = readLog(kernel, log, isLast, {}, options)
    if (isLast) {
      samples.push(...(await firstAndLastSamples(parts)))
    } else {
      // For older logs, the first record of the next log is close enough to the end.
      const first = await firstSample(parts)
      if (first !== undefined) samples.push(first)
    }
  }
  return samples.sort((a, b) => ascending(a.zxid, b.zxid))
}

type LogParts = ReturnType<typeof readLog>

/** Reads a log only up to its first record. Undefined if it has none. */
async function firstSample(parts: LogParts): Promise<ZxidTime | undefined> {
  for await (const part of parts) {
    if (part.kind === 'records' && part.count > 0) return zxidTimeOf(part, 0)
  }
  return undefined
}

/** Empty if the log has no records. */
async function firstAndLastSamples(parts: LogParts): Promise<readonly ZxidTime[]> {
  let first: ZxidTime | undefined
  let last: ZxidTime | undefined
  for await (const part of parts) {
    if (part.kind === 'end' || part.count === 0) continue
    first ??= zxidTimeOf(part, 0)
    last = zxidTimeOf(part, part.count - 1)
  }
  return first === undefined || last === undefined ? [] : [first, last]
}

function zxidTimeOf(batch: LogBatch, row: number): ZxidTime {
  return { zxid: BigInt.asUintN(64, zxidAt(batch, row)), atMs: timeAt(batch, row) }
}

/**
 * Returns the first zxid of the log that covers a time, judged by the time of each log's first record; null if the time
 * is before all of them. If the clock went backwards, the older log is chosen. Throws `input.*`.
 */
export async function zxidAtTime(
  logs: readonly LogFile[],
  timeMs: number,
  options: ReadOptions,
): Promise<bigint | null> {
  const kernel = createKernel()
  let zxid: bigint | null = null
  for (const log of logs) {
    const first = await firstSample(readLog(kernel, log, log === logs.at(-1), {}, options))
    if (first === undefined) continue
    if (first.atMs > timeMs) break
    zxid = first.zxid
  }
  return zxid
}

/** Estimates when `zxid` was the latest zxid, interpolating within an epoch. Returns null without samples. */
export function timeAtZxid(samples: readonly ZxidTime[], zxid: bigint): number | null {
  const before = samples.filter((sample) => sample.zxid <= zxid).at(-1)
  const after = samples.find((sample) => sample.zxid >= zxid)
  if (before === undefined || after === undefined) return (before ?? after)?.atMs ?? null
  if (after.zxid === before.zxid || epochOf(before.zxid) !== epochOf(after.zxid)) return before.atMs
  const fraction = Number(zxid - before.zxid) / Number(after.zxid - before.zxid)
  return before.atMs + fraction * (after.atMs - before.atMs)
}
