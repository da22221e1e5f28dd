/*
 * node => path:ustring data:buffer acl:long stat                    DataTree.serializeNodeData; all releases
 *   stat => czxid:long mzxid:long ctime:long mtime:long version:int cversion:int aversion:int ephemeralOwner:long
 *           pzxid:long                                              StatPersisted
 *
 * The root's path is empty. cversion counts only child creations; clients see twice that, minus the child count.
 */

import { textOf } from '../../support/utf8-text.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import { ROW, ROW_WORDS } from './kernel/kernel.ts'

/**
 * The meaning of a stat's ephemeralOwner (EphemeralType):
 *
 *   0                    persistent
 *   0x8000000000000000   container (3.5.1+)
 *   0xff0000vvvvvvvvvv   TTL node, v milliseconds (3.5.4+, written with extendedTypesEnabled only)
 *   anything else        ephemeral: the session's id
 *
 * A session id of server 255 also starts with 0xff, but its next two bytes come from the clock and are zero for only
 * five hours every 35 years.
 */
export type NodeKind = 'persistent' | 'ephemeral' | 'container' | 'ttl'

export const NODE_KINDS = ['persistent', 'ephemeral', 'container', 'ttl'] as const

/** Signed, as stored. */
export const CONTAINER_OWNER = -(1n << 63n)
const TTL_MARK = 0xff0000n

/** `owner`: signed or unsigned. */
export function nodeKind(owner: bigint): NodeKind {
  if (owner === 0n) return 'persistent'
  const unsigned = BigInt.asUintN(64, owner)
  if (unsigned === 1n << 63n) return 'container'
  return unsigned >> 40n === TTL_MARK ? 'ttl' : 'ephemeral'
}

/** The time to live of a TTL node in milliseconds. */
export function ttlMs(owner: bigint): number {
  return Number(BigInt.asUintN(40, owner))
}

/** The offsets of the stat fields, relative to the ACL reference. */
export const STAT = {
  czxid: 8,
  mzxid: 16,
  ctime: 24,
  mtime: 32,
  version: 40,
  cversion: 44,
  aversion: 48,
  ephemeralOwner: 52,
  pzxid: 60,
} as const

/** ACL reference and stat. */
export const AFTER_DATA_BYTES = 68
export const STAT_BYTES = 60

/** The offsets of the stat fields in the order in which the tree digest hashes them (DigestCalculator). */
export const DIGEST_STAT = {
  czxid: 0,
  mzxid: 8,
  pzxid: 16,
  ctime: 24,
  mtime: 32,
  version: 40,
  cversion: 44,
  aversion: 48,
  ephemeralOwner: 52,
} as const

export const SLASH = 0x2f
/** The size of the string "/", which ends the znodes and follows each checksum. */
export const END_PATH_BYTES = 5

/** 64-bit values are signed, as stored; times in milliseconds since 1970. */
export interface NodeStat {
  readonly czxid: bigint
  readonly mzxid: bigint
  readonly ctimeMs: bigint
  readonly mtimeMs: bigint
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  readonly ephemeralOwner: bigint
  readonly pzxid: bigint
}

export interface SnapshotNode {
  /** Normally UTF-8. */
  readonly path: Uint8Array
  readonly data: Uint8Array | null
  readonly aclRef: bigint
  readonly stat: NodeStat
}

/** Znodes in a kernel's memory. */
export interface NodeRows {
  readonly bytes: Uint8Array
  readonly view: DataView
  readonly table: Uint32Array
}

/** The index in the kernel's memory at which znode `row` starts. */
export function nodeIndex({ table }: NodeRows, row: number): number {
  return table[row * ROW_WORDS + ROW.at]!
}

/** Returns the path of node `row` without copying it. */
export function pathAt({ bytes, table }: NodeRows, row: number): Uint8Array {
  return bytes.subarray(table[row * ROW_WORDS + ROW.at]! + INT_BYTES, table[row * ROW_WORDS + ROW.dataAt]!)
}

/** Decodes node `row` of a batch. The path and data are views, not copies. */
export function nodeAt(rows: NodeRows, row: number): SnapshotNode {
  const { bytes, view, table } = rows
  const dataAt = table[row * ROW_WORDS + ROW.dataAt]!
  const aclAt = table[row * ROW_WORDS + ROW.aclAt]!
  return {
    path: pathAt(rows, row),
    data: view.getInt32(dataAt) === -1 ? null : bytes.subarray(dataAt + INT_BYTES, aclAt),
    aclRef: view.getBigInt64(aclAt),
    stat: {
      czxid: view.getBigInt64(aclAt + STAT.czxid),
      mzxid: view.getBigInt64(aclAt + STAT.mzxid),
      ctimeMs: view.getBigInt64(aclAt + STAT.ctime),
      mtimeMs: view.getBigInt64(aclAt + STAT.mtime),
      version: view.getInt32(aclAt + STAT.version),
      cversion: view.getInt32(aclAt + STAT.cversion),
      aversion: view.getInt32(aclAt + STAT.aversion),
      ephemeralOwner: view.getBigInt64(aclAt + STAT.ephemeralOwner),
      pzxid: view.getBigInt64(aclAt + STAT.pzxid),
    },
  }
}

/** Decodes the znode at the start of `bytes`. Returns undefined if it is incomplete or invalid. */
export function nodeIn(bytes: Uint8Array): SnapshotNode | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  // A znode has at least the length fields of its path and its data.
  if (bytes.length < 2 * INT_BYTES) return undefined
  const dataAt = INT_BYTES + view.getUint32(0)
  if (dataAt + INT_BYTES > bytes.length) return undefined
  const aclAt = dataAt + INT_BYTES + Math.max(0, view.getInt32(dataAt))
  if (aclAt + AFTER_DATA_BYTES > bytes.length) return undefined
  return nodeAt({ bytes, view, table: Uint32Array.of(0, dataAt, aclAt) }, 0)
}

/** The digest hashes pzxid directly after the other zxids. */
export function statInDigestOrder(aclAndStat: Uint8Array): Uint8Array {
  return Buffer.concat([
    aclAndStat.subarray(STAT.czxid, STAT.ctime),
    aclAndStat.subarray(STAT.pzxid),
    aclAndStat.subarray(STAT.ctime, STAT.pzxid),
  ])
}

/** A snapshot stores the root's path as empty. */
export function pathText(path: Uint8Array): string {
  return path.length === 0 ? '/' : textOf(path)
}
