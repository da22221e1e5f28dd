/*
 * Recognizes the root znode in a damaged snapshot. The root has an empty path and czxid 0. It is the first znode, so it
 * shows where the ACL table ends. Offsets refer to the file, and the input does not advance.
 */

import { INT_BYTES } from '../../jute/sizes.ts'
import type { PeekedBytes, SnapshotInput } from '../input.ts'
import { AFTER_DATA_BYTES, SLASH, STAT } from '../node.ts'
import { MAX_EPOCH, nodeEnd, peekNode, plausiblePath, plausibleStat } from '../plausible.ts'
import { MAX_FRONT_BYTES, peekAt } from './offsets.ts'

/** Limits the value of a candidate root and the next path, so that a false match cannot exhaust memory. */
const MAX_ROOT_BYTES = 4 << 20
/** The chunk size of the search for the root. */
const SEARCH_BYTES = 1 << 20
/** The root's value follows the lengths of its path and its data. */
const ROOT_DATA_AT = 2 * INT_BYTES
/** The lower half of an empty root's ACL reference, which is never zero. */
const ROOT_ACL_LOW_AT = ROOT_DATA_AT + INT_BYTES
/** The size of an empty root: path length, data length, ACL reference and stat. */
const MIN_ROOT_BYTES = ROOT_DATA_AT + AFTER_DATA_BYTES
/** The ACL table is not known yet. A stat has no length field, so `maxLength` does not affect its check. */
const ROOT_BOUNDS = { maxLength: MAX_ROOT_BYTES, maxEpoch: MAX_EPOCH, lastAcl: 0 }

/** Finds the first root at or after `start`. */
export async function findRoot(input: SnapshotInput, start: number): Promise<number | undefined> {
  for (let from = start; from < MAX_FRONT_BYTES; from += SEARCH_BYTES) {
    const piece = await input.peekUpTo(from - input.offset, SEARCH_BYTES + MIN_ROOT_BYTES)
    for (const at of rootCandidates(piece)) {
      const offset = from + at - piece.at
      if (await isRoot(input, offset, MAX_ROOT_BYTES)) return offset
    }
    if (piece.count < SEARCH_BYTES + MIN_ROOT_BYTES) return undefined
  }
  return undefined
}

/** Lists the positions in a chunk that pass a quick check for a root. */
function rootCandidates({ view, at: from, count }: PeekedBytes): readonly number[] {
  const candidates: number[] = []
  const last = from + Math.min(SEARCH_BYTES - 1, count - MIN_ROOT_BYTES)
  for (let at = from; at <= last; at++) {
    if (view.getUint8(at + 3) !== 0) {
      // The four zeros of an empty path can start only after this byte.
      at += 3
      continue
    }
    if (view.getUint32(at) !== 0) continue
    const isZeroFilled = view.getUint32(at + INT_BYTES) === 0 && view.getUint32(at + ROOT_ACL_LOW_AT) === 0
    if (isZeroFilled) continue
    const end = nodeEnd(view, at, 0, MAX_ROOT_BYTES)
    if (end === undefined) continue
    const stat = end - AFTER_DATA_BYTES
    // A candidate that extends beyond the chunk is left to the full check.
    const isCutOff = end > from + count
    if (isCutOff || (isRootStat(view, stat) && !hasUnwrittenValue(view, at, stat))) candidates.push(at)
  }
  return candidates
}

/** Whether a root starts here, followed directly by a znode or the end marker. */
export async function isRoot(input: SnapshotInput, offset: number, maxLength: number): Promise<boolean> {
  const root = await peekAt(input, offset, ROOT_DATA_AT)
  if (root === undefined || root.view.getUint32(root.at) !== 0) return false
  const end = nodeEnd(root.view, root.at, 0, maxLength)
  if (end === undefined) return false
  const rootEnd = offset + end - root.at
  const stat = await peekAt(input, rootEnd - AFTER_DATA_BYTES, AFTER_DATA_BYTES)
  if (stat === undefined || !isRootStat(stat.view, stat.at)) return false
  return startsChildOrEnd(input, rootEnd, maxLength)
}

/** The root is followed by the end marker, which is the path "/", or by one of its children, such as "/app". */
async function startsChildOrEnd(input: SnapshotInput, rootEnd: number, maxLength: number): Promise<boolean> {
  const next = await peekAt(input, rootEnd, INT_BYTES)
  const length = next?.view.getInt32(next.at)
  if (length === undefined || length < 1 || length > maxLength) return false
  if (length === 1) {
    const endMarker = await peekAt(input, rootEnd + INT_BYTES, 1)
    return endMarker?.bytes[endMarker.at] === SLASH
  }
  const path = await pathAt(input, rootEnd, length)
  return path !== undefined && path.lastIndexOf(SLASH) === 0
}

/** The path of the znode at `offset`, or undefined if it is implausible. */
export async function pathAt(input: SnapshotInput, offset: number, length: number): Promise<Uint8Array | undefined> {
  const node = await peekNode(input, offset - input.offset, length)
  const path = node?.bytes.subarray(node.at + INT_BYTES, node.at + INT_BYTES + length)
  return path !== undefined && plausiblePath(path, 0, length) ? path : undefined
}

/** The root is created without a transaction, so its czxid is 0. */
function isRootStat(view: DataView, at: number): boolean {
  return view.getBigInt64(at + STAT.czxid) === 0n && plausibleStat(view, at, ROOT_BOUNDS)
}

/**
 * The root has a value only if it was modified. A value with mzxid 0 is a false match: a number in the ACLs was read as
 * a length that ends at the root's stat.
 */
function hasUnwrittenValue(view: DataView, rootAt: number, statAt: number): boolean {
  return statAt > rootAt + ROOT_DATA_AT && view.getBigInt64(statAt + STAT.mzxid) === 0n
}
