/*
 * Recognises the release lines that could have written a snapshot or log, by its format:
 *
 *   3.9, 3.10   a snapshot ends with a last-zxid block
 *   3.6 to 3.8  a snapshot ends with a digest block; transactions carry digests from 3.6 on
 *   3.5         a snapshot has neither block, and contains /zookeeper/config
 *   3.4         a snapshot has no /zookeeper/config
 */

import { RELEASE_LINES, type ReleaseLine } from '../../config/release.ts'
import { adler32 } from '../../formats/checksum/adler32.ts'
import { LONG_BYTES } from '../../formats/jute/sizes.ts'
import { SNAPSHOT_CHECKSUM_BYTES, TRAILER_BYTES } from '../../formats/snapshot/trailer.ts'
import { DIGEST_BYTES, decodeTxn } from '../../formats/txnlog/decode.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import type { ByteSource } from '../../io/byte-source.ts'

export type ReleaseLines = readonly ReleaseLine[]

/** Newest first, as are the lists that are cut from it. */
export const ALL_LINES: ReleaseLines = RELEASE_LINES.toReversed()
const since = (line: ReleaseLine): ReleaseLines => ALL_LINES.slice(0, ALL_LINES.indexOf(line) + 1)
export const WITH_DIGESTS: ReleaseLines = since('3.6')
export const WITH_LAST_ZXID: ReleaseLines = since('3.9')
export const DIGESTS_ONLY: ReleaseLines = WITH_DIGESTS.slice(WITH_LAST_ZXID.length)
const CHUNK_BYTES = 1 << 20
/** The serialised path "/", which ends the znodes and every checksum. */
const END_MARK = Buffer.from('000000012f', 'hex')
/** The path with its length prefix. */
const CONFIG_ZNODE = Buffer.from('\0\0\0\x11/zookeeper/config')
const LAST_ZXID_BLOCK_BYTES = LONG_BYTES + SNAPSHOT_CHECKSUM_BYTES
const DIGEST_BLOCK_BYTES = LONG_BYTES + DIGEST_BYTES + SNAPSHOT_CHECKSUM_BYTES

export async function releasesFromSnapshot(source: ByteSource): Promise<ReleaseLines | undefined> {
  const tail = await readTail(source)
  // Each block ends with a mark, so the distance to the previous mark identifies the last block.
  const hasMark = (distanceFromEnd: number): boolean =>
    tail.subarray(-distanceFromEnd - END_MARK.length, tail.length - distanceFromEnd).equals(END_MARK)
  if (!hasMark(0)) return undefined
  if (hasMark(LAST_ZXID_BLOCK_BYTES)) return WITH_LAST_ZXID
  if (hasMark(DIGEST_BLOCK_BYTES)) return DIGESTS_ONLY
  if (!hasMark(SNAPSHOT_CHECKSUM_BYTES)) return undefined
  // Compressed snapshots came with 3.6.
  if (source.compression !== 'none') return DIGESTS_ONLY
  return (await scanToEnd(source)).hasConfig ? ['3.5'] : ['3.4']
}

async function readTail(source: ByteSource): Promise<Buffer> {
  const tail = await source.readAt?.(Math.max(0, source.sizeBytes! - TRAILER_BYTES), TRAILER_BYTES)
  return tail === undefined ? (await scanToEnd(source)).tail : Buffer.from(tail)
}

/** The last bytes of each chunk stay at the front of the buffer, so that a path is also found across chunks. */
async function scanToEnd(source: ByteSource): Promise<{ readonly tail: Buffer; readonly hasConfig: boolean }> {
  const buffer = Buffer.alloc(TRAILER_BYTES + CHUNK_BYTES)
  let hasConfig = false
  for (;;) {
    const count = await source.read(buffer.subarray(TRAILER_BYTES))
    if (count === 0) return { tail: buffer.subarray(0, TRAILER_BYTES), hasConfig }
    hasConfig ||= buffer.subarray(0, TRAILER_BYTES + count).includes(CONFIG_ZNODE)
    buffer.copyWithin(0, count, count + TRAILER_BYTES)
  }
}

/** Reads the first records of a log. One digest is enough, because some transactions are logged without one. */
export async function releasesFromLog(source: ByteSource): Promise<ReleaseLines | undefined> {
  const bytes = Buffer.from((await source.readAt?.(0, CHUNK_BYTES)) ?? [])
  let lines: ReleaseLines | undefined
  for (let at = LOG_HEADER_BYTES; at + FIELD.body <= bytes.length;) {
    const from = at + RECORD_HEAD_BYTES
    const payloadBytes = bytes.readUInt32BE(at + FIELD.length)
    const to = from + payloadBytes
    // A record begins with the Adler-32 of its payload. Reading stops at the first that is incomplete or damaged.
    if (to > bytes.length || Number(bytes.readBigInt64BE(at)) !== adler32(bytes, 1, from, to)) break
    if (decodeTxn(bytes, from, to).digest !== null) return WITH_DIGESTS
    lines = ['3.5', '3.4']
    at += RECORD_OVERHEAD + payloadBytes
  }
  return lines
}
