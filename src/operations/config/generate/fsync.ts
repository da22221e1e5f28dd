/* Measures the fsync latency of a directory for config detect. */

import { join } from 'node:path'
import { fileError } from '../../../support/errors.ts'
import type { Int } from '../../../support/json-types.ts'
import { createFile, removeFile } from '../../../support/owner/fs.ts'

export interface FsyncLatency {
  readonly directory: string
  readonly samples: Int
  readonly p50Ms: number
  readonly p90Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  /** Sample counts by latency. Each bucket's bound is twice the previous one. */
  readonly histogram: readonly { readonly upToMs: number; readonly count: Int }[]
}

const APPEND_BYTES = 4096
const MAX_SAMPLES = 5000
const MAX_DURATION_MS = 5000
const SMALLEST_BUCKET_MS = 0.125

/** Appends to a temporary file and syncs it, as a server does with its log. Throws `input.*` if it cannot write. */
export async function probeFsync(directory: string, signal: AbortSignal): Promise<FsyncLatency> {
  const file = join(directory, `.zkops-fsync-probe-${process.pid}`)
  const durationsMs: number[] = []
  try {
    const handle = await createFile(file, 0o600)
    try {
      const bytes = Buffer.alloc(APPEND_BYTES, 1)
      const end = performance.now() + MAX_DURATION_MS
      while (durationsMs.length < MAX_SAMPLES && performance.now() < end) {
        signal.throwIfAborted()
        await handle.write(bytes)
        const from = performance.now()
        await handle.datasync()
        durationsMs.push(performance.now() - from)
      }
    } finally {
      await handle.close()
      await removeFile(file)
    }
  } catch (error) {
    throw fileError(error, directory)
  }
  return latencyOf(directory, durationsMs)
}

/** Requires at least one sample. */
export function latencyOf(directory: string, durationsMs: readonly number[]): FsyncLatency {
  const sorted = [...durationsMs].sort((a, b) => a - b)
  const percentile = (share: number): number => {
    const rank = Math.min(sorted.length, Math.ceil(share * sorted.length))
    return roundToMicroseconds(sorted[rank - 1]!)
  }
  return {
    directory,
    samples: sorted.length,
    p50Ms: percentile(0.5),
    p90Ms: percentile(0.9),
    p99Ms: percentile(0.99),
    maxMs: percentile(1),
    histogram: histogramOf(sorted),
  }
}

const roundToMicroseconds = (ms: number): number => Math.round(ms * 1000) / 1000

const bucketIndex = (ms: number): number => Math.max(0, Math.ceil(Math.log2(ms / SMALLEST_BUCKET_MS)))

/** The buckets range from the fastest sample to the slowest. */
function histogramOf(sortedMs: readonly number[]): FsyncLatency['histogram'] {
  const length = bucketIndex(sortedMs.at(-1)!) + 1
  const buckets = Array.from({ length }, (_, i) => ({ upToMs: SMALLEST_BUCKET_MS * 2 ** i, count: 0 }))
  for (const ms of sortedMs) buckets[bucketIndex(ms)]!.count++
  return buckets.slice(bucketIndex(sortedMs[0]!))
}
