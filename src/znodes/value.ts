import { isUtf8 } from 'node:buffer'
import { type Decompressed, decodePayload, decompressPayload } from '../formats/payload/decode.ts'
import { indentJson, parseJson } from '../formats/payload/json.ts'
import { publicFields, secretIn } from '../formats/payload/secrets.ts'
import type { Decoded } from '../formats/payload/types.ts'
import { ZkopsError } from '../support/errors.ts'
import { requireFound, type TreeSource } from './source.ts'

export interface ValueAt {
  readonly path: string
  /** Null for null data. */
  readonly bytes: Uint8Array | null
  /** The decoded value; undefined unless decoding was requested. */
  readonly decoded: Decoded | null | undefined
  /** The kind of secret that the value contains, if it is a known one. */
  readonly secret: string | undefined
  /** The bytes must not be printed, and `decoded` lacks the credential. */
  readonly redacted?: true
}

/** The value of a znode. Throws the errors of `requireFound`, and `input.*` if its file cannot be read. */
export async function valueAt(source: TreeSource, path: string, decode: boolean): Promise<ValueAt> {
  const bytes = requireFound(source, path, await source.data(path))
  const serverPath = Buffer.from(source.serverPath(path))
  const decoded = decode ? decodePayload(serverPath, bytes) : undefined
  return { path, bytes, decoded, secret: secretIn(serverPath, bytes) }
}

/** A value as a person reads it. */
export interface ReadableValue {
  readonly compression: Decompressed['format'] | undefined
  /** The content, after decompression. */
  readonly bytes: Uint8Array
  /** The indented content, if that is a JSON object or array. */
  readonly json: string | undefined
}

export function readableValue(stored: Uint8Array): ReadableValue {
  const { format: compression, bytes = stored } = decompressPayload(stored) ?? {}
  const text = isUtf8(bytes) ? Buffer.from(bytes).toString() : ''
  const isJson = /^\s*[{[]/.test(text) && parseJson(text) !== null
  return { compression, bytes, json: isJson ? indentJson(text) : undefined }
}

/** Throws as `refuseSecret` does, unless the value was decoded and its fields can be shown without the credential. */
export function withoutSecret(value: ValueAt): ValueAt {
  const decoded = value.secret !== undefined && value.decoded ? publicFields(value.bytes) : null
  if (decoded !== null) return { ...value, decoded, redacted: true }
  refuseSecret(value)
  return value
}

/** Throws `refused.secret` instead of printing a placeholder, which the caller might store or pass on as the value. */
export function refuseSecret({ path, secret }: ValueAt): void {
  if (secret === undefined) return
  throw new ZkopsError('refused.secret', `the value of ${path} is redacted: it contains ${secret}`, {
    hint: 'Pass --show-secrets to print the value.',
  })
}

/** For a list of values, in which one secret must not hide the others. */
export function redactedIfSecret(value: ValueAt): ValueAt {
  return value.secret === undefined ? value : { ...value, decoded: undefined, redacted: true }
}
