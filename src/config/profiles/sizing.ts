/*
 * Sizes the timeouts and limits of a generated member for its load. A fact about the load is null if it is unknown.
 *
 *   snapshot    data + 76 B x znodes
 *   initLimit   3 x (snapshot over 1 Gb/s + snapshot to disk at 80 MB/s + 300000 znodes/s)
 */

import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import type { SizingFacts } from './facts.ts'
import type { Profile } from './profile.ts'

export const MIB = 2 ** 20
export const BYTES_PER_ZNODE = 260
const SNAPSHOT_OVERHEAD = 76
const NET_BYTES_PER_S = 125e6
export const DISK_BYTES_PER_S = 80e6
export const ZNODES_PER_S = 300_000
/** The safety factors over the estimated sync time, stall time and session count. */
export const INIT_HEADROOM = 3
const SYNC_HEADROOM = 2
const SESSION_HEADROOM = 2
const CONNECTION_STEP = 1000
const BUSY_WRITES_PER_S = 1000
const BUSY_SNAP_COUNT = 500_000
/** Keeps a write rate of zero from being used as a divisor. */
const MIN_WRITES_PER_S = 1e-9
const SPARE_FILE_DESCRIPTORS = 256
/** With a limit above this many ticks, a member waits a long time for an unresponsive leader. */
export const LONG_INIT_LIMIT_TICKS = 60
/** A server takes a snapshot after a random number of transactions between half of snapCount and snapCount. */
export const MEAN_SNAP_COUNT_SHARE = 0.75

export interface SizedValue {
  readonly value: number
  /** The rule, with its inputs. */
  readonly why: string
}

/** Facts in which the data size is known. */
export type Load = SizingFacts & { readonly dataBytes: number }

/** Returns three times the ticks that an empty member needs to fetch, write and load a full snapshot. */
export function initLimit(profile: Profile, tickTime: number, facts: SizingFacts): SizedValue {
  const { dataBytes } = facts
  const minTicks = profile.initLimitAtLeast
  if (dataBytes === null) {
    // The data size is unknown, so the profile's minimum applies, and the explanation says how much data it covers.
    const seconds = (minTicks * tickTime) / 1000
    const secondsPerByte = syncSeconds({ ...facts, dataBytes: 1, znodes: null })
    const bytes = seconds / INIT_HEADROOM / secondsPerByte
    return { value: minTicks, why: `${seconds} s: three times the sync time of a ${mib(bytes)} tree over 1 Gb/s` }
  }
  const seconds = syncSeconds({ ...facts, dataBytes })
  const ticks = Math.ceil((INIT_HEADROOM * seconds * 1000) / tickTime)
  const why = `three times the ${seconds.toFixed(1)} s needed to sync ${mib(dataBytes)} over 1 Gb/s, at least ${minTicks}`
  return { value: Math.max(minTicks, ticks), why }
}

/** The time to transfer a snapshot, write it to disk and load it. */
function syncSeconds(load: Load): number {
  const snapshotSize = snapshotBytes(load)
  return snapshotSize / NET_BYTES_PER_S + snapshotSize / DISK_BYTES_PER_S + estimateZnodeCount(load) / ZNODES_PER_S
}

export function snapshotBytes(load: Load): number {
  return load.dataBytes + SNAPSHOT_OVERHEAD * estimateZnodeCount(load)
}

/** Returns how many items of jute.maxbuffer bytes fit in a quarter of the heap, or undefined if the default fits. */
export function heapBoundLimit(heapBytes: number, defaultValue: number): SizedValue | undefined {
  const maxItems = Math.floor(heapBytes / 4 / DEFAULT_JUTE_MAXBUFFER)
  if (maxItems >= defaultValue) return undefined
  return {
    value: maxItems,
    why: `this value times jute.maxbuffer is a quarter of the heap; the default is ${defaultValue}`,
  }
}

/** Raises snapCount if there are more than 1000 writes per second, so that snapshots are not taken back to back. */
export function snapCount(profileValue: string, { writesPerSecond }: SizingFacts): SizedValue | undefined {
  if (writesPerSecond === null) return undefined
  const value =
    writesPerSecond > BUSY_WRITES_PER_S ? Math.max(BUSY_SNAP_COUNT, Number(profileValue)) : Number(profileValue)
  const minutes = ((MEAN_SNAP_COUNT_SHARE * value) / Math.max(writesPerSecond, MIN_WRITES_PER_S) / 60).toFixed(0)
  return { value, why: `a snapshot about every ${minutes} minutes at ${writesPerSecond} writes/s; 500000 above 1000/s` }
}

/** The longest JVM pause and the longest fsync that a follower must survive without being dropped. */
const PAUSE_MS = 1000
const FSYNC_MS = 1000

/** Returns the ticks until an unresponsive follower is dropped, or undefined if the profile's value is sufficient. */
export function syncLimit(
  profileValue: string,
  tickTime: number,
  { roundTripMs }: SizingFacts,
): SizedValue | undefined {
  if (roundTripMs === null) return undefined
  const ticks = Math.ceil((SYNC_HEADROOM * (PAUSE_MS + FSYNC_MS + roundTripMs)) / tickTime)
  if (ticks <= Number(profileValue)) return undefined
  const why = `twice the sum of a ${PAUSE_MS} ms pause, a ${FSYNC_MS} ms fsync and a ${roundTripMs} ms round trip`
  return { value: ticks, why }
}

/** Lets one server hold twice the total session count. Returns undefined if the profile's limit suffices. */
export function connectionLimit(profileValue: string, { sessions }: SizingFacts): SizedValue | undefined {
  const limit = Number(profileValue)
  const isUnlimited = limit === 0
  if (sessions === null || isUnlimited || SESSION_HEADROOM * sessions <= limit) return undefined
  const why = `twice the ${sessions} sessions, because all may connect to one server; the profile sets ${profileValue}`
  return { value: roundUp(SESSION_HEADROOM * sessions, CONNECTION_STEP), why }
}

/** Returns the open file limit. Each connection uses one file descriptor. */
export function openFiles(profile: Profile, { sessions }: SizingFacts): number {
  return Math.max(profile.openFiles, SESSION_HEADROOM * (sessions ?? 0) + SPARE_FILE_DESCRIPTORS)
}

/** Formats a size in MiB, or in KiB if it is below 10 MiB. */
export function mib(bytes: number): string {
  return bytes < 10 * MIB ? `${Math.round(bytes / 1024)} KiB` : `${Math.round(bytes / MIB)} MiB`
}

export function estimateZnodeCount({ dataBytes, znodes }: Load): number {
  return znodes ?? dataBytes / BYTES_PER_ZNODE
}

export function roundUp(bytes: number, step: number): number {
  return Math.ceil(bytes / step) * step
}
