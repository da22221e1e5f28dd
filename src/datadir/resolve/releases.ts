/*
 * Narrows down the release lines that could have written a data directory:
 *
 *   3.9, 3.10   a snapshot ends with a last-zxid block
 *   3.6 to 3.8  a snapshot ends with a digest block; transactions carry digests from 3.6 on
 *   3.5         a snapshot has neither block, and contains /zookeeper/config
 *   3.4         a snapshot has no /zookeeper/config
 */

import { basename } from 'node:path'
import { isTrue } from '../../config/java/values.ts'
import { DEFAULT_RELEASE_LINE, RELEASE_LINES, type ReleaseLine, releaseOf } from '../../config/release.ts'
import { adler32 } from '../../formats/checksum/adler32.ts'
import { FormatError } from '../../formats/errors.ts'
import { LONG_BYTES } from '../../formats/jute/sizes.ts'
import { SNAPSHOT_CHECKSUM_BYTES, TRAILER_BYTES } from '../../formats/snapshot/trailer.ts'
import { DIGEST_BYTES, decodeTxn } from '../../formats/txnlog/decode.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import { type ByteSource, openSource } from '../../io/byte-source.ts'
import { isKind } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { listDirectory, logsIn, snapshotFilesIn } from '../startup/listing.ts'
import { type Fact, inferred, unknown } from './fact.ts'
import type { Layout } from './layout.ts'

type ReleaseLines = readonly ReleaseLine[]

/** Newest first, as are the lists that are cut from it. */
const ALL_LINES: ReleaseLines = RELEASE_LINES.toReversed()
const since = (line: ReleaseLine): ReleaseLines => ALL_LINES.slice(0, ALL_LINES.indexOf(line) + 1)
const WITH_DIGESTS: ReleaseLines = since('3.6')
const WITH_LAST_ZXID: ReleaseLines = since('3.9')
const DIGESTS_ONLY: ReleaseLines = WITH_DIGESTS.slice(WITH_LAST_ZXID.length)
const CHUNK_BYTES = 1 << 20
/** The serialised path "/", which ends the znodes and every checksum. */
const END_MARK = Buffer.from('000000012f', 'hex')
/** The path with its length prefix. */
const CONFIG_ZNODE = Buffer.from('\0\0\0\x11/zookeeper/config')
const LAST_ZXID_BLOCK_BYTES = LONG_BYTES + SNAPSHOT_CHECKSUM_BYTES
const DIGEST_BLOCK_BYTES = LONG_BYTES + DIGEST_BYTES + SNAPSHOT_CHECKSUM_BYTES

/** Returns the release lines, newest first. `properties` are the system properties, which can disable formats. */
export async function inferReleases(
  layout: Layout,
  properties: ReadonlyMap<string, string>,
  signal?: AbortSignal,
): Promise<Fact<ReleaseLines>> {
  // Misplaced files are evidence too.
  const listings = [...new Set([layout.snapshots, layout.logs])].map(listDirectory)
  const snapshotEvidence = await firstEvidence(listings.flatMap(snapshotFilesIn), releasesFromSnapshot, signal)
  const acceptsLongNames = true
  const newestLogsFirst = listings.flatMap((listing) => logsIn(listing, acceptsLongNames)).reverse()
  const logEvidence = await firstEvidence(newestLogsFirst, releasesFromLog, signal)
  // After an upgrade, the newest log can be in a newer format than the newest snapshot.
  const isUpgraded =
    logEvidence?.value === WITH_DIGESTS && !snapshotEvidence?.value.some((line) => WITH_DIGESTS.includes(line))
  const evidence = isUpgraded ? logEvidence : (snapshotEvidence ?? logEvidence)
  if (evidence === undefined) return unknown(ALL_LINES, 'no readable snapshot or transaction')

  const withFormatsDisabled = linesWritingOlderFormat(evidence.value[0]!, properties)
  return {
    ...evidence,
    value: ALL_LINES.filter((line) => evidence.value.includes(line) || withFormatsDisabled.includes(line)),
  }
}

/** The release lines that write the format of `observedLine` because the properties disable their own. */
function linesWritingOlderFormat(observedLine: ReleaseLine, properties: ReadonlyMap<string, string>): ReleaseLines {
  const isDisabled = (name: string): boolean => !isTrue(properties.get(`zookeeper.${name}.enabled`) ?? 'true')
  const hasDigests = WITH_DIGESTS.includes(observedLine)
  const lines: ReleaseLine[] = []
  if (!hasDigests && isDisabled('digest')) lines.push(...DIGESTS_ONLY)
  const maySupportDigests = hasDigests || isDisabled('digest')
  if (maySupportDigests && isDisabled('serializeLastProcessedZxid')) lines.push(...WITH_LAST_ZXID)
  return lines
}

/** Selects the default release line if it is possible, or else the newest possible one. */
export function assumedReleaseLine(lines: readonly string[]): string {
  return lines.includes(DEFAULT_RELEASE_LINE) ? DEFAULT_RELEASE_LINE : lines[0]!
}

/** The release line that all `versions` share, if it could have written the files and is not the assumed one. */
export function reportedReleaseLine(
  possible: Fact<readonly string[]>,
  versions: readonly string[],
): string | undefined {
  const [line, ...others] = new Set(versions.map((version) => releaseOf(version)?.line))
  if (line === undefined || others.length > 0 || possible.status === 'given') return undefined
  return possible.value.includes(line) && line !== assumedReleaseLine(possible.value) ? line : undefined
}

/** Damaged files are skipped here, and reported by the command that reads them. */
async function firstEvidence(
  files: readonly { readonly file: string }[],
  releasesOf: (source: ByteSource) => Promise<ReleaseLines | undefined>,
  signal: AbortSignal | undefined,
): Promise<Fact<ReleaseLines> | undefined> {
  for (const { file } of files) {
    if (!statOf(file)?.isFile()) continue
    let source: ByteSource | undefined
    try {
      source = await openSource(file, signal)
      const lines = await releasesOf(source)
      if (lines !== undefined) return inferred(lines, `the format of ${basename(file)}`)
    } catch (error) {
      if (!isKind(error, 'input') && !(error instanceof FormatError)) throw error
    } finally {
      await source?.close()
    }
  }
  return undefined
}

async function releasesFromSnapshot(source: ByteSource): Promise<ReleaseLines | undefined> {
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
async function releasesFromLog(source: ByteSource): Promise<ReleaseLines | undefined> {
  const bytes = Buffer.from((await source.readAt?.(0, CHUNK_BYTES)) ?? [])
  let lines: ReleaseLines | undefined
  for (let at = LOG_HEADER_BYTES; at + FIELD.body <= bytes.length; ) {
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
