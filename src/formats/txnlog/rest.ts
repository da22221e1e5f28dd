/*
 * Examines the data after the last readable record of a log: nothing, zeros, a partial record, junk, or records that a
 * server would silently drop.
 */

import { bodyStop } from '../kernel/body.ts'
import { STOP } from '../kernel/stop.ts'
import type { Window } from '../kernel/window.ts'
import { counterOf } from '../zxid.ts'
import { FIELD } from './fields.ts'
import { type Proof, verifyRecord } from './proof.ts'
import { findRecords } from './resync.ts'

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

/** Reads the input to its end. Memory use is bounded by the largest plausible record. */
export async function examineRest(window: Window, { limit, after }: RestOptions): Promise<Rest> {
  const { kernel } = window
  const start = window.base + window.head
  while (window.fill - window.head < FIELD.body && (await window.more()));
  const head = headAt(window)
  const rejectedByOlderReleases = head !== null && hasOldBadLength(window, head.length, limit)
  const isEmbedded = embeddedRecordTest(window, limit, after)
  const probe = head === null ? undefined : endMarkProbe(start, head.length)
  const oversize = head === null ? undefined : oversizeProbe(start, head.length, head.checksum, limit)
  let endOfNonZero = start
  let seen = window.head
  const observe = () => {
    const end = kernel.endOfNonZero(seen, window.fill)
    if (end > seen) endOfNonZero = window.base + end
    probe?.observe(window, seen)
    oversize?.observe(window, seen)
    seen = window.fill
  }
  const readMore = async (): Promise<boolean> => {
    const base = window.base
    const hasMore = await window.more()
    seen -= window.base - base
    observe()
    return hasMore
  }
  observe()

  const proof = (await verifyRecord(window, limit, after, readMore)) ?? null
  const hidden = collector()
  const stale = collector()
  for (;;) {
    const count = await findRecords(window, limit, readMore)
    if (count === 0) break
    const table = kernel.table()
    const view = new DataView(kernel.bytes().buffer)
    for (let i = 0; i < count; i++) {
      const record = table[2 * i]!
      if (isEmbedded(window.base + record, view.getBigInt64(record + FIELD.timeMs))) continue
      const zxid = view.getBigInt64(record + 24)
      const found = zxid > after ? hidden : stale
      found.add(window.base + record, zxid)
    }
    window.head = kernel.stopAt()
  }
  const bytes = window.base + window.fill - start
  return {
    bytes,
    endOfNonZero,
    head,
    proof,
    endMark: probe?.result() ?? null,
    oversized: oversize?.result() ?? false,
    rejectedByOlderReleases,
    hidden: hidden.result(),
    stale: stale.result(),
  }
}

function headAt({ kernel, head, fill }: Window): Rest['head'] {
  if (fill - head < 12) return null
  const view = new DataView(kernel.bytes().buffer)
  const type = fill - head < FIELD.body ? null : view.getInt32(head + FIELD.type)
  return { checksum: view.getBigUint64(head), length: view.getInt32(head + 8), type }
}

/**
 * A znode's value can itself be a transaction log. Returns a test for records embedded in the unreadable record at the
 * head: they are inside it and older. A real record that is hidden by a wrong length was written later.
 */
function embeddedRecordTest(
  { kernel, base, head, fill }: Window,
  limit: number,
  after: bigint,
): (offset: number, timeMs: bigint) => boolean {
  if (fill - head < FIELD.body) return () => false
  const view = new DataView(kernel.bytes().buffer)
  const [length, zxid] = [view.getInt32(head + 8), view.getBigInt64(head + FIELD.zxid)]
  const isNext = after < 0n || zxid === after + 1n || (zxid > after && counterOf(zxid) === 1n)
  if (!isNext || length > limit) return () => false
  const [start, recordTimeMs] = [base + head, view.getBigInt64(head + FIELD.timeMs)]
  return (offset, timeMs) => offset >= start + FIELD.body && offset < start + 12 + length && timeMs < recordTimeMs
}

function hasOldBadLength({ kernel, head, fill }: Window, length: number, limit: number): boolean {
  if (length < 0 || head + 12 + length > fill) return false
  const view = new DataView(kernel.bytes().buffer)
  // The limit is twice jute.maxbuffer; see `payloadLimit`.
  return bodyStop(view, head + 12, length, limit / 2 + 1024) === STOP.badInnerLength
}

/** Observes each byte of the rest once, as it is read. */
interface Probe<T> {
  observe(window: Window, from: number): void
  result(): T
}

function endMarkProbe(start: number, length: number): Probe<number | null> {
  const offset = start + 12 + length
  let found: number | null = null
  return {
    observe(window, from) {
      const index = offset - window.base
      if (length > 0 && index >= from && index < window.fill) found = window.kernel.bytes()[index]!
    },
    result: () => found,
  }
}

/** Checks whether a record above the limit is intact, computing its Adler-32 incrementally. */
function oversizeProbe(start: number, length: number, checksum: bigint, limit: number): Probe<boolean> | undefined {
  if (length <= limit) return undefined
  const first = start + 12
  const end = first + length
  let sum = 1
  let checksummedTo = first
  let marked = false
  return {
    observe(window, from) {
      const begin = Math.max(from, first - window.base)
      const stop = Math.min(window.fill, end - window.base)
      if (begin < stop) {
        sum = window.kernel.adler32(begin, stop - begin, sum)
        checksummedTo += stop - begin
      }
      const mark = end - window.base
      if (mark >= from && mark < window.fill) marked = window.kernel.bytes()[mark] === 0x42
    },
    result: () => marked && checksummedTo === end && BigInt(sum) === checksum,
  }
}

function collector(): { add(offset: number, zxid: bigint): void; result(): FoundRecords | null } {
  let found: { count: number; offset: number; firstZxid: bigint; lastZxid: bigint } | null = null
  return {
    add(offset, zxid) {
      found ??= { count: 0, offset, firstZxid: zxid, lastZxid: zxid }
      found.count++
      found.lastZxid = zxid
    },
    result: () => found,
  }
}
