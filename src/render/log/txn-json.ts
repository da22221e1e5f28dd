/*
 * Transactions as JSON (`zkops schema log dump`): one object per record, with the fields in a fixed order.
 */

import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { errorName, OP, opName, RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import { permsText } from '../../formats/txnlog/perms.ts'
import type { AclList, SubTxn, Text, TxnBody } from '../../formats/txnlog/types.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { dataValue } from '../../support/data-value.ts'
import { isRedacted, isRedactedBody, type Redaction, redactedJson } from '../common/redaction.ts'
import type { AclJson, DataJson, OmittedDataJson, TxnBodyJson, TxnJson } from './json-types.ts'

export interface TxnJsonOptions extends Redaction {
  /** If false, only the size of each value is output. */
  readonly data: boolean
}

/** Adds the payload decoder of the current batch. */
export interface BodyOptions extends TxnJsonOptions {
  readonly decode?: PayloadDecoder | undefined
}

export function txnJson(batch: DumpBatch, row: number, options: TxnJsonOptions): TxnJson {
  const { header, body, digest } = txnAt(batch, row)
  // The table has two words per record: its position, and the length of its payload.
  const recordAt = batch.table[2 * row]!
  const payloadBytes = batch.table[2 * row + 1]!
  return {
    file: batch.log.file,
    offset: recordAt + batch.base,
    bytes: payloadBytes + RECORD_OVERHEAD,
    zxid: hex64(header.zxid),
    time: timeText(header.timeMs),
    session: hex64(header.session),
    cxid: header.cxid,
    ...bodyJson(header.type, body, { ...options, decode: batch.decode }),
    ...(digest === null ? {} : { digest: { version: digest.version, value: hex64(digest.value) } }),
  }
}

const MAX_DATE_MS = 8_640_000_000_000_000n
const MIN_DATE_MS = -MAX_DATE_MS

/** Formatting a date is slow, and consecutive transactions are usually in the same second. */
let lastSecond = { seconds: Number.NaN, text: '' }

/** Formats a time as ISO 8601 with milliseconds. Null for 0 and for times outside the range of `Date`. */
export function timeText(timeMs: bigint): string | null {
  if (timeMs === 0n || timeMs > MAX_DATE_MS || timeMs < MIN_DATE_MS) return null
  const seconds = Math.floor(Number(timeMs) / 1000)
  if (seconds !== lastSecond.seconds) {
    lastSecond = { seconds, text: new Date(seconds * 1000).toISOString().slice(0, -'000Z'.length) }
  }
  return `${lastSecond.text}${String(Number(timeMs) - seconds * 1000).padStart(3, '0')}Z`
}

function bodyJson(type: number, body: TxnBody, options: BodyOptions): TxnBodyJson {
  // The decoder derived body.kind from the type, so the name fits every case below.
  const name = opName(type) as never
  switch (body.kind) {
    case 'create':
    case 'createContainer':
      return { type: name, ...newZnodeJson(body, options) }
    case 'createTTL':
      // A valid TTL is at most 2^40 ms. A larger value is corrupt, and is rounded to the nearest double.
      return { type: name, ...newZnodeJson(body, options), ttlMs: Number(body.ttlMs) }
    case 'delete':
      return { type: name, path: textOrNull(body.path) }
    case 'setData':
      return { type: name, path: textOrNull(body.path), ...dataJson(body, options), version: body.version }
    case 'setACL':
      return { type: name, path: textOrNull(body.path), acl: aclJson(body.acl), version: body.version }
    case 'check':
      return { type: name, path: textOrNull(body.path), version: body.version }
    case 'multi':
      return { type: name, ops: body.ops === null ? null : body.ops.map((op) => multiOpJson(op, options)) }
    case 'error':
      return { type: name, code: body.code, name: errorName(body.code) }
    case 'createSession':
      return { type: name, timeoutMs: body.timeoutMs }
    case 'closeSession':
      return { type: name, paths: body.paths === null ? null : body.paths.map(textOrNull) }
    case 'unknown':
      return { type: 'unknown', op: type, ...rawBodyJson('data', body.bytes, options) }
  }
}

/** Converts one operation of a multi. An error whose body could not be decoded has raw bytes instead of a code. */
function multiOpJson({ type, data, body }: SubTxn, options: BodyOptions): TxnBodyJson {
  if (type !== OP.error || body.kind === 'error') return bodyJson(type, body, options)
  return { type: 'error', code: null, name: null, ...rawBodyJson('body', data ?? new Uint8Array(), options) }
}

/** Outputs an undecoded body as base64 in the field `name`. An omitted or redacted body is replaced by its size. */
function rawBodyJson(name: string, bytes: Uint8Array, options: BodyOptions): OmittedDataJson {
  if (!options.data) return { dataBytes: bytes.length }
  return isRedactedBody(bytes, options) ? redactedJson(bytes) : { [name]: bytes.toBase64() }
}

interface Payload {
  readonly path: Text
  readonly data: Uint8Array | null
}

function newZnodeJson(body: TxnBody & { kind: 'create' | 'createContainer' | 'createTTL' }, options: BodyOptions) {
  const { path, acl, parentCversion } = body
  const ephemeral = body.kind === 'create' && body.ephemeral
  return { path: textOrNull(path), ...dataJson(body, options), acl: aclJson(acl), ephemeral, parentCversion }
}

/** Returns `data`, plus `decoded` if there is a decoder. Omitted or redacted data is replaced by its size. */
export function dataJson({ path, data }: Payload, options: BodyOptions): DataJson {
  const { data: showsData, decode } = options
  if (!showsData) return { dataBytes: data?.length ?? null }
  if (isRedacted(path, data, options)) {
    // If decoding is on, the fields of a redacted value that are not secret are still output.
    const decoded = decode === undefined ? null : publicFields(data)
    return decoded ? { ...redactedJson(data!), decoded } : redactedJson(data!)
  }
  if (decode === undefined) return { data: dataValue(data) }
  return { data: dataValue(data), decoded: decode(path, data) }
}

export { dataValue, permsText }

/** The JSON form of an ACL in all results. Null for a null list. */
export function aclJson(acls: AclList): AclJson {
  if (acls === null) return null
  return acls.map(({ perms, scheme, id }) => ({
    perms: permsText(perms),
    scheme: textOrNull(scheme),
    id: textOrNull(id),
  }))
}

function textOrNull(path: Text): string | null {
  return path === null ? null : textOf(path)
}
