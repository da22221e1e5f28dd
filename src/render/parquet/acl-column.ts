/* The column for a znode's ACL, and cached conversions from the forms in logs and snapshots. */

import { juteReader } from '../../formats/jute/reader.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { readAcls } from '../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { aclJson } from '../log/txn-json.ts'
import type { Source } from './bytes-column.ts'
import type { GroupSize } from './columns.ts'
import { type FlatList, ListColumn } from './string-columns.ts'

/** Most rows share a few ACLs, so their strings are cached. The cache is cleared when it reaches this size. */
const MAX_CACHED_ACLS = 1024
const MAX_CACHED_ACL_BYTES = 2048
const HASH_MULTIPLIER = 0x1e3779b1

export function aclColumn(size: GroupSize): ListColumn {
  return new ListColumn(size, ['perms', 'scheme', 'id'])
}

/** Permissions with an unknown bit are a number, as in JSON. */
export function flatAcl(acl: AclList): FlatList | null {
  return aclJson(acl)?.flatMap(({ perms, scheme, id }) => [String(perms), scheme, id]) ?? null
}

/** Returns a function that converts the complete, serialized ACL in [from, to). */
export function serializedAcls(): (source: Source, from: number, to: number) => FlatList | null {
  const cache = new Map<number, { readonly serialized: DataView; readonly list: FlatList | null }>()
  return ({ bytes, view }, from, to) => {
    const key = hash(view, from, to)
    const entry = cache.get(key)
    if (entry !== undefined && hasSameBytes(entry.serialized, view, from, to)) return entry.list
    const list = flatAcl(readAcls(juteReader(bytes, from, to)))
    if (cache.size === MAX_CACHED_ACLS) cache.clear()
    if (to - from <= MAX_CACHED_ACL_BYTES) {
      cache.set(key, { serialized: new DataView(new Uint8Array(bytes.subarray(from, to)).buffer), list })
    }
    return list
  }
}

/** Hashes 32-bit words. An ACL has at least 4 bytes, and its last word may overlap the previous one. */
function hash(view: DataView, from: number, to: number): number {
  let sum = view.getInt32(to - INT_BYTES, true)
  for (let at = from; at + INT_BYTES < to; at += INT_BYTES) {
    // An xorshift-multiply step. A collision only costs a cache miss, because the bytes are compared too.
    sum = Math.imul(sum ^ (sum >>> 15) ^ view.getInt32(at, true), HASH_MULTIPLIER)
  }
  // 30 bits fit in a small integer of V8, so the key needs no allocation.
  return sum >> 2
}

function hasSameBytes(cachedAcl: DataView, view: DataView, from: number, to: number): boolean {
  const length = to - from
  if (cachedAcl.byteLength !== length) return false
  for (let i = 0; i + INT_BYTES < length; i += INT_BYTES) {
    if (cachedAcl.getInt32(i, true) !== view.getInt32(from + i, true)) return false
  }
  return cachedAcl.getInt32(length - INT_BYTES, true) === view.getInt32(to - INT_BYTES, true)
}

/** Returns a function that converts the ACL of the reference at `at`; undefined if the table does not define it. */
export function referencedAcls(table: AclTable): (view: DataView, at: number) => FlatList | null | undefined {
  const cache = new Map<number | bigint, FlatList | null>()
  return (view, at) => {
    const lowWord = view.getInt32(at + INT_BYTES)
    // If the high word only extends the sign of the low one, the key needs no bigint.
    const fitsInt32 = view.getInt32(at) === lowWord >> 31
    const key = fitsInt32 ? lowWord : view.getBigInt64(at)
    const cachedList = cache.get(key)
    if (cachedList !== undefined) return cachedList
    const acl = table.list(BigInt(key))
    if (acl === undefined) return undefined
    const list = flatAcl(acl)
    if (cache.size === MAX_CACHED_ACLS) cache.clear()
    cache.set(key, list)
    return list
  }
}
