/*
 * Divides the memory of a generated member among the heap, direct buffers and the JVM itself.
 *
 *   tree        data + 350 B x znodes + 50 B x ephemerals; if the znode count is unknown, 260 B of path and data each
 *   live        tree + 100 B x watches + 1 KB x sessions, at least 100 MB, for sessions, requests and caches
 *   heap        2 x live, at least 1 GB; if the data size is unknown, a share of the memory, up to 8 GB; at most 3/4 of
 *               the memory, and small enough to leave space for direct memory and the JVM itself
 *   JVM         512 MB, at most half of the memory
 *   direct      the profile's value, at most half of the memory that remains after the JVM overhead
 */

import { ZkopsError } from '../../support/errors.ts'
import type { SizingFacts } from './facts.ts'
import type { Profile } from './profile.ts'
import { BYTES_PER_ZNODE, estimateZnodeCount, type Load, MIB, mib, roundUp, type SizedValue } from './sizing.ts'

/** Memory sizes are rounded to these steps. The small one is for direct memory, and for a heap below one large step. */
const HEAP_STEP = 256 * MIB
const SMALL_STEP = 16 * MIB
export const MIN_RAM = 256 * MIB
const MAX_DEFAULT_HEAP = 8192 * MIB
export const JVM_BYTES = 512 * MIB
/** The safety factor over the estimated live data. */
const HEAP_HEADROOM = 2
const MIN_DATA_HEAP = 1024 * MIB
const MAX_HEAP_SHARE = 0.75
const ZNODE_OVERHEAD = 350
const EPHEMERAL_OVERHEAD = 50
const WATCH_BYTES = 100
const SESSION_BYTES = 1024
const BASE_LIVE_BYTES = 100 * MIB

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

export const HEAP_REMEDY = 'Lower -Xmx, or give the server more memory.'

export interface HeapExcess {
  /** The JVM would need more than all of the memory. Otherwise the heap only takes too large a share. */
  readonly exceedsMemory: boolean
  readonly message: string
}

/** Undefined if the heap fits into the memory. */
export function heapExcess(heapBytes: number, directBytes: number | null, ramBytes: number): HeapExcess | undefined {
  const neededBytes = heapBytes + (directBytes ?? 0) + jvmOverhead(ramBytes)
  const exceedsMemory = neededBytes > ramBytes
  if (!exceedsMemory && heapBytes <= MAX_HEAP_SHARE * ramBytes) return undefined
  const size = (bytes: number): string => `${Math.floor(bytes / MIB)} MiB`
  const need = `a heap of ${size(heapBytes)} needs about ${size(neededBytes)} with the rest of the JVM`
  return { exceedsMemory, message: `${need}, and the server can have ${size(ramBytes)} of memory` }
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
export function heapSize(profile: Profile, facts: SizingFacts, chosenBytes?: number): HeapSize {
  if (chosenBytes !== undefined) return chosenHeap(profile, facts, chosenBytes)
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

function chosenHeap({ heap }: Profile, facts: SizingFacts, value: number): HeapSize {
  const { dataBytes } = facts
  const demand = dataBytes === null ? undefined : demandFromData({ ...facts, dataBytes })
  return {
    value,
    startBytes: Math.min(heap.startBytes ?? value, value),
    liveBytes: demand?.liveBytes ?? 0,
    wantedBytes: demand !== undefined && demand.heapBytes > value ? demand.heapBytes : null,
    why: `set by --heap; ${capacityText(value)}`,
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
  const znodes = Math.floor((heapBytes / HEAP_HEADROOM - BASE_LIVE_BYTES) / (BYTES_PER_ZNODE + ZNODE_OVERHEAD))
  if (znodes <= 0) return 'enough only for a small tree and few clients'
  return `enough for about ${znodes} znodes of ${BYTES_PER_ZNODE} B`
}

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

function roundDown(bytes: number, step: number): number {
  return Math.floor(bytes / step) * step
}
