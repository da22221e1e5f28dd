/*
 * Predicts whether a server loads a snapshot. It models the newest release line with default settings, unless `reads`
 * overrides them. The server's steps are:
 *
 * 1. SnapStream.isValidSnapshot checks the file according to its extension: gz and snappy by their first bytes, and
 *    anything else by its last five, which must be 00 00 00 01 2F. A file that fails is silently skipped.
 * 2. FileSnap.deserialize reads it. After an IOException, the server tries the next older snapshot. Any other exception
 *    aborts the startup.
 * 3. The digest and last-zxid blocks are read according to the server's own settings. A block counts as absent only if
 *    the input ends before or inside it.
 */
import { adler32 } from '../checksum/adler32.ts'
import type { SnapshotEnd } from './scan.ts'

export type SnapshotForm = 'none' | 'gzip' | 'snappy'

/**
 * How the input ended. `eof`: normally or early, which a server cannot distinguish. `broken`: with a decompression
 * error. `fatal`: with data that makes snappy-java throw an unchecked exception.
 */
export type InputEnd = 'eof' | 'broken' | 'fatal'

/** The trailer parts that a server reads. */
export interface ReadBlocks {
  /** Since 3.6, unless digests are disabled. */
  readonly digest: boolean
  /** Since 3.9. */
  readonly lastZxid: boolean
  /** The string after a checksum. Since 3.6. */
  readonly checksumTerminator: boolean
}

const ALL_BLOCKS: ReadBlocks = { digest: true, lastZxid: true, checksumTerminator: true }

export interface ServerFacts {
  readonly end: SnapshotEnd
  readonly inputEnd: InputEnd
  /** The actual compression, and the one that the name implies. `namedForm` is null for a non-snapshot name. */
  readonly form: SnapshotForm
  readonly namedForm: SnapshotForm | null
  /** The file is compressed and has a plain name, but its last raw bytes are those of a plain snapshot. */
  readonly passesAsPlain?: boolean
  /** The longest string that the server accepts. */
  readonly limit: number
  readonly overLimit: number
  readonly orphans: number
  /** Whether the root has a quota, which makes PathTrie.addPath throw before 3.9.7. */
  readonly rootQuota: boolean
  readonly reads?: ReadBlocks
}

export interface ServerVerdict {
  readonly accepts: boolean
  /** Null if accepted. `skips`: silently ignored. `fails`: an older snapshot is tried. `refuses`: no startup. */
  readonly how: 'skips' | 'fails' | 'refuses' | null
  readonly why: string | null
  /** The exception that the server logs if it does not start. */
  readonly exception: string | null
}

const ACCEPTS: ServerVerdict = { accepts: true, how: null, why: null, exception: null }
const skips = (why: string): ServerVerdict => ({ accepts: false, how: 'skips', why, exception: null })
const fails = (why: string): ServerVerdict => ({ accepts: false, how: 'fails', why, exception: null })
const refuses = (why: string, exception: string): ServerVerdict => ({
  accepts: false,
  how: 'refuses',
  why,
  exception: `java.lang.${exception}`,
})

/** The verdict on a compressed file that passes the server's check for a plain snapshot. */
export const READ_AS_PLAIN: ServerVerdict = fails('the file is compressed, but its name has no compression suffix')
const TAIL = [0, 0, 0, 1, 0x2f]
const MIN_FILE_BYTES = 10

export function serverVerdict(facts: ServerFacts): ServerVerdict {
  const { end, form, namedForm, limit } = facts

  if (facts.passesAsPlain) return READ_AS_PLAIN
  if (namedForm !== null && namedForm !== form) return skips('the file extension does not match the compression')
  if (form === 'none' && (end.bytes < MIN_FILE_BYTES || TAIL.some((byte, i) => end.lastBytes[i] !== byte))) {
    return skips('the file does not end in 00 00 00 01 2F')
  }
  const { problem, longAcl, nullAcl } = end
  if (longAcl !== null && (nullAcl === null || longAcl.offset < nullAcl.offset)) return fails(LENGTH)
  if (nullAcl !== null) return refuses(NULL_ACL, MISSING_ACLS)
  // The server notices this only after reading the entire table.
  if (end.nullAclText !== null && problem?.section !== 'acls') return refuses(NULL_ACL, NULL_POINTER)
  if (problem !== null) {
    if (problem.kind === 'null-path') return refuses('a path is null', NULL_POINTER)
    if (problem.kind === 'truncated' && facts.inputEnd === 'fatal') return refuses(FATAL, SNAPPY_ERROR)
    if (problem.kind === 'magic') return fails('mismatching magic headers')
    return fails(problem.kind === 'length' ? LENGTH : 'the file is truncated')
  }
  if (facts.overLimit > 0) return fails(LENGTH)
  if (facts.orphans > 0) return fails('Invalid Datatree, unable to find parent')
  if (facts.rootQuota) return refuses('there is a quota on the root', 'IllegalArgumentException: Invalid path')
  const why = trailerFailure(end.after!, facts.inputEnd, limit, facts.reads ?? ALL_BLOCKS)
  if (why === undefined) return ACCEPTS
  if (why === NUMBER) return refuses(why, 'NumberFormatException')
  return why === FATAL ? refuses(why, SNAPPY_ERROR) : fails(why)
}

const NULL_POINTER = 'NullPointerException'
const MISSING_ACLS = 'RuntimeException: Incorrent format of InputArchive when deserialize DataTree - missing acls'
const SNAPPY_ERROR = 'NegativeArraySizeException'
const NULL_ACL = 'an ACL, or a scheme or id in one, is null'
const LENGTH = 'Unreasonable length'
const BROKEN = 'the file cannot be fully decompressed'
const CORRUPTION = 'CRC corruption'
const FATAL = 'a snappy block has an invalid length'
const NUMBER = 'an old-format digest is not a number'

/** Returns the reason why a server fails on the trailer, if it does. */
function trailerFailure(
  { bytes, adler, more }: NonNullable<SnapshotEnd['after']>,
  inputEnd: InputEnd,
  limit: number,
  reads: ReadBlocks,
): string | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  const end = more ? 'broken' : inputEnd
  const truncationReason = end === 'fatal' ? FATAL : 'the file is truncated'
  /** Consumes `count` bytes and returns their start, or how the input ends if fewer remain. */
  const consume = (count: number): number | InputEnd => {
    if (bytes.length - at < count) return end
    at += count
    return at - count
  }
  const text = (): string | null | InputEnd | 'length' => {
    const lengthAt = consume(4)
    if (typeof lengthAt === 'string') return lengthAt
    const length = view.getInt32(lengthAt)
    if (length === -1) return null
    if (length < 0 || length > limit) return 'length'
    const from = consume(length)
    return typeof from === 'string' ? from : ` ${Buffer.from(bytes.subarray(from, from + length)).toString('latin1')}`
  }
  const readChecksum = (): string | undefined => {
    const checksum = BigInt(adler32(bytes, adler, 0, at))
    const valueAt = consume(8)
    if (typeof valueAt === 'string') return truncationReason
    const path = reads.checksumTerminator ? text() : null
    if (path === 'length') return LENGTH
    if (isEnd(path)) return truncationReason
    return view.getBigUint64(valueAt) === checksum ? undefined : CORRUPTION
  }
  /** Returns whether there is a digest, or the reason for a failure. */
  const digest = (): boolean | string => {
    const absent = end === 'eof' ? false : end === 'fatal' ? FATAL : BROKEN
    if (typeof consume(8) === 'string') return absent
    const versionAt = consume(4)
    if (typeof versionAt === 'string') return absent
    if (view.getInt32(versionAt) >= 2) return typeof consume(8) === 'string' ? absent : true
    const value = text()
    if (value === 'length') return LENGTH
    if (isEnd(value)) return absent
    return value === null || isJavaHexLong(value.slice(1)) ? true : NUMBER
  }
  const first = readChecksum()
  if (first !== undefined) return first
  if (reads.digest) {
    const hasDigest = digest()
    if (typeof hasDigest === 'string') return hasDigest
    // A missing or truncated digest means that the input has ended.
    if (!hasDigest) return undefined
    const second = readChecksum()
    if (second !== undefined) return second
  }
  if (!reads.lastZxid) return undefined
  if (typeof consume(8) === 'string') return end === 'eof' ? undefined : end === 'fatal' ? FATAL : BROKEN
  return readChecksum()
}

function isEnd(read: unknown): read is InputEnd {
  return read === 'eof' || read === 'broken' || read === 'fatal'
}

/** Whether Long.parseLong(text, 16) accepts the text. */
function isJavaHexLong(text: string): boolean {
  if (!/^[+-]?[0-9a-f]+$/i.test(text)) return false
  const value = BigInt(`0x${text.replace(/^[+-]/, '')}`) * (text.startsWith('-') ? -1n : 1n)
  return value === BigInt.asIntN(64, value)
}
