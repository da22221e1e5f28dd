/*
 * Examines the data after the last readable record of a log: nothing, zeros, a partial record, junk, or records that a
 * server would silently drop.
 */

import { bodyStop } from '../kernel/body.ts'
import type { Window } from '../kernel/kernel.ts'
import { STOP } from '../kernel/stop.ts'
import { counterOf } from '../zxid.ts'
import { END_MARK, FIELD, RECORD_HEAD_BYTES } from './ops.ts'
import { type Proof, verifyRecord } from './proof.ts'
import { RestObserver } from './rest-observer.ts'
import { findRecords } from './resync.ts'
import { oldPayloadLimit } from './servers.ts'

/** Valid records found in the rest of a file. */
export interface FoundRecords {
  readonly count: number
  /** File offset of the first one. */
  readonly offset: number
  readonly firstZxid: bigint
  readonly lastZxid: bigint
}

export interface Rest {
  /** Bytes from the end of the readable records to the end of the file. */
  readonly bytes: number
  /** The file offset after the last nonzero byte, or the start of the rest if all bytes are zero. */
  readonly endOfNonZero: number
  /**
   * The checksum and length fields of the unreadable record, or null if fewer than 12 bytes remain. `type` is null if
   * the file ends before it.
   */
  readonly head: { readonly checksum: bigint; readonly length: number; readonly type: number | null } | null
  /** The byte at the end marker position that this length implies, or null if the file ends before it. */
  readonly endMark: number | null
  /** Set if the checksum verifies the record that a server rejects. */
  readonly proof: Proof | null
  /** The length exceeds the limit, but the record is complete and its checksum matches. */
  readonly oversized: boolean
  /** A length in the body exceeds the limit of releases before 3.5.7 (jute.maxbuffer + 1024). */
  readonly rejectedByOlderReleases: boolean
  /** Valid records whose zxid is above all readable ones. */
  readonly hidden: FoundRecords | null
  /** Valid records with earlier zxids, left over from an older, longer file. */
  readonly stale: FoundRecords | null
}

export interface RestOptions {
  /** The longest payload in bytes. */
  readonly limit: number
  /** The last readable zxid; -1 when there is none. */
  readonly after: bigint
}

type RecordTally = { -readonly [K in keyof FoundRecords]: FoundRecords[K] }

type EmbeddedRecordTest = (offset: number, timeMs: bigint) => boolean

/** Reads the input to its end. Memory use is bounded by the largest plausible record. */
export async function examineRest(window: Window, { limit, after: lastReadableZxid }: RestOptions): Promise<Rest> {
  const start = window.base + window.head
  await window.ensure(FIELD.body)
  const head = readRecordHead(window)
  const rejectedByOlderReleases = head !== null && exceedsOlderLimit(window, head.length, limit)
  const isEmbedded = createEmbeddedRecordTest(window, limit, lastReadableZxid)
  const length = head?.length ?? 0

  // Reading discards earlier bytes, so all further reads go through the observer, which examines them first.
  const observer = new RestObserver(window, length, limit)
  const readMore = () => observer.readMore()
  const proof = (await verifyRecord(window, limit, lastReadableZxid, readMore)) ?? null
  const validRecords = await countRecords(window, { limit, after: lastReadableZxid }, isEmbedded, readMore)
  const bytes = window.base + window.fill - start

  const { endOfNonZero, endMark, payloadChecksum } = observer
  const oversized = length > limit && endMark === END_MARK && BigInt(payloadChecksum) === head?.checksum
  return { bytes, endOfNonZero, head, proof, endMark, oversized, rejectedByOlderReleases, ...validRecords }
}

/** Counts the valid records up to the end of the input. */
async function countRecords(
  window: Window,
  { limit, after: lastReadableZxid }: RestOptions,
  isEmbedded: EmbeddedRecordTest,
  readMore: () => Promise<boolean>,
): Promise<Pick<Rest, 'hidden' | 'stale'>> {
  const { kernel } = window
  const validRecords: Record<'hidden' | 'stale', RecordTally | null> = {
    hidden: null,
    stale: null,
  }
  for (;;) {
    const count = await findRecords(window, limit, readMore)
    if (count === 0) break
    const table = kernel.table()
    const view = new DataView(kernel.bytes().buffer)
    for (let i = 0; i < count; i++) {
      // The first of a row's two words is the position of the record.
      const recordAt = table[2 * i]!
      if (isEmbedded(window.base + recordAt, view.getBigInt64(recordAt + FIELD.timeMs))) continue
      const zxid = view.getBigInt64(recordAt + FIELD.zxid)
      const kind = zxid > lastReadableZxid ? 'hidden' : 'stale'
      validRecords[kind] ??= { count: 0, offset: window.base + recordAt, firstZxid: zxid, lastZxid: zxid }
      const records = validRecords[kind]
      records.count++
      records.lastZxid = zxid
    }
    window.head = kernel.stopAt()
  }
  return validRecords
}

function readRecordHead({ kernel, head, fill }: Window): Rest['head'] {
  if (fill - head < RECORD_HEAD_BYTES) return null
  const view = new DataView(kernel.bytes().buffer)
  const type = fill - head < FIELD.body ? null : view.getInt32(head + FIELD.type)
  return { checksum: view.getBigUint64(head), length: view.getInt32(head + FIELD.length), type }
}

/**
 * A znode's value can itself be a transaction log. Returns a test for records embedded in the unreadable record at the
 * head: they are inside it and older. A real record that is hidden by a wrong length was written later.
 */
function createEmbeddedRecordTest(
  { kernel, base, head, fill }: Window,
  limit: number,
  lastReadableZxid: bigint,
): EmbeddedRecordTest {
  if (fill - head < FIELD.body) return () => false
  const view = new DataView(kernel.bytes().buffer)
  const length = view.getInt32(head + FIELD.length)
  const zxid = view.getBigInt64(head + FIELD.zxid)
  const startsEpoch = zxid > lastReadableZxid && counterOf(zxid) === 1n
  const hasExpectedZxid = lastReadableZxid < 0n || zxid === lastReadableZxid + 1n || startsEpoch
  // Without the expected zxid and a valid length, the head is not trusted, and no record counts as embedded.
  if (!hasExpectedZxid || length > limit) return () => false
  const start = base + head
  const recordTimeMs = view.getBigInt64(head + FIELD.timeMs)
  return (offset, timeMs) =>
    offset >= start + FIELD.body && offset < start + RECORD_HEAD_BYTES + length && timeMs < recordTimeMs
}

/** Whether a length inside the record's body is too large for releases before 3.5.7. False if it is not buffered. */
function exceedsOlderLimit({ kernel, head, fill }: Window, length: number, limit: number): boolean {
  if (length < 0 || head + RECORD_HEAD_BYTES + length > fill) return false
  const view = new DataView(kernel.bytes().buffer)
  // The limit is twice jute.maxbuffer; see `payloadLimit`.
  return bodyStop(view, head + RECORD_HEAD_BYTES, length, oldPayloadLimit(limit / 2)) === STOP.badInnerLength
}
