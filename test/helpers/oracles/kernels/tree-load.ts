/*
 * Finds and validates the znodes of a snapshot for the plain tree. A stop is the reason why loading cannot continue:
 * the end of the znodes, the end of the buffered bytes, or damage.
 */

import { INT_BYTES } from '../../../../src/formats/jute/sizes.ts'
import { AFTER_DATA_BYTES } from '../../../../src/formats/snapshot/node.ts'
import { LOAD, type TreeKernel } from '../../../../src/tree/kernel/tree-kernel.ts'
import type { PlainNodes } from './tree-nodes.ts'

type LoadStop = ReturnType<TreeKernel['loadNodes']>

/** A complete znode in the read buffer. `valueLength` is -1 for null. */
export interface FramedNode {
  readonly path: string
  readonly valueAt: number
  readonly valueLength: number
  readonly aclAt: number
}

/** Locates the fields of the znode in [at, to). `limit` is the maximum length of a path or value. */
export function frameNode(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  to: number,
  limit: number,
): FramedNode | LoadStop {
  if (to - at < INT_BYTES) return { stop: LOAD.needMore, at }
  const pathLength = view.getUint32(at)
  if (pathLength > limit) return { stop: LOAD.badLength, at }
  const pathEnd = at + INT_BYTES + pathLength
  if (pathEnd > to) return { stop: LOAD.needMore, at }
  const path = latin1(bytes.subarray(at + INT_BYTES, pathEnd))
  // The root is stored with an empty path, and "/" marks the end of the znodes.
  if (path === '/') return { stop: LOAD.end, at: pathEnd }

  const valueAt = pathEnd + INT_BYTES
  if (valueAt > to) return { stop: LOAD.needMore, at }
  const valueLength = view.getInt32(pathEnd)
  // The length -1 means null. Any other negative length exceeds the limit when it is read as unsigned.
  if (valueLength !== -1 && valueLength >>> 0 > limit) return { stop: LOAD.badLength, at: pathEnd }
  const aclAt = valueAt + Math.max(0, valueLength)
  if (aclAt + AFTER_DATA_BYTES > to) return { stop: LOAD.needMore, at }
  return { path, valueAt, valueLength, aclAt }
}

/** Returns undefined if a znode with this path can be added to the tree. */
export function pathStop(nodes: PlainNodes, path: string): number | undefined {
  if (path === '') return nodes.get('') === undefined ? undefined : LOAD.badPath
  const slash = path.lastIndexOf('/')
  if (slash < 0) return LOAD.badPath
  return nodes.get(path.slice(0, slash)) === undefined ? LOAD.noParent : undefined
}

export const latin1 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
