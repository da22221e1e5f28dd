/* The columns for a znode's path, value and ACL, which logs and snapshots share. */

import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import { INT_BYTES, juteReader } from '../../formats/jute/reader.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { readAcls } from '../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { jsonLine } from '../common/json.ts'
import { isRedacted, isRedactedBody } from '../common/redaction.ts'
import { aclJson, type TxnJsonOptions } from '../log/txn-json.ts'
import { BytesColumn, type Source } from './bytes-column.ts'
import { BooleanColumn, type Column, type GroupSize, Int32Column } from './columns.ts'
import { type FlatList, ListColumn } from './string-columns.ts'

/** Most rows share a few ACLs, so their strings are cached. The cache is cleared when it reaches this size. */
const MAX_CACHED_ACLS = 1024
const MAX_CACHED_ACL_BYTES = 2048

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
    const cached = cache.get(key)
    if (cached !== undefined && isSame(cached.serialized, view, from, to)) return cached.list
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
    sum = Math.imul(sum ^ (sum >>> 15) ^ view.getInt32(at, true), 0x1e3779b1)
  }
  return sum >> 2
}

function isSame(cachedAcl: DataView, view: DataView, from: number, to: number): boolean {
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
    const low = view.getInt32(at + INT_BYTES)
    const key = view.getInt32(at) === low >> 31 ? low : view.getBigInt64(at)
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const acl = table.list(BigInt(key))
    if (acl === undefined) return undefined
    const list = flatAcl(acl)
    if (cache.size === MAX_CACHED_ACLS) cache.clear()
    cache.set(key, list)
    return list
  }
}

export interface ValueOptions extends TxnJsonOptions {
  /** Adds the column `decoded`. */
  readonly decoded: boolean
}

export interface ValueColumns {
  readonly columns: Readonly<Record<string, Column | undefined>>
  set(row: number, path: Uint8Array | null, data: Uint8Array | null, decode?: PayloadDecoder): void
  /** Like `set`, for `path:ustring data:buffer` at `at`. The path must not be null, and both must be complete. */
  copy(row: number, source: Source & { readonly decode?: PayloadDecoder }, at: number): void
  /** For a body that cannot be decoded, which contains both path and value. */
  setBody(row: number, body: Uint8Array): void
}

export function valueColumns(size: GroupSize, options: ValueOptions): ValueColumns {
  const columns = {
    data: new BytesColumn(size, 'binary'),
    decoded: options.decoded ? new BytesColumn(size, 'text') : undefined,
    dataBytes: new Int32Column(),
    redacted: new BooleanColumn(),
  }
  const redacts = options.data && !options.showSecrets
  const setData = (row: number, data: Uint8Array | null, redacted: boolean): void => {
    columns.redacted.set(row, redacted)
    if (data === null) return
    columns.dataBytes.set(row, data.length)
    if (options.data && !redacted) columns.data.set(row, data)
  }
  const set: ValueColumns['set'] = (row, path, data, decode) => {
    const redacted = redacts && isRedacted(path, data, options)
    setData(row, data, redacted)
    if (decode === undefined || !options.data) return
    const decoded = redacted ? publicFields(data) : decode(path, data)
    if (decoded !== null) columns.decoded?.set(row, Buffer.from(jsonLine(decoded).trimEnd()))
  }
  return {
    columns,
    set,
    setBody(row, body) {
      setData(row, body, redacts && isRedactedBody(body, options))
    },
    copy(row, source, at) {
      const { bytes, view, decode } = source
      const pathEnd = at + INT_BYTES + view.getInt32(at)
      const length = view.getInt32(pathEnd)
      if (decode !== undefined || (redacts && isSecretPath(bytes, at + INT_BYTES, pathEnd))) {
        const data = length < 0 ? null : bytes.subarray(pathEnd + INT_BYTES, pathEnd + INT_BYTES + length)
        return set(row, bytes.subarray(at + INT_BYTES, pathEnd), data, decode)
      }
      columns.redacted.set(row, false)
      if (length < 0) return
      columns.dataBytes.set(row, length)
      if (options.data) columns.data.copy(row, source, pathEnd + INT_BYTES, length)
    },
  }
}
