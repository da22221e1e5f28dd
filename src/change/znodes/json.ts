/* The JSON forms of values and ACLs in export and undo files. The decoders return undefined for invalid input. */
import { isUtf8 } from 'node:buffer'
import { permsText } from '../../formats/txnlog/perms.ts'
import { attempt } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { permsOf } from './acl.ts'
import type { Acl } from './model.ts'

/** Null stands for a znode whose value is null, which differs from an empty value. */
export type DataField = { readonly encoding: 'utf8' | 'base64'; readonly value: string } | null

/** Control characters and line separators are not stored as text: terminals interpret them, and editors alter them. */
const NOT_TEXT = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u2028\u2029]/
/** Half of a surrogate pair, which UTF-8 cannot encode. */
const LONE_SURROGATE = /\p{Surrogate}/u

export function encodeData(data: Uint8Array | null): DataField {
  if (data === null) return null
  const bytes = Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  const text = isUtf8(bytes) ? bytes.toString() : undefined
  if (text === undefined || NOT_TEXT.test(text)) return { encoding: 'base64', value: bytes.toString('base64') }
  return { encoding: 'utf8', value: text }
}

export function decodeData(field: unknown): Buffer | null | undefined {
  if (field === null) return null
  if (!isRecord(field) || typeof field.value !== 'string') return undefined
  const { encoding, value } = field
  if (encoding === 'utf8') return LONE_SURROGATE.test(value) ? undefined : Buffer.from(value)
  if (encoding !== 'base64') return undefined
  // Node skips invalid Base64 characters silently, so the value is valid only if it encodes to the same text again.
  const bytes = Buffer.from(value, 'base64')
  return bytes.toString('base64') === value ? bytes : undefined
}

export function encodeAcl(acl: readonly Acl[]): readonly unknown[] {
  return acl.map(({ perms, scheme, id }) => ({ perms: permsText(perms), scheme, id }))
}

export function decodeAcl(field: unknown): readonly Acl[] | undefined {
  if (!Array.isArray(field) || field.length === 0) return undefined
  const acl: Acl[] = []
  for (const entry of field) {
    if (!isRecord(entry) || typeof entry.scheme !== 'string' || typeof entry.id !== 'string') return undefined
    // Permissions are letters or a bit mask. The comparison with `perms | 0` accepts only a 32-bit integer.
    const perms = typeof entry.perms === 'string' ? permsOf(entry.perms) : entry.perms
    if (typeof perms !== 'number' || perms !== (perms | 0) || entry.scheme === '') return undefined
    acl.push({ perms, scheme: entry.scheme, id: entry.id })
  }
  return acl
}

/** The object on a line, or undefined. */
export function parseLine(line: Buffer): Readonly<Record<string, unknown>> | undefined {
  const value: unknown = attempt(() => (isUtf8(line) ? JSON.parse(line.toString()) : undefined))
  return isRecord(value) ? value : undefined
}
