/*
 * Reads the values of a Curator queue. Curator wraps the items of a znode in a frame, so one znode can have several
 * items. The frame also distinguishes its queues from others with the same znode names.
 */

import { decodeQueueItems } from '../formats/payload/curator-queue.ts'
import type { Context } from './application.ts'
import type { TreeNode } from './node.ts'
import { type Item, itemsIn, type QueueLayout } from './queue-layout.ts'
import type { Survey } from './survey.ts'
import { bytesOf, type Value } from './values.ts'

const SAMPLED_ITEMS = 5
/** A frame starts with this version number. */
const FRAME_START = Buffer.of(0, 1, 0, 1)

export function mayBeFramed({ sample }: QueueLayout): boolean {
  return sample.kind !== 'simple' && sample.kind !== 'kazoo'
}

export function hasFrame(value: Value): boolean {
  return value instanceof Uint8Array && FRAME_START.equals(value.subarray(0, FRAME_START.length))
}

/** Other applications use Curator's names too, so only the values identify it. Reads a few of them. */
export async function looksLikeCurator(directory: TreeNode, { values }: Survey): Promise<boolean> {
  const itemPaths = itemsIn(directory).map(({ node }) => node.path)
  const [parentValue, ...items] = await values.all([directory.path, ...itemPaths.take(SAMPLED_ITEMS)])
  return hasCreatorAddress(parentValue) || items.some(hasFrame)
}

/** Curator writes the client's IP address into the parent that it creates. */
function hasCreatorAddress(parentValue: Value | undefined): boolean {
  return /^\d+(\.\d+){3}$/.test(Buffer.from(bytesOf(parentValue) ?? []).toString())
}

interface Frames {
  /** Items per znode. A damaged znode counts as 0, because Curator drops it. An unreadable znode counts as 1. */
  readonly counts: readonly number[]
  /** The data of the first item that is not taken. Null if there is none, or if it is unreadable. */
  readonly head: Uint8Array | null
}

/** Undefined if the queue is not Curator's, so that each znode is one item. */
export async function readFrames(
  directory: TreeNode,
  znodes: readonly Item[],
  isTaken: (index: number) => boolean,
  { values, report }: Context,
): Promise<Frames | undefined> {
  const counts = znodes.map(() => 0)
  const damagedNodes: TreeNode[] = []
  let isCurator = false
  // The earliest available item so far. The initial index is past the end, so that any item replaces it.
  let head = { index: znodes.length, bytes: null as Uint8Array | null }
  const paths = znodes.map(({ node }) => directory.below(node.name))
  const itemsRead = values.each(paths, (value, index) => {
    if (value === 'missing') return
    isCurator ||= hasFrame(value)
    const items = decodeFrame(value)
    if (items === null) {
      damagedNodes.push(znodes[index]!.node)
      return
    }
    counts[index] = items.length
    if (items.length > 0 && index < head.index && !isTaken(index)) head = { index, bytes: items[0] ?? null }
  })
  const [parentValue] = await Promise.all([values.one(directory.path), itemsRead])
  if (!isCurator && !hasCreatorAddress(parentValue)) return undefined
  for (const node of damagedNodes) report.unparsable(node.path, "Curator's queue frame", node.dataBytes)
  return { counts, head: head.bytes }
}

/** Null for a damaged frame. An unreadable znode stands for one item without data. */
function decodeFrame(value: Exclude<Value, 'missing'>): readonly (Uint8Array | null)[] | null {
  if (value === 'unreadable') return [null]
  return value === null ? null : decodeQueueItems(value)
}
