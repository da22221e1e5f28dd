/*
 * The streaming equivalent of disk-usage.ts, for a snapshot without logs. Servers write znodes in depth-first order
 * (DataTree.serializeNode), so only the open ancestors need counters. Memory use is constant, apart from the listed
 * prefixes.
 */

import { INT_BYTES } from '../../../formats/jute/reader.ts'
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
import {
  type DiskUsage,
  type DiskUsageOptions,
  type Omitted,
  TOP,
  topEntries,
  type Usage,
  type WideParent,
} from '../../../znodes/disk-usage.ts'

/** The children of an open, listed prefix. Created with the first listed child. */
interface Listing {
  readonly listed: Usage[]
  readonly omitted: { -readonly [K in keyof Omitted]: Omitted[K] }
  /** The smallest entry once the list is full. A child that is not larger is omitted immediately. */
  least: Usage | null
}

const NONE: Omitted = { children: 0, nodes: 0, dataBytes: 0 }
/** The number of extra entries that may accumulate before the list is trimmed. */
const TRIM_SLACK = 1000

export interface UsageStream {
  /** Returns false if the znodes are not in the order that servers write. The stream is then unusable. */
  add(batch: NodeBatch): boolean
  /** Undefined if the znode was not found. */
  result(): DiskUsage | undefined
}

export function usageStream({ path, depth, top }: DiskUsageOptions): UsageStream {
  const maxListed = top ?? Number.POSITIVE_INFINITY
  const target = Buffer.from(path === '/' ? '' : path)
  const largest = topEntries<{ path: string; dataBytes: number }>(top ?? TOP)
  const widest = topEntries<WideParent>(top ?? TOP)
  let counter: UsageCounter | undefined
  /** See USAGE. Levels are relative to the target. */
  let counters: Float64Array = new Float64Array()
  /** The paths of the open ancestors that are among the znodes with the most children so far. */
  const wide: string[] = []
  /** The paths of the open prefixes by level. Most are omitted, so they are decoded only when complete. */
  const paths: Buffer[] = []
  const listings: (Listing | null)[] = []
  /** The depth of the target, or -1 outside its subtree. */
  let base = -1
  let usage: Usage | undefined

  /** Closes all prefixes at this level and deeper. */
  const closeTo = (to: number): void => {
    for (let level = counters[USAGE.level]!; level >= to; level--) {
      const open = levelAt(level)
      if (counters[open + USAGE_LEVEL.wide] === 1) closeWide(level, open)
      if (level <= depth) closePrefix(level, open)
    }
    counters[USAGE.level] = Math.min(counters[USAGE.level]!, to - 1)
  }

  const closeWide = (level: number, open: number): void => {
    const children = counters[open + USAGE_LEVEL.children]!
    if (children <= widest.minimum()) return
    // A serialized child list has a 4-byte count, and a 4-byte length before each name.
    const names =
      counters[open + USAGE_LEVEL.childPathBytes]! - children * (counters[open + USAGE_LEVEL.pathBytes]! + 1)
    widest.put(children, { path: wide[level]!, children, listBytes: INT_BYTES + INT_BYTES * children + names })
  }

  const listingAt = (level: number): Listing => {
    listings[level] ??= { listed: [], omitted: { ...NONE }, least: null }
    return listings[level]
  }

  const closePrefix = (level: number, open: number): void => {
    const subtreeSize = {
      nodes: counters[USAGE.nodes]! - counters[open + USAGE_LEVEL.nodesBefore]!,
      dataBytes: counters[USAGE.dataBytes]! - counters[open + USAGE_LEVEL.bytesBefore]!,
    }
    const parentListing = level === 0 ? null : listingAt(level - 1)
    if (parentListing !== null && parentListing.least !== null && bySize(subtreeSize, parentListing.least) >= 0) {
      addOmitted(parentListing, subtreeSize)
      return
    }
    const own = listings[level] ?? null
    if (own !== null) trim(own, maxListed)
    const path = pathText(paths[level]!, 0, counters[open + USAGE_LEVEL.pathBytes]!)
    const closed = { path, ...subtreeSize, children: own?.listed ?? [], omitted: own?.omitted ?? NONE }
    if (parentListing === null) {
      usage = closed
      return
    }
    parentListing.listed.push(closed)
    if (parentListing.listed.length > maxListed + TRIM_SLACK) trim(parentListing, maxListed)
  }

  const openPrefix = (level: number, path: Uint8Array): void => {
    listings[level] = null
    const existing = paths[level]
    const pathBuffer =
      existing === undefined || existing.length < path.length ? Buffer.alloc(2 * path.length) : existing
    pathBuffer.set(path)
    paths[level] = pathBuffer
  }

  /** Counts a znode of this level as a child. Its path has `length` bytes from `start`. */
  const addToParent = (level: number, bytes: Uint8Array, start: number, length: number): void => {
    const parent = levelAt(level - 1)
    const children = ++counters[parent + USAGE_LEVEL.children]!
    counters[parent + USAGE_LEVEL.childPathBytes]! += length
    if (children > widest.minimum() && counters[parent + USAGE_LEVEL.wide] === 0) {
      wide[level - 1] = pathText(bytes, start, start + counters[parent + USAGE_LEVEL.pathBytes]!)
      counters[parent + USAGE_LEVEL.wide] = 1
    }
  }

  /** Starts the counters of a znode whose path is at [start, dataAt) and whose value has `size` bytes. */
  const openNode = (level: number, bytes: Uint8Array, start: number, dataAt: number, size: number): void => {
    const length = dataAt - start
    if (level > 0) addToParent(level, bytes, start, length)
    const open = levelAt(level)
    counters[open + USAGE_LEVEL.nodesBefore] = counters[USAGE.nodes]!++
    counters[open + USAGE_LEVEL.bytesBefore] = counters[USAGE.dataBytes]!
    counters[USAGE.dataBytes]! += size
    counters[open + USAGE_LEVEL.pathBytes] = length
    counters[open + USAGE_LEVEL.children] = 0
    counters[open + USAGE_LEVEL.childPathBytes] = 0
    counters[open + USAGE_LEVEL.nodes]!++
    counters[open + USAGE_LEVEL.dataBytes]! += size
    counters[open + USAGE_LEVEL.wide] = 0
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
    if (base < 0) {
      if (usage !== undefined || length !== target.length || target.compare(bytes, start, dataAt) !== 0) return true
      base = nodeDepth
    } else if (nodeDepth <= base) {
      closeTo(0)
      base = -1
      return true
    }
    const level = nodeDepth - base
    closeTo(level)
    if (level > counters[USAGE.level]! + 1 || level === USAGE_LEVELS) return false
    openNode(level, bytes, start, dataAt, table[at + ROW.aclAt]! - dataAt - INT_BYTES)
    return true
  }

  return {
    add(batch) {
      const { count, usage: kernel } = batch
      counters = kernel.numbers()
      if (counter === undefined) {
        counters.fill(0)
        counters[USAGE.level] = -1
      }
      counter = kernel
      for (let row = 0; row < count; row++) {
        if (base >= 0) {
          const limits = { base, depth, maxChildren: widest.minimum(), maxBytes: largest.minimum() }
          row = kernel.count(row, count, limits)
          if (row === count) break
        }
        if (!addRow(batch, row)) return false
      }
      return true
    },
    result() {
      if (counter === undefined) return undefined
      counters = counter.numbers()
      closeTo(0)
      if (usage === undefined) return undefined
      const levels: DiskUsage['levels'][number][] = []
      for (let depth = 0; depth < USAGE_LEVELS; depth++) {
        const at = levelAt(depth)
        const nodes = counters[at + USAGE_LEVEL.nodes]!
        if (nodes === 0) break
        levels.push({ depth, nodes, dataBytes: counters[at + USAGE_LEVEL.dataBytes]! })
      }
      return { ...usage, levels, largest: largest.all(), widest: widest.all() }
    },
  }
}

function levelAt(level: number): number {
  return USAGE_HEAD + level * USAGE_LEVEL_NUMBERS
}

function pathText(bytes: Uint8Array, from: number, to: number): string {
  return from === to ? '/' : textOf(bytes.subarray(from, to))
}

type SubtreeSize = Pick<Usage, 'nodes' | 'dataBytes'>

function bySize(a: SubtreeSize, b: SubtreeSize): number {
  return b.dataBytes - a.dataBytes || b.nodes - a.nodes
}

/** Moves all but the `maxListed` largest entries to `omitted`. Earlier entries win ties. */
function trim(listing: Listing, maxListed: number): void {
  listing.listed.sort(bySize)
  if (listing.listed.length < maxListed) return
  for (const usage of listing.listed.splice(maxListed)) addOmitted(listing, usage)
  listing.least = listing.listed.at(-1) ?? null
}

function addOmitted({ omitted }: Listing, { nodes, dataBytes }: SubtreeSize): void {
  omitted.children++
  omitted.nodes += nodes
  omitted.dataBytes += dataBytes
}
