/* Reads many znodes with few requests, and keeps each reply small. */
import { lazyStat } from '../../formats/wire/multi-stat.ts'
import type { LazyStat, ReadOp, ReadResult } from '../../net/client/session.ts'
import { type ErrorCode, ignoreCodes, isCode, ZkopsError } from '../../support/errors.ts'
import { type Absent, isAbsent } from '../source.ts'
import type { TreeReads } from './reads.ts'

/** The maximum number of operations in one multiRead. Larger batches are no faster. */
export const BATCH_OPS = 500
/** The target size of a reply. A server builds each reply in memory. */
export const BATCH_BYTES = 512 << 10
/** Before a batch is requested, the value size of one in this many paths is checked. */
const SAMPLE_EVERY = 100
const MIN_SAMPLED_PATHS = 3
/** How far each sample moves within its interval. It is coprime to the interval, so every position gets its turn. */
const SAMPLE_SHIFT = 7
/** At or above this size, a separate request costs less than transferring the value. */
const LARGE_VALUE_BYTES = 8 << 10
/** With at least this many children, a parent's stat is cheaper to read with its value than with its child list. */
const MANY_CHILDREN = 10_000
/** A batch ends when its paths reach this total length, which keeps a request far below jute.maxbuffer. */
const MAX_REQUEST_CHARS = 64 << 10

/** All paths are server paths, which include the chroot. */
export interface BatchReader {
  stats(paths: readonly string[]): Promise<readonly (LazyStat | Absent)[]>
  /** Like `stats`, but undefined if an exists request for each path is cheaper: they are few, or their values large. */
  statsIfCheaper(paths: readonly string[]): Promise<readonly (LazyStat | Absent)[] | undefined>
  children(paths: readonly string[]): Promise<readonly (readonly string[] | Absent)[]>
  /** The caller keeps the total size within BATCH_BYTES. */
  values(paths: readonly string[]): Promise<readonly (Buffer | null | Absent)[]>
  /** Like `values`, but samples the sizes first and splits the paths into batches accordingly. */
  valuesOfAnySize(paths: readonly string[]): Promise<readonly (Buffer | null | Absent)[]>
}

/** Maps the error of a read to its result. Throws any other error. */
export function absentFor(error: unknown): Absent {
  if (isCode(error, 'server.no-node')) return 'missing'
  if (isCode(error, 'server.no-auth')) return 'unreadable'
  throw error
}

/** The extra byte avoids a division by zero for empty values. */
const valuesPerReply = (valueBytes: number): number => Math.floor(BATCH_BYTES / (valueBytes + 1))

export function batchReader(session: TreeReads): BatchReader {
  /** The mean size of recently read values. It accounts for scattered large values, which sampling misses. */
  let recentMeanBytes = 0
  let sampleOffset = 0

  const multiRead = async <T>(
    type: ReadOp['type'],
    paths: readonly string[],
    pick: (result: ReadResult) => T | ErrorCode,
  ) => (await session.multiRead(paths.map((path) => ({ type, path })))).map(pick)

  /** Returns 0 for a znode that is missing or unreadable. */
  const readStatField = async (path: string, field: 'dataLength' | 'numChildren'): Promise<number> =>
    (await session.exists(path).catch(ignoreCodes('server.no-node', 'server.no-auth')))?.[field] ?? 0

  /** The largest of the sampled value sizes. The sample positions vary, so that periodic patterns are detected. */
  const sampleValueBytes = async (paths: readonly string[]): Promise<number> => {
    const step = Math.min(SAMPLE_EVERY, paths.length)
    const sizes: Promise<number>[] = []
    for (let from = 0; from < paths.length; from += step) {
      sampleOffset += SAMPLE_SHIFT
      const path = paths[from + (sampleOffset % Math.min(step, paths.length - from))]!
      sizes.push(readStatField(path, 'dataLength'))
    }
    return Math.max(...(await Promise.all(sizes)))
  }

  /**
   * Chooses a value size for paths that are too few to sample. LARGE_VALUE_BYTES makes `stats` read each path with
   * getChildren. That is costly for a znode with many children, so 0 is then returned, which selects a multiRead.
   */
  const assumeValueBytes = async (paths: readonly string[]): Promise<number> => {
    const childCounts = await Promise.all(paths.map((path) => readStatField(path, 'numChildren')))
    return childCounts.some((count) => count >= MANY_CHILDREN) ? 0 : LARGE_VALUE_BYTES
  }

  const readValues = (paths: readonly string[], batchSize: number) =>
    readInBatches(
      paths,
      batchSize,
      (part) => multiRead('getData', part, (result) => ('data' in result ? result.data : failureCode(result))),
      session.get,
    )

  // In a multiRead only getData returns a stat, so the values are transferred too and determine the batch size.
  const readStats = async (paths: readonly string[], sampledBytes: number): Promise<(LazyStat | Absent)[]> => {
    const batchSize = sampledBytes >= LARGE_VALUE_BYTES ? 1 : valuesPerReply(Math.max(sampledBytes, recentMeanBytes))
    // Unlike exists, getChildren checks the ACL on every release, as getData does.
    const readOne = async (path: string) => lazyStat((await session.children(path)).stat)
    const stats = await readInBatches(paths, batchSize, session.multiStat, readOne)

    // Update the mean value size for later batches.
    let bytes = 0
    for (const stat of stats) if (!isAbsent(stat)) bytes += stat.dataLength
    // A small batch moves the mean only in proportion to its size.
    const weight = Math.min(1, paths.length / SAMPLE_EVERY)
    if (paths.length > 0) recentMeanBytes += (bytes / paths.length - recentMeanBytes) * weight
    return stats
  }

  return {
    async stats(paths) {
      const canSample = paths.length >= MIN_SAMPLED_PATHS
      return readStats(paths, canSample ? await sampleValueBytes(paths) : await assumeValueBytes(paths))
    },
    async statsIfCheaper(paths) {
      if (paths.length < SAMPLE_EVERY || recentMeanBytes >= LARGE_VALUE_BYTES) return undefined
      const sampledBytes = await sampleValueBytes(paths)
      return sampledBytes >= LARGE_VALUE_BYTES ? undefined : readStats(paths, sampledBytes)
    },
    children: (paths) =>
      readInBatches(
        paths,
        paths.length,
        (part) => multiRead('getChildren', part, (result) => ('names' in result ? result.names : failureCode(result))),
        async (path) => (await session.children(path)).names,
      ),
    values: (paths) => readValues(paths, paths.length),
    async valuesOfAnySize(paths) {
      const expectedBytes = paths.length >= MIN_SAMPLED_PATHS ? await sampleValueBytes(paths) : LARGE_VALUE_BYTES
      return readValues(paths, expectedBytes >= LARGE_VALUE_BYTES ? 1 : valuesPerReply(expectedBytes))
    },
  }
}

/** Reads in batches of at most `batchSize` paths. */
async function readInBatches<T extends object | null>(
  paths: readonly string[],
  batchSize: number,
  readMany: (paths: readonly string[]) => Promise<readonly (T | ErrorCode)[]>,
  readOne: (path: string) => Promise<T>,
): Promise<(T | Absent)[]> {
  if (batchSize < 2) return Promise.all(paths.map((path) => readOne(path).catch(absentFor)))
  const readTogether = async (part: readonly string[]): Promise<(T | Absent)[]> =>
    (await readMany(part)).map((result, i) => (isErrorCode(result) ? absentForCode(result, part[i]!) : result))
  const parts = splitIntoBatches(paths, batchSize)
  return parts.length === 1 ? readTogether(paths) : (await Promise.all(parts.map(readTogether))).flat()
}

const isErrorCode = (result: object | null | ErrorCode): result is ErrorCode => typeof result === 'string'

/** The code for a result without the expected field: the server's error, or `server.answer` for a wrong type. */
const failureCode = (result: ReadResult): ErrorCode => (result.type === 'error' ? result.code : 'server.answer')

const absentForCode = (code: ErrorCode, path: string): Absent =>
  absentFor(new ZkopsError(code, `cannot read ${path}: the server answered with ${code}`))

function splitIntoBatches(paths: readonly string[], batchSize: number): readonly (readonly string[])[] {
  const parts: (readonly string[])[] = []
  let from = 0
  let chars = 0
  for (let i = 0; i < paths.length; i++) {
    chars += paths[i]!.length
    const end = i + 1
    const hasRoom = end - from < batchSize && chars < MAX_REQUEST_CHARS
    if (hasRoom && end < paths.length) continue
    parts.push(paths.slice(from, end))
    from = end
    chars = 0
  }
  return parts
}
