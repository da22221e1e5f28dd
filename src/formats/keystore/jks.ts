/*
 * Java's legacy key store (sun.security.provider.JavaKeyStore). Only the private keys are encrypted.
 *
 *   store = magic 0xfeedfeed, version u4, count u4, entry*, sha1(password as UTF-16, "Mighty Aphrodite", all before)
 *   entry = tag u4, alias utf, date u8, (tag 1: length u4, key, count u4, certificate* | tag 2: certificate)
 *   certificate = type utf (version 2 only), length u4, DER
 */
import { createHash } from 'node:crypto'
import { attemptUnless } from '../../support/errors.ts'
import { FormatError } from '../errors.ts'
import { type JuteReader, juteReader } from '../jute/reader.ts'
import { INT_BYTES } from '../jute/sizes.ts'

export interface JksEntry {
  readonly kind: 'key' | 'trusted'
  /** DER-encoded. For a key, this is its chain, starting with the leaf certificate. */
  readonly certificates: readonly Uint8Array[]
  /** The encrypted private key. */
  readonly key?: Uint8Array
}

export interface JksStore {
  readonly entries: readonly JksEntry[]
  /** Whether the password is correct. */
  readonly opened: boolean
}

const MAGIC = 0xfeedfeed
const HEADER_BYTES = 12
const TAG = { key: 1, trusted: 2 } as const
const DATE_BYTES = 8
const HASH_BYTES = 20
const MAX_ENTRIES = 10_000

export function isJks(bytes: Uint8Array): boolean {
  return bytes.length >= HEADER_BYTES && uint32(juteReader(bytes)) === MAGIC
}

/** Returns undefined for a truncated or malformed store. */
export function readJks(bytes: Uint8Array, password: string): JksStore | undefined {
  if (!isJks(bytes)) return undefined
  return attemptUnless(FormatError, () => {
    const reader = juteReader(bytes, INT_BYTES)
    const version = uint32(reader)
    const entries = Array.from({ length: checkedCount(reader) }, () => readEntry(reader, version))
    if (reader.at !== bytes.length - HASH_BYTES) return undefined
    const hash = createHash('sha1').update(Buffer.from(password, 'utf16le').swap16()).update('Mighty Aphrodite')
    const digest = hash.update(bytes.subarray(0, reader.at)).digest()
    return { entries, opened: digest.equals(bytes.subarray(reader.at)) }
  })
}

function readEntry(reader: JuteReader, version: number): JksEntry {
  const tag = uint32(reader)
  readUtf(reader) // alias
  reader.bytes(DATE_BYTES)
  if (tag === TAG.trusted) return { kind: 'trusted', certificates: [readCertificate(reader, version)] }
  if (tag !== TAG.key) throw new FormatError('value', `unexpected tag ${tag}`, reader.at)
  const key = reader.bytes(uint32(reader))
  const certificates = Array.from({ length: checkedCount(reader) }, () => readCertificate(reader, version))
  return { kind: 'key', certificates, key }
}

function readCertificate(reader: JuteReader, version: number): Uint8Array {
  // Skip the certificate type.
  if (version === 2) readUtf(reader)
  return reader.bytes(uint32(reader))
}

function checkedCount(reader: JuteReader): number {
  const count = uint32(reader)
  if (count > MAX_ENTRIES) throw new FormatError('value', `too many entries: ${count}`, reader.at)
  return count
}

const uint32 = (reader: JuteReader): number => reader.int() >>> 0

function readUtf(reader: JuteReader): string {
  const length = Buffer.from(reader.bytes(2)).readUInt16BE()
  return Buffer.from(reader.bytes(length)).toString('utf8')
}
