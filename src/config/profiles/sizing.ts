/*
 * The formulas for generated values.
 *
 *   tree        data + 350 B x znodes + 50 B x ephemerals; if the znode count is unknown, 260 B of path and data each
 *   live        tree + 100 B x watches + 1 KB x sessions, at least 100 MB, for sessions, requests and caches
 *   heap        2 x live, at least 1 GB; if the data size is unknown, a share of the memory, up to 8 GB; at most 3/4 of
 *               the memory, and small enough to leave space for direct memory and the JVM itself
 *   JVM         512 MB, at most half of the memory
 *   direct      the profile's value, at most half of the memory that remains after the JVM overhead
 *   snapshot    data + 76 B x znodes
 *   initLimit   3 x (snapshot over 1 Gb/s + snapshot to disk at 80 MB/s + 300000 znodes/s)
 */
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { SizingFacts } from './facts.ts'
import type { Profile } from './profile.ts'

export const MIB = 2 ** 20
/** Memory sizes are rounded to these steps. The small one is for direct memory, and for a heap below one large step. */
const HEAP_STEP = 256 * MIB
const SMALL_STEP = 16 * MIB
export const MIN_RAM = 256 * MIB
const MAX_DEFAULT_HEAP = 8192 * MIB
const BYTES_PER_ZNODE = 260
const ZNODE_OVERHEAD = 350
const EPHEMERAL_OVERHEAD = 50
const WATCH_BYTES = 100
const SESSION_BYTES = 1024
const SNAPSHOT_OVERHEAD = 76
const BASE_LIVE_BYTES = 100 * MIB
export const JVM_BYTES = 512 * MIB
const NET_BYTES_PER_S = 125e6
export const DISK_BYTES_PER_S = 80e6
export const ZNODES_PER_S = 300_000
/** The safety factors over the estimated live data, sync time, stall time and session count. */
const HEAP_HEADROOM = 2
export const INIT_HEADROOM = 3
const SYNC_HEADROOM = 2
const SESSION_HEADROOM = 2
const CONNECTION_STEP = 1000
const BUSY_WRITES_PER_S = 1000
const BUSY_SNAP_COUNT = 500_000
/** Keeps a write rate of zero from being used as a divisor. */
const MIN_WRITES_PER_S = 1e-9
const MIN_DATA_HEAP = 1024 * MIB
const SPARE_FILE_DESCRIPTORS = 256
/** With a limit above this many ticks, a member waits a long time for an unresponsive leader. */
export const LONG_INIT_LIMIT_TICKS = 60
export const MAX_HEAP_SHARE = 0.75
/** A server takes a snapshot after a random number of transactions between half of snapCount and snapCount. */
export const MEAN_SNAP_COUNT_SHARE = 0.75

export interface SizedValue {
  readonly value: number
  /** The rule, with its inputs. */
  readonly why: string
}

export interface HeapSize extends SizedValue {
  readonly startBytes: number
  /** The estimated memory of the data, or 0 if the data size is unknown. */
  readonly liveBytes: number
  /** The heap size that the data needs, if that exceeds the chosen size. */
  readonly wantedBytes: number | null
}

/** The memory that a JVM needs besides its heap and direct buffers. */
export function jvmOverhead(ramBytes: number): number {
  return Math.min(JVM_BYTES, ramBytes / 2)
}

/** Divides the memory of a machine among its members. Throws `usage` if a share is too small for a server. */
export function memberFacts(facts: SizingFacts, hostMembers: number): SizingFacts {
  if (facts.ramBytes === null || hostMembers === 1) return facts
  const ramBytes = Math.floor(facts.ramBytes / hostMembers)
  if (ramBytes >= MIN_RAM) return { ...facts, ramBytes }
  throw new ZkopsError('usage', `cannot fit ${hostMembers} members of one host into ${mib(facts.ramBytes)} of memory`, {
    hint: `Each member needs at least ${mib(MIN_RAM)}. Pass a larger --ram, or use separate hosts.`,
  })
}

/** The limit for direct buffers, or null if the profile leaves it to the JVM. */
export function directMemory({ directBytes, ramBytes }: Profile, facts: SizingFacts): number | null {
  const ram = facts.ramBytes ?? ramBytes
  return directBytes === null ? null : Math.min(directBytes, roundDown((ram - jvmOverhead(ram)) / 2, SMALL_STEP))
}

/** Sizes the heap from the data, or from the memory if the data size is unknown (null), and explains the result. */
export function heapSize(profile: Profile, facts: SizingFacts): HeapSize {
  const { ramBytes, dataBytes } = facts
  const ram = ramBytes ?? profile.ramBytes
  // The heap exceeds the default cap only if the data size is known, or the profile is designed for a larger heap.
  const defaultCap = dataBytes === null ? Math.max(MAX_DEFAULT_HEAP, profile.heap.share * profile.ramBytes) : Infinity
  const maxHeapBytes = Math.min(availableHeap(profile, facts), Math.max(profile.heap.mostBytes, HEAP_STEP), defaultCap)
  const demand =
    dataBytes === null ? demandFromMemory(profile, ram, maxHeapBytes) : demandFromData({ ...facts, dataBytes })
  const value = Math.min(demand.heapBytes, maxHeapBytes)

  // The explanation names the maximum if the heap is below the profile's share of the memory, or below the demand.
  const isLimited = value < profile.heap.share * ram || demand.heapBytes > maxHeapBytes
  const limitScope = maxHeapBytes === defaultCap ? 'without --data-size' : 'here'
  const limitNote = isLimited ? `; at most ${mib(maxHeapBytes)} ${limitScope}` : ''

  const startBytes = Math.min(profile.heap.startBytes ?? value, value)
  return {
    value,
    startBytes,
    liveBytes: demand.liveBytes,
    wantedBytes: demand.heapBytes > value ? demand.heapBytes : null,
    why: `${demand.rule}${limitNote}; ${capacityText(value)}`,
  }
}

interface HeapDemand extends Pick<HeapSize, 'liveBytes'> {
  readonly heapBytes: number
  readonly rule: string
}

function demandFromMemory({ heap }: Profile, ramBytes: number, maxHeapBytes: number): HeapDemand {
  const shareBytes = Math.max(roundDown(heap.share * ramBytes, HEAP_STEP), HEAP_STEP)
  const rule = `${Math.round(heap.share * 100)} % of ${mib(ramBytes)} of memory`
  return { heapBytes: Math.min(shareBytes, maxHeapBytes), liveBytes: 0, rule }
}

function demandFromData(load: Load): HeapDemand {
  const liveBytes = estimateLiveBytes(load)
  const heapBytes = Math.max(roundUp(HEAP_HEADROOM * liveBytes, HEAP_STEP), MIN_DATA_HEAP)
  const rule = `twice the in-memory size of ${loadText(load)} (${mib(liveBytes)}), at least 1024 MiB`
  return { heapBytes, liveBytes, rule }
}

/** The largest heap that leaves space for direct memory and the JVM itself. */
function availableHeap(profile: Profile, facts: SizingFacts): number {
  const ram = facts.ramBytes ?? profile.ramBytes
  const freeBytes = Math.min(MAX_HEAP_SHARE * ram, ram - (directMemory(profile, facts) ?? 0) - jvmOverhead(ram))
  return roundDown(freeBytes, freeBytes < HEAP_STEP ? SMALL_STEP : HEAP_STEP)
}

function capacityText(heapBytes: number): string {
  const znodes = Math.max(
    0,
    Math.floor((heapBytes / HEAP_HEADROOM - BASE_LIVE_BYTES) / (BYTES_PER_ZNODE + ZNODE_OVERHEAD)),
  )
  return `enough for about ${znodes} znodes of ${BYTES_PER_ZNODE} B`
}

/** Facts in which the data size is known. */
type Load = SizingFacts & { readonly dataBytes: number }

function estimateLiveBytes(load: Load): number {
  const { dataBytes, ephemerals, watches, sessions } = load
  const treeBytes = dataBytes + ZNODE_OVERHEAD * estimateZnodeCount(load) + EPHEMERAL_OVERHEAD * (ephemerals ?? 0)
  return treeBytes + WATCH_BYTES * (watches ?? 0) + Math.max(BASE_LIVE_BYTES, SESSION_BYTES * (sessions ?? 0))
}

function loadText({ dataBytes, znodes, watches, sessions, from }: Load): string {
  const parts = [`${mib(dataBytes)} of data`]
  if (znodes !== null) parts.push(`${znodes} znodes`)
  if (sessions !== null) parts.push(`${sessions} sessions`)
  if (watches !== null) parts.push(`${watches} watches`)
  return `${parts.join(', ')}${from === null ? '' : ' (read from data)'}`
}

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

function estimateZnodeCount({ dataBytes, znodes }: Load): number {
  return znodes ?? dataBytes / BYTES_PER_ZNODE
}

function roundDown(bytes: number, step: number): number {
  return Math.floor(bytes / step) * step
}

export function roundUp(bytes: number, step: number): number {
  return Math.ceil(bytes / step) * step
}
