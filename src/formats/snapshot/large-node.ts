/*
 * Validates large znodes by checking their stat before reading their value, so that a damaged length in a plain file
 * costs no memory (see SnapshotInput.peek). Positions are relative to the input's read position.
 */
import type { PeekedBytes, SnapshotInput } from './input.ts'
import { AFTER_DATA_BYTES } from './node.ts'
import { hasControls, type NodeBounds, nodeEnd, plausiblePath, plausibleStat } from './plausible.ts'

/** Values and paths up to this length are read without prior validation. */
export const UNCHECKED_BYTES = 1 << 20
/** The first part of a path that is checked. Most paths are shorter. */
const FIRST_PEEK_BYTES = 1 << 10

/** Whether a plausible znode, including the root, starts at the read position. */
export async function isPlausibleNode(input: SnapshotInput, bounds: NodeBounds): Promise<boolean> {
  const length = await pathLength(input, bounds.maxLength)
  return length !== undefined && (await plausibleEnd(input, 0, length, bounds)) !== undefined
}

/** The size that the znode's length fields declare, or undefined if they are invalid. */
export async function frameBytes(input: SnapshotInput, maxLength: number): Promise<number | undefined> {
  const length = await pathLength(input, maxLength)
  const data = length === undefined ? undefined : await input.peek(4 + length, 4)
  if (length === undefined || data === undefined) return undefined
  const end = nodeEnd(data.view, data.at - 4 - length, length, maxLength)
  return end === undefined ? undefined : end - data.at + 4 + length
}

/** Returns undefined if the length is unreadable or exceeds `maxLength`. */
export async function pathLength(input: SnapshotInput, maxLength: number): Promise<number | undefined> {
  const start = await input.peek(0, 4)
  const length = start?.view.getUint32(start.at)
  return length !== undefined && length <= maxLength ? length : undefined
}

/** The end of the znode that starts at `skip`, or undefined if it is implausible. */
export async function plausibleEnd(
  input: SnapshotInput,
  skip: number,
  pathLength: number,
  bounds: NodeBounds,
): Promise<number | undefined> {
  const node = await peekNode(input, skip, pathLength)
  if (node === undefined) return undefined
  const pathAt = node.at + 4
  if (pathLength > 0 && !plausiblePath(node.bytes, pathAt, pathAt + pathLength)) return undefined
  const end = nodeEnd(node.view, node.at, pathLength, bounds.maxLength)
  if (end === undefined) return undefined
  const bytes = skip + end - node.at
  const stat = await input.peek(bytes - AFTER_DATA_BYTES, AFTER_DATA_BYTES)
  return stat !== undefined && plausibleStat(stat.view, stat.at, bounds) ? bytes : undefined
}

/**
 * Peeks at the znode at `skip`, up to its data length. A long path is checked incrementally, so an invalid one returns
 * undefined before it is fully read.
 */
export async function peekNode(
  input: SnapshotInput,
  skip: number,
  pathLength: number,
): Promise<PeekedBytes | undefined> {
  for (let count = FIRST_PEEK_BYTES; count < pathLength; count *= 2) {
    const part = await input.peek(skip + 4, count)
    if (part === undefined || hasControls(part.bytes, part.at, part.at + count)) return undefined
  }
  return input.peek(skip, 8 + pathLength)
}
