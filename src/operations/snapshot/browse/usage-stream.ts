/*
 * The streaming equivalent of disk-usage.ts, for a snapshot without logs. Servers write znodes in depth-first order
 * (DataTree.serializeNode), so only the open ancestors need counters. Memory use is constant, apart from the listed
 * prefixes.
 *
 * A level is a depth below the target, which has level 0. A prefix is a znode that is shallow enough to be listed. A
 * znode is open while its descendants are read, and the size of its subtree is how much the totals have grown when it
 * closes. The counters are one array of numbers, because they are shared with the kernel, which counts most znodes.
 */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import {
  USAGE,
  USAGE_HEAD,
  USAGE_LEVEL,
  USAGE_LEVEL_NUMBERS,
  USAGE_LEVELS,
  type UsageCounter,
} from '../../../formats/snapshot/kernel/usage.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { limitHeapGrowth } from '../../../support/heap-growth.ts'
import {
  type DiskUsage,
  type DiskUsageOptions,
  type Omitted,
  TOP,
  type Usage,
  type WideParent,
} from '../../../znodes/disk-usage.ts'
import { topEntries } from '../../../znodes/top-entries.ts'

/** The children of an open, listed prefix. Created with the first listed child. */
interface Listing {
  readonly listed: Usage[]
  readonly omitted: { -readonly [K in keyof Omitted]: Omitted[K] }
  /** The smallest entry once the list is full. A child that is not larger is omitted immediately. */
  least: Usage | null
}

const OUTSIDE_TARGET = -1
const NO_CHILDREN: readonly Usage[] = []
const NOTHING_OMITTED: Omitted = { children: 0, nodes: 0, dataBytes: 0 }
/** The number of extra entries that may accumulate before the list is trimmed. */
const TRIM_SLACK = 1000
export const MANY_PREFIXES = 10_000

export interface UsageStream {
  /** Returns false if the znodes are not in the order that servers write. The stream is then unusable. */
  add(batch: NodeBatch): boolean
  /** Undefined if the znode was not found. */
  result(): DiskUsage | undefined
}

export function usageStream({ path: targetPath, depth, top }: DiskUsageOptions): UsageStream {
  const maxListed = top ?? Number.POSITIVE_INFINITY
  const target = Buffer.from(targetPath === '/' ? '' : targetPath)
  const largest = topEntries<{ path: string; dataBytes: number }>(top ?? TOP)
  const widest = topEntries<WideParent>(top ?? TOP)
  let activeKernel: UsageCounter | undefined
  /** See USAGE. Levels are relative to the target. */
  let counters: Float64Array = new Float64Array()
  /** The paths of the open ancestors that are among the znodes with the most children so far. */
  const widePaths: string[] = []
  /** The paths of the open prefixes by level. Most are omitted, so they are decoded only when complete. */
  const paths: Buffer[] = []
  const listings: (Listing | null)[] = []
  /** The depth of the target while its subtree is being read. */
  let targetDepth = OUTSIDE_TARGET
  let usage: Usage | undefined
  let listedCount = 0

  /** Closes all prefixes at this level and deeper. */
  const closeTo = (to: number): void => {
    for (let level = counters[USAGE.level]!; level >= to; level--) {
      const slot = slotOf(level)
      if (counters[slot + USAGE_LEVEL.wide] === 1) closeWide(level, slot)
      if (level <= depth) closePrefix(level, slot)
    }
    counters[USAGE.level] = Math.min(counters[USAGE.level]!, to - 1)
  }

  const closeWide = (level: number, slot: number): void => {
    const children = counters[slot + USAGE_LEVEL.children]!
    if (children <= widest.minimum()) return
    // A serialized child list has a 4-byte count, and a 4-byte length before each name.
    const nameBytes =
      counters[slot + USAGE_LEVEL.childPathBytes]! - children * (counters[slot + USAGE_LEVEL.pathBytes]! + 1)
    widest.put(children, { path: widePaths[level]!, children, listBytes: INT_BYTES + INT_BYTES * children + nameBytes })
  }

  const listingAt = (level: number): Listing => {
    listings[level] ??= { listed: [], omitted: { ...NOTHING_OMITTED }, least: null }
    return listings[level]
  }

  const closePrefix = (level: number, slot: number): void => {
    const subtreeSize = {
      nodes: counters[USAGE.nodes]! - counters[slot + USAGE_LEVEL.nodesBefore]!,
      dataBytes: counters[USAGE.dataBytes]! - counters[slot + USAGE_LEVEL.bytesBefore]!,
    }
    const parentListing = level === 0 ? null : listingAt(level - 1)
    // The parent's list is full, and this subtree is no larger than its smallest entry.
    if (parentListing !== null && parentListing.least !== null && largestFirst(subtreeSize, parentListing.least) >= 0) {
      addOmitted(parentListing, subtreeSize)
      return
    }
    const childListing = listings[level] ?? null
    if (childListing !== null) trim(childListing, maxListed)
    const prefixPath = pathText(paths[level]!, 0, counters[slot + USAGE_LEVEL.pathBytes]!)
    // Every znode may be listed, so empty parts are shared, and a list is copied to drop its spare capacity.
    const prefixUsage = {
      path: prefixPath,
      nodes: subtreeSize.nodes,
      dataBytes: subtreeSize.dataBytes,
      children: childListing?.listed.slice() ?? NO_CHILDREN,
      omitted: childListing?.omitted.children ? childListing.omitted : NOTHING_OMITTED,
    }
    if (parentListing === null) usage = prefixUsage
    else addListed(parentListing, prefixUsage)
  }

  const addListed = (listing: Listing, child: Usage): void => {
    listing.listed.push(child)
    if (listing.listed.length > maxListed + TRIM_SLACK) trim(listing, maxListed)
    if (top === undefined && ++listedCount === MANY_PREFIXES) limitHeapGrowth()
  }

  const openPrefix = (level: number, pathBytes: Uint8Array): void => {
    listings[level] = null
    const oldBuffer = paths[level]
    // The buffer of a level is reused, and grows with room to spare.
    const pathBuffer =
      oldBuffer === undefined || oldBuffer.length < pathBytes.length ? Buffer.alloc(2 * pathBytes.length) : oldBuffer
    pathBuffer.set(pathBytes)
    paths[level] = pathBuffer
  }

  /** Counts a znode of this level as a child. Its path has `length` bytes from `start`. */
  const addToParent = (level: number, bytes: Uint8Array, start: number, length: number): void => {
    const parentSlot = slotOf(level - 1)
    const children = ++counters[parentSlot + USAGE_LEVEL.children]!
    counters[parentSlot + USAGE_LEVEL.childPathBytes]! += length
    if (children > widest.minimum() && counters[parentSlot + USAGE_LEVEL.wide] === 0) {
      widePaths[level - 1] = pathText(bytes, start, start + counters[parentSlot + USAGE_LEVEL.pathBytes]!)
      counters[parentSlot + USAGE_LEVEL.wide] = 1
    }
  }

  /** Starts the counters of a znode whose path is at [start, dataAt) and whose value has `size` bytes. */
  const openNode = (level: number, bytes: Uint8Array, start: number, dataAt: number, size: number): void => {
    const length = dataAt - start
    if (level > 0) addToParent(level, bytes, start, length)
    const slot = slotOf(level)
    counters[slot + USAGE_LEVEL.nodesBefore] = counters[USAGE.nodes]!++
    counters[slot + USAGE_LEVEL.bytesBefore] = counters[USAGE.dataBytes]!
    counters[USAGE.dataBytes]! += size
    counters[slot + USAGE_LEVEL.pathBytes] = length
    counters[slot + USAGE_LEVEL.children] = 0
    counters[slot + USAGE_LEVEL.childPathBytes] = 0
    counters[slot + USAGE_LEVEL.nodes]!++
    counters[slot + USAGE_LEVEL.dataBytes]! += size
    counters[slot + USAGE_LEVEL.wide] = 0
    counters[USAGE.level] = level
    if (level <= depth) openPrefix(level, bytes.subarray(start, dataAt))
    if (size > largest.minimum()) largest.put(size, { path: pathText(bytes, start, dataAt), dataBytes: size })
  }

  /** Returns false if the znode is out of order. */
  const addRow = ({ bytes, table }: NodeBatch, row: number): boolean => {
    const at = row * ROW_WORDS
    const start = table[at + ROW.at]! + INT_BYTES
    const dataAt = table[at + ROW.dataAt]!
    const flags = table[at + ROW.flags]!
    if (flags & NODE_FLAG.parentNotOpen) return false
    const length = dataAt - start
    const nodeDepth = flags >>> DEPTH_SHIFT
    if (targetDepth === OUTSIDE_TARGET) {
      // Skip the znodes before the target, and all those after its subtree.
      if (usage !== undefined || length !== target.length || target.compare(bytes, start, dataAt) !== 0) return true
      targetDepth = nodeDepth
    } else if (nodeDepth <= targetDepth) {
      closeTo(0)
      targetDepth = OUTSIDE_TARGET
      return true
    }
    const level = nodeDepth - targetDepth
    closeTo(level)
    // The znode has no open parent, or is too deep for the counters.
    if (level > counters[USAGE.level]! + 1 || level === USAGE_LEVELS) return false
    openNode(level, bytes, start, dataAt, table[at + ROW.aclAt]! - dataAt - INT_BYTES)
    return true
  }

  return {
    add(batch) {
      const { count, usage: kernel } = batch
      counters = kernel.numbers()
      if (activeKernel === undefined) {
        counters.fill(0)
        counters[USAGE.level] = -1
      }
      activeKernel = kernel
      for (let row = 0; row < count; row++) {
        if (targetDepth !== OUTSIDE_TARGET) {
          // The kernel counts rows until it reaches one that `addRow` must handle.
          const limits = { base: targetDepth, depth, maxChildren: widest.minimum(), maxBytes: largest.minimum() }
          row = kernel.count(row, count, limits)
          if (row === count) break
        }
        if (!addRow(batch, row)) return false
      }
      return true
    },
    result() {
      if (activeKernel === undefined) return undefined
      counters = activeKernel.numbers()
      closeTo(0)
      if (usage === undefined) return undefined
      return { ...usage, levels: totalsByLevel(counters), largest: largest.all(), widest: widest.all() }
    },
  }
}

function totalsByLevel(counters: Float64Array): DiskUsage['levels'] {
  const levels: DiskUsage['levels'][number][] = []
  for (let depth = 0; depth < USAGE_LEVELS; depth++) {
    const slot = slotOf(depth)
    const nodes = counters[slot + USAGE_LEVEL.nodes]!
    if (nodes === 0) break
    levels.push({ depth, nodes, dataBytes: counters[slot + USAGE_LEVEL.dataBytes]! })
  }
  return levels
}

/** The index at which the counters of a level start. USAGE_LEVEL has the offsets from there. */
function slotOf(level: number): number {
  return USAGE_HEAD + level * USAGE_LEVEL_NUMBERS
}

function pathText(bytes: Uint8Array, from: number, to: number): string {
  return from === to ? '/' : textOf(bytes, from, to)
}

type SubtreeSize = Pick<Usage, 'nodes' | 'dataBytes'>

function largestFirst(a: SubtreeSize, b: SubtreeSize): number {
  return b.dataBytes - a.dataBytes || b.nodes - a.nodes
}

/** Moves all but the `maxListed` largest entries to `omitted`. Earlier entries win ties. */
function trim(listing: Listing, maxListed: number): void {
  listing.listed.sort(largestFirst)
  if (listing.listed.length < maxListed) return
  for (const usage of listing.listed.splice(maxListed)) addOmitted(listing, usage)
  listing.least = listing.listed.at(-1) ?? null
}

function addOmitted({ omitted }: Listing, { nodes, dataBytes }: SubtreeSize): void {
  omitted.children++
  omitted.nodes += nodes
  omitted.dataBytes += dataBytes
}
