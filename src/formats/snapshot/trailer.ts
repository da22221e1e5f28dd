/*
 * The data after the znodes (FileSnap.serialize):
 *
 *   trailer => checksum [digest checksum] [lastZxid:long checksum]
 *     checksum => adler:long end:ustring("/")     13 bytes; Adler-32 of everything before it, with earlier checksums
 *     digest => zxid:long version:int value:long  20 bytes; 3.6+, unless zookeeper.digest.enabled=false
 *   lastZxid:                                     3.9+, unless zookeeper.serializeLastProcessedZxid.enabled=false
 *
 * No flag marks which blocks are present. Servers rely on their own settings; this reader uses the checksums.
 */
import { adler32 } from '../checksum/adler32.ts'
import { INT_BYTES, LONG_BYTES } from '../jute/sizes.ts'
import { SLASH } from './node.ts'

export const SNAPSHOT_CHECKSUM_BYTES = 13
export const DIGEST_BLOCK_BYTES = 20
export const LAST_ZXID_BYTES = 8
/** The maximum size of a trailer. */
export const TRAILER_BYTES = 3 * SNAPSHOT_CHECKSUM_BYTES + DIGEST_BLOCK_BYTES + LAST_ZXID_BYTES

export interface DigestBlock {
  /** 0 if no digest was known when the snapshot was written. */
  readonly zxid: bigint
  readonly version: number
  /** Signed. */
  readonly value: bigint
}

export interface SnapshotChecksum {
  /** The offset from the start of the trailer. */
  readonly at: number
  /** All 64 bits. */
  readonly stored: bigint
  readonly computed: number
  /** Whether "/" follows. */
  readonly ended: boolean
}

export interface Trailer {
  readonly checksums: readonly SnapshotChecksum[]
  /** Null if the block is absent or truncated. */
  readonly digest: DigestBlock | null
  readonly lastZxid: bigint | null
  /** The size of the trailer. */
  readonly bytes: number
  /** Whether the input ends inside the trailer. */
  readonly cut: boolean
}

/** `bytes` is the data after the znodes, and `adler` is the checksum of everything before it. */
export function readTrailer(bytes: Uint8Array, adler: number): Trailer {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const checksumAt = (at: number) => readChecksum(bytes, view, adler, at)
  const nodesChecksum = checksumAt(0)
  if (nodesChecksum === undefined) {
    return { checksums: [], digest: null, lastZxid: null, bytes: bytes.length, cut: true }
  }
  const checksums = [nodesChecksum]
  let at = SNAPSHOT_CHECKSUM_BYTES

  // Either block may come first. It is read as the digest, unless only the other reading has a valid checksum.
  const digestChecksum = checksumAt(at + DIGEST_BLOCK_BYTES)
  const isValidAsLastZxid = isValidChecksum(checksumAt(at + LAST_ZXID_BYTES))
  const hasDigest = digestChecksum !== undefined && (isValidChecksum(digestChecksum) || !isValidAsLastZxid)
  const digest = hasDigest ? readDigestBlock(view, at) : null
  if (hasDigest) {
    checksums.push(digestChecksum)
    at += DIGEST_BLOCK_BYTES + SNAPSHOT_CHECKSUM_BYTES
  }

  // Without a digest, these bytes could be a truncated one, so their checksum or their size must fit a last zxid.
  const lastZxidChecksum = checksumAt(at + LAST_ZXID_BYTES)
  const lastZxidEnd = at + LAST_ZXID_BYTES + SNAPSHOT_CHECKSUM_BYTES
  const canBeLastZxid = hasDigest || isValidAsLastZxid || lastZxidEnd === bytes.length
  if (lastZxidChecksum === undefined || !canBeLastZxid) {
    return { checksums, digest, lastZxid: null, bytes: bytes.length, cut: bytes.length > at }
  }
  checksums.push(lastZxidChecksum)
  return { checksums, digest, lastZxid: view.getBigInt64(at), bytes: lastZxidEnd, cut: false }
}

/** Returns undefined if the bytes end before the checksum does. */
function readChecksum(bytes: Uint8Array, view: DataView, adler: number, at: number): SnapshotChecksum | undefined {
  if (bytes.length < at + SNAPSHOT_CHECKSUM_BYTES) return undefined
  const computed = adler32(bytes, adler, 0, at)
  const terminatorAt = at + LONG_BYTES
  const ended = view.getInt32(terminatorAt) === '/'.length && bytes[terminatorAt + INT_BYTES] === SLASH
  return { at, stored: view.getBigUint64(at), computed, ended }
}

function readDigestBlock(view: DataView, at: number): DigestBlock {
  return {
    zxid: view.getBigInt64(at),
    version: view.getInt32(at + LONG_BYTES),
    value: view.getBigUint64(at + LONG_BYTES + INT_BYTES),
  }
}

/** Whether the checksum matches and its terminator follows. */
export function isValidChecksum(checksum: SnapshotChecksum | undefined): boolean {
  return checksum?.ended === true && checksum.stored === BigInt(checksum.computed)
}
