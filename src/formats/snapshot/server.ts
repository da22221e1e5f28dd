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
import { javaHexLong } from '../../support/bigint.ts'
import { adler32 } from '../checksum/adler32.ts'
import { INT_BYTES, LONG_BYTES } from '../jute/sizes.ts'
import { DIGEST_VERSION } from '../txnlog/ops.ts'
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
  /** The number of znodes that exceed `limit`. */
  readonly overLimit: number
  /** The number of znodes whose parent is not earlier in the file. */
  readonly orphans: number
  /** Whether the root has a quota, which makes PathTrie.addPath throw before 3.8.8 and 3.9.7. */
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
const PLAIN_SNAPSHOT_TAIL = [0, 0, 0, 1, 0x2f]
const MIN_FILE_BYTES = 10

const NULL_POINTER = 'NullPointerException'
/** The spelling is ZooKeeper's. */
const MISSING_ACLS = 'RuntimeException: Incorrent format of InputArchive when deserialize DataTree - missing acls'
const NULL_ACL = 'an ACL, or a scheme or id in one, is null'

const BAD_LENGTH = fails('Unreasonable length')
const BAD_SNAPPY_LENGTH = refuses('a snappy block has an invalid length', 'NegativeArraySizeException')

/** Follows the order in which a server reads the file. Each step returns undefined if the server gets past it. */
export function serverVerdict(facts: ServerFacts): ServerVerdict {
  return fileVerdict(facts) ?? aclVerdict(facts.end) ?? treeVerdict(facts) ?? trailerVerdict(facts) ?? ACCEPTS
}

function fileVerdict({ end, form, namedForm, passesAsPlain }: ServerFacts): ServerVerdict | undefined {
  if (passesAsPlain) return READ_AS_PLAIN
  if (namedForm !== null && namedForm !== form) return skips('the file extension does not match the compression')
  if (form !== 'none') return undefined
  const hasTail = end.bytes >= MIN_FILE_BYTES && PLAIN_SNAPSHOT_TAIL.every((byte, i) => end.lastBytes[i] === byte)
  return hasTail ? undefined : skips('the file does not end in 00 00 00 01 2F')
}

function aclVerdict({ problem, longAcl, nullAcl, nullAclText }: SnapshotEnd): ServerVerdict | undefined {
  // A server stops at whichever comes first in the file: an overlong string or a null ACL.
  const meetsLongAclFirst = longAcl !== null && (nullAcl === null || longAcl.offset < nullAcl.offset)
  if (meetsLongAclFirst) return BAD_LENGTH
  if (nullAcl !== null) return refuses(NULL_ACL, MISSING_ACLS)
  // The server notices this only after reading the entire table.
  if (nullAclText !== null && problem?.section !== 'acls') return refuses(NULL_ACL, NULL_POINTER)
  return undefined
}

function treeVerdict(facts: ServerFacts): ServerVerdict | undefined {
  switch (facts.end.problem?.kind) {
    case 'null-path':
      return refuses('a path is null', NULL_POINTER)
    case 'truncated':
      return truncationVerdict(facts.inputEnd)
    case 'magic':
      return fails('mismatching magic headers')
    case 'length':
      return BAD_LENGTH
  }
  if (facts.overLimit > 0) return BAD_LENGTH
  if (facts.orphans > 0) return fails('Invalid Datatree, unable to find parent')
  if (facts.rootQuota) return refuses('there is a quota on the root', 'IllegalArgumentException: Invalid path')
  return undefined
}

/**
 * The trailer is `checksum [digest checksum] [lastZxid checksum]`. The first verdict ends the reading. That can be
 * ACCEPTS, if the file ends cleanly where an optional block would be.
 */
function trailerVerdict({ end, inputEnd, limit, reads = ALL_BLOCKS }: ServerFacts): ServerVerdict | undefined {
  const trailer = new TrailerReader(end.after!, inputEnd, limit)
  const checksum = () => trailer.checksum(reads.checksumTerminator)
  let verdict = checksum()
  if (reads.digest) verdict ??= trailer.digest() ?? checksum()
  if (reads.lastZxid) verdict ??= trailer.lastZxid() ?? checksum()
  return verdict
}

/** The verdict if the input ends inside a required part. */
function truncationVerdict(inputEnd: InputEnd): ServerVerdict {
  return inputEnd === 'fatal' ? BAD_SNAPPY_LENGTH : fails('the file is truncated')
}

/** The verdict if the input ends before or inside an optional block. */
const WITHOUT_BLOCK: Readonly<Record<InputEnd, ServerVerdict>> = {
  eof: ACCEPTS,
  broken: fails('the file cannot be fully decompressed'),
  fatal: BAD_SNAPPY_LENGTH,
}

/** Reads the trailer as a server does. Each block returns a verdict if the server stops reading there. */
class TrailerReader {
  private readonly bytes: Buffer
  private readonly adler: number
  private readonly inputEnd: InputEnd
  private readonly limit: number
  private at = 0

  constructor({ bytes, adler, more }: NonNullable<SnapshotEnd['after']>, inputEnd: InputEnd, limit: number) {
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.adler = adler
    // If the file continues beyond these bytes, running out of them is not a clean end of the input.
    this.inputEnd = more ? 'broken' : inputEnd
    this.limit = limit
  }

  checksum(hasTerminator: boolean): ServerVerdict | undefined {
    const computed = BigInt(adler32(this.bytes, this.adler, 0, this.at))
    const stored = this.take(LONG_BYTES)?.readBigUInt64BE()
    if (stored === undefined) return truncationVerdict(this.inputEnd)
    const terminator = hasTerminator ? this.text() : null
    if (terminator === 'bad-length') return BAD_LENGTH
    if (terminator === 'truncated') return truncationVerdict(this.inputEnd)
    return stored === computed ? undefined : fails('CRC corruption')
  }

  digest(): ServerVerdict | undefined {
    const zxidAndVersion = this.take(LONG_BYTES + INT_BYTES)
    if (zxidAndVersion === undefined) return WITHOUT_BLOCK[this.inputEnd]
    if (zxidAndVersion.readInt32BE(LONG_BYTES) >= DIGEST_VERSION) return this.optionalLong()

    // Older versions store the digest as a hexadecimal string.
    const value = this.text()
    if (value === 'bad-length') return BAD_LENGTH
    if (value === 'truncated') return WITHOUT_BLOCK[this.inputEnd]
    if (value === null || javaHexLong(value.toString('latin1')) !== undefined) return undefined
    return refuses('an old-format digest is not a number', 'NumberFormatException')
  }

  lastZxid(): ServerVerdict | undefined {
    return this.optionalLong()
  }

  private optionalLong(): ServerVerdict | undefined {
    return this.take(LONG_BYTES) === undefined ? WITHOUT_BLOCK[this.inputEnd] : undefined
  }

  private text(): Buffer | null | 'truncated' | 'bad-length' {
    const length = this.take(INT_BYTES)?.readInt32BE()
    if (length === undefined) return 'truncated'
    if (length === -1) return null
    if (length < 0 || length > this.limit) return 'bad-length'
    return this.take(length) ?? 'truncated'
  }

  /** Returns undefined if fewer bytes remain. */
  private take(count: number): Buffer | undefined {
    if (this.bytes.length - this.at < count) return undefined
    this.at += count
    return this.bytes.subarray(this.at - count, this.at)
  }
}
