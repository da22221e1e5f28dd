/*
 * Plausibility checks for znodes. They reject only what no release ever writes, so every intact znode passes:
 *
 *   path     leading "/", no trailing "/", no empty name, "." or "..", no control characters, UTF-8 (PathUtils)
 *   data     null, empty, or a length within the limit
 *   acl      -1, or a small number; the table itself may be damaged, and fuzzy snapshots refer to newer ACLs
 *   stat     zxids that are not negative and not far beyond the snapshot's; mzxid and pzxid not below czxid; times from 1970
 *            to the year 2248
 */

import { INT_BYTES } from '../jute/sizes.ts'
import type { PeekedBytes, SnapshotInput } from './input.ts'
import { AFTER_DATA_BYTES, SLASH, STAT } from './node.ts'

export interface NodeBounds {
  /** The longest string length that is considered valid. */
  readonly maxLength: number
  /** The highest epoch that a zxid may have. */
  readonly maxEpoch: number
  /** The highest reference in the ACL table. */
  readonly lastAcl: number
}

/** Strings up to this length can be valid regardless of the server's limit. */
export const MAX_STRING_BYTES = 64 << 20
export const MAX_EPOCH = 0x7fffffff
/** A higher count of sessions or ACLs is treated as damage. */
export const MAX_TABLE_ENTRIES = 1 << 22

const DOT = 0x2e
/** The allowance for ACLs that are created while a snapshot is written. */
const MAX_NEW_ACLS = 1 << 12
/** References up to this one are always plausible, because the ACL table may be damaged or lost. */
const MAX_ACLS = 1 << 24
/** The upper 32 bits of 2^43 ms, which is in the year 2248. */
const TIME_LIMIT_HIGH_WORD = 1 << 11

/**
 * Checks the path in [from, to). Bytes below 0x20 and 0x7f are control characters, and bytes from 0x80 belong to UTF-8
 * sequences. They are literals here because the bundler turns named constants into slower variables.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: A salvage checks every byte of every path, so all rules share one pass.
export function plausiblePath(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from < 2 || bytes[from] !== SLASH || bytes[to - 1] === SLASH) return false
  let nameAt = from + 1
  for (let at = from + 1; at <= to; at++) {
    const byte = at === to ? SLASH : bytes[at]!
    if (byte === SLASH) {
      if (at === nameAt || isDots(bytes, nameAt, at)) return false
      nameAt = at + 1
    } else if (byte < 0x20 || byte === 0x7f) {
      return false
    } else if (byte >= 0x80) {
      const continuations = continuationBytes(byte)
      if (continuations === 0 || at + continuations >= to) return false
      for (let i = 1; i <= continuations; i++) if ((bytes[at + i]! & 0xc0) !== 0x80) return false
      at += continuations
    }
  }
  return true
}

/** The number of bytes that follow this first byte of a UTF-8 character, or 0 if it cannot start one. */
function continuationBytes(lead: number): number {
  if (lead < 0xc2 || lead >= 0xf5) return 0
  if (lead < 0xe0) return 1
  return lead < 0xf0 ? 2 : 3
}

/** Whether the range contains control characters, which no valid path has. */
export function hasControls(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at]! < 0x20 || bytes[at] === 0x7f) return true
  return false
}

function isDots(bytes: Uint8Array, from: number, to: number): boolean {
  return to - from <= 2 && bytes[from] === DOT && bytes[to - 1] === DOT
}

/** `at` is the position of the ACL reference, which the stat follows. */
export function plausibleStat(view: DataView, at: number, { lastAcl, maxEpoch }: NodeBounds): boolean {
  // The 64-bit fields are read as 32-bit halves, which allocates no bigint. The upper half of a zxid is its epoch.
  const aclHigh = view.getUint32(at)
  const aclLow = view.getUint32(at + INT_BYTES)
  const isOpenAcl = aclHigh === 0xffffffff && aclLow === 0xffffffff
  const isTableAcl = aclHigh === 0 && aclLow !== 0 && aclLow <= Math.max(MAX_ACLS, lastAcl + MAX_NEW_ACLS)
  if (!isOpenAcl && !isTableAcl) return false
  if (
    view.getUint32(at + STAT.ctime) >= TIME_LIMIT_HIGH_WORD ||
    view.getUint32(at + STAT.mtime) >= TIME_LIMIT_HIGH_WORD
  ) {
    return false
  }
  if (view.getUint32(at + STAT.mzxid) > maxEpoch || view.getUint32(at + STAT.pzxid) > maxEpoch) return false
  return isZxidAtLeast(view, at + STAT.mzxid, at + STAT.czxid) && isZxidAtLeast(view, at + STAT.pzxid, at + STAT.czxid)
}

/** Compares two stored zxids by their halves, which allocates no bigint. */
function isZxidAtLeast(view: DataView, zxidAt: number, otherAt: number): boolean {
  const epoch = view.getUint32(zxidAt)
  const otherEpoch = view.getUint32(otherAt)
  if (epoch !== otherEpoch) return epoch > otherEpoch
  const counter = view.getUint32(zxidAt + INT_BYTES)
  const otherCounter = view.getUint32(otherAt + INT_BYTES)
  return counter >= otherCounter
}

/** The end of the znode that starts at `at`, or undefined if its data length is invalid. */
export function nodeEnd(view: DataView, at: number, pathBytes: number, maxLength: number): number | undefined {
  const length = view.getInt32(at + INT_BYTES + pathBytes)
  // A length of -1 is null data. A znode consists of two lengths, its path, its data, its ACL reference and its stat.
  if (length < -1 || length > maxLength) return undefined
  return at + 2 * INT_BYTES + pathBytes + Math.max(0, length) + AFTER_DATA_BYTES
}

/** Values and paths up to this length are read without prior validation. */
export const UNCHECKED_BYTES = 1 << 20
/** The first part of a path that is checked. Most paths are shorter. */
const FIRST_PEEK_BYTES = 1 << 10

/**
 * Whether a plausible znode, including the root, starts at the read position. The stat of a large one is checked before
 * its value is read, so that a damaged length in a plain file costs no memory (see SnapshotInput.peek).
 */
export async function isPlausibleNode(input: SnapshotInput, bounds: NodeBounds): Promise<boolean> {
  const length = await pathLength(input, bounds.maxLength)
  return length !== undefined && (await plausibleEnd(input, 0, length, bounds)) !== undefined
}

/** The size that the znode's length fields declare, or undefined if they are invalid. */
export async function frameBytes(input: SnapshotInput, maxLength: number): Promise<number | undefined> {
  const length = await pathLength(input, maxLength)
  if (length === undefined) return undefined
  const data = await input.peek(INT_BYTES + length, INT_BYTES)
  if (data === undefined) return undefined
  // The znode may start before the peeked bytes, but nodeEnd reads only its data length.
  const nodeAt = data.at - INT_BYTES - length
  const end = nodeEnd(data.view, nodeAt, length, maxLength)
  return end === undefined ? undefined : end - nodeAt
}

/** Returns undefined if the length is unreadable or exceeds `maxLength`. */
export async function pathLength(input: SnapshotInput, maxLength: number): Promise<number | undefined> {
  const start = await input.peek(0, INT_BYTES)
  const length = start?.view.getUint32(start.at)
  return length !== undefined && length <= maxLength ? length : undefined
}

/**
 * The end of the znode that starts `skip` bytes after the read position, also counted from the read position. Undefined
 * if the znode is implausible.
 */
export async function plausibleEnd(
  input: SnapshotInput,
  skip: number,
  pathBytes: number,
  bounds: NodeBounds,
): Promise<number | undefined> {
  const node = await peekNode(input, skip, pathBytes)
  if (node === undefined) return undefined
  const pathAt = node.at + INT_BYTES
  if (pathBytes > 0 && !plausiblePath(node.bytes, pathAt, pathAt + pathBytes)) return undefined
  const end = nodeEnd(node.view, node.at, pathBytes, bounds.maxLength)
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
  pathBytes: number,
): Promise<PeekedBytes | undefined> {
  for (let count = FIRST_PEEK_BYTES; count < pathBytes; count *= 2) {
    const part = await input.peek(skip + INT_BYTES, count)
    if (part === undefined || hasControls(part.bytes, part.at, part.at + count)) return undefined
  }
  return input.peek(skip, 2 * INT_BYTES + pathBytes)
}
