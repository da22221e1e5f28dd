/* Buffered reading of a snapshot: a cursor in the kernel's memory, with lookahead and a running checksum. */
import { FormatError } from '../errors.ts'
import { juteReader } from '../jute/reader.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import { type ReadBytes, Window } from '../kernel/kernel.ts'
import { copyAcls, readAcls } from '../txnlog/txn/acl.ts'
import type { AclList } from '../txnlog/types.ts'
import type { AclTable } from './acls.ts'
import { FIRST_FREE, NODE_STOP, ROW, ROW_WORDS, type SnapshotKernel } from './kernel/kernel.ts'
import { AFTER_DATA_BYTES, END_PATH_BYTES } from './node.ts'
import type { NodeBatch, ReadProblem, SnapshotEnd } from './scan.ts'
import { readTrailer } from './trailer.ts'

/** How much of the data after the znodes is kept. */
const AFTER_BYTES = 64 << 10
/** Lookahead up to this distance is buffered. Beyond it, only the requested bytes are read. */
const MAX_BUFFERED_LOOKAHEAD = 2 << 20
/** The value of `before` if no previous znode is buffered. No znode can start at index 0 of the kernel's memory. */
export const NO_PREVIOUS_NODE = 0
/** The length fields of a znode's path and data. */
const LENGTH_FIELDS_BYTES = 2 * INT_BYTES

/** Reads `count` bytes at `offset`, or fewer at the end of the input. */
export type ReadAt = (offset: number, count: number) => Promise<Uint8Array>

/** A view in which the requested bytes start at `at`. It is valid until the next read. */
export interface PeekedBytes {
  readonly view: DataView
  readonly bytes: Uint8Array
  readonly at: number
  /** The number of available bytes. */
  readonly count: number
}

/** A cursor in the input that tracks the Adler-32 of all preceding bytes. */
export class SnapshotInput {
  readonly kernel: SnapshotKernel
  private readonly window: Window<SnapshotKernel>
  private readonly readAt: ReadAt | undefined
  /** The read position in the kernel's memory. */
  at = FIRST_FREE
  /** The start of the previous znode, which stays in the buffer. */
  before = NO_PREVIOUS_NODE
  /** The position up to which `adler` covers the input. */
  private checksumEnd = FIRST_FREE
  private adler = 1
  /** The last bytes read, which are the string "/" in a complete file. */
  private lastBytes = new Uint8Array()

  /** With `readAt`, `peek` can read far ahead without buffering the bytes in between. */
  constructor(kernel: SnapshotKernel, read: ReadBytes, chunkBytes: number, readAt?: ReadAt) {
    this.kernel = kernel
    this.readAt = readAt
    const trackingRead: ReadBytes = async (into) => {
      const count = await read(into)
      const newest = into.subarray(Math.max(0, count - END_PATH_BYTES), count)
      this.lastBytes = Uint8Array.of(...this.lastBytes, ...newest).slice(-END_PATH_BYTES)
      return count
    }
    this.window = new Window(kernel, trackingRead, chunkBytes, { first: FIRST_FREE })
  }

  /** The end of the buffered bytes in the kernel's memory. */
  get fill(): number {
    return this.window.fill
  }

  /** The file offset of the read position. */
  get offset(): number {
    return this.window.base + this.at
  }

  /** Reads more input, which may move the buffered bytes. Returns false at the end. */
  async more(): Promise<boolean> {
    const { window } = this
    this.updateChecksum()
    // The window discards the bytes before its head, and the positions must follow the bytes that it moves.
    window.head = this.before === NO_PREVIOUS_NODE ? this.at : this.before
    const base = window.base
    const hasMore = await window.more()
    const movedBytes = window.base - base
    this.at -= movedBytes
    this.checksumEnd -= movedBytes
    if (this.before !== NO_PREVIOUS_NODE) this.before -= movedBytes
    return hasMore
  }

  /** Buffers `count` bytes. Returns false if the input ends first. */
  async need(count: number): Promise<boolean> {
    while (this.fill - this.at < count) if (!(await this.more())) return false
    return true
  }

  /** Peeks at `count` bytes, `skip` bytes ahead. Returns undefined if the input ends first. */
  async peek(skip: number, count: number): Promise<PeekedBytes | undefined> {
    const peekedBytes = await this.peekUpTo(skip, count)
    return peekedBytes.count < count ? undefined : peekedBytes
  }

  /** Like `peek`, but returns fewer bytes at the end of the input. */
  async peekUpTo(skip: number, count: number): Promise<PeekedBytes> {
    const { readAt } = this
    if (readAt !== undefined && skip + count > Math.max(MAX_BUFFERED_LOOKAHEAD, this.fill - this.at)) {
      const bytes = await readAt(this.offset + skip, count)
      return { bytes, view: viewOf(bytes), at: 0, count: bytes.length }
    }
    await this.need(skip + count)
    const bytes = this.kernel.bytes()
    return { bytes, view: viewOf(bytes), at: this.at + skip, count: Math.min(count, this.fill - this.at - skip) }
  }

  /** Discards `count` bytes, or the rest of the input if it is shorter. */
  async skip(count: number): Promise<void> {
    this.before = NO_PREVIOUS_NODE
    for (let left = count; left > 0 && (await this.need(1)); ) {
      const step = Math.min(left, this.fill - this.at)
      this.at += step
      left -= step
    }
  }

  /** Consumes `count` bytes that `need` has buffered. The view is valid until the next read. */
  take(count: number): Uint8Array {
    this.at += count
    return this.kernel.bytes().subarray(this.at - count, this.at)
  }

  /** Consumes a buffered 32-bit integer. */
  int(): number {
    return viewOf(this.take(INT_BYTES)).getInt32(0)
  }

  /** Consumes and copies `count` bytes. If fewer remain, it returns those and sets `short`. */
  async readBytes(count: number): Promise<{ bytes: Uint8Array; short: boolean }> {
    const pieces: Uint8Array[] = []
    let left = Math.max(0, count)
    while (left > 0 && (await this.need(1))) {
      const piece = this.take(Math.min(left, this.fill - this.at))
      left -= piece.length
      pieces.push(piece.slice())
    }
    return { bytes: Buffer.concat(pieces), short: left > 0 }
  }

  /**
   * Reads one entry of the ACL table. Returns the problem if that fails. The size of an entry is not stored, so parsing
   * is retried with more input until the entry is complete or exceeds `maxLength`.
   */
  async aclEntry(maxLength: number): Promise<{ ref: bigint; list: AclList } | Pick<ReadProblem, 'kind' | 'value'>> {
    for (;;) {
      try {
        return this.bufferedAclEntry()
      } catch (error) {
        if (!(error instanceof FormatError)) throw error
        if (error.problem !== 'short') return { kind: 'length', value: this.intAt(error.offset) }
        const bufferedBytes = this.fill - this.at
        if (bufferedBytes > maxLength) return { kind: 'length', value: bufferedBytes }
      }
      if (!(await this.more())) return { kind: 'truncated' }
    }
  }

  /** Throws FormatError, and consumes nothing, if the entry is invalid or not fully buffered. */
  private bufferedAclEntry(): { ref: bigint; list: AclList } {
    const reader = juteReader(this.kernel.bytes(), this.at, this.fill)
    const ref = reader.long()
    const list = readAcls(reader)
    this.at = reader.at
    return { ref, list: list === null ? null : copyAcls(list) }
  }

  /** Consumes the first `count` znodes of the kernel's table, which end at `to`. */
  walked(to: number, count: number): void {
    this.at = to
    if (count > 0) this.before = this.kernel.table()[(count - 1) * ROW_WORDS + ROW.at]!
    this.updateChecksum()
  }

  /** Presents the first `count` rows of the kernel's table as a batch, without copying them. */
  batch(count: number, acls: AclTable): NodeBatch {
    const { kernel, base } = this.window
    const bytes = kernel.bytes()
    const { lines, usage } = kernel
    return { kind: 'nodes', bytes, view: viewOf(bytes), table: kernel.table(), count, base, acls, lines, usage }
  }

  /**
   * Classifies a znode with a null path. A server fails on a null path only after it has read the rest of the znode. A
   * truncation or an invalid data length is therefore reported first.
   */
  async nullPath(limit: number): Promise<ReadProblem> {
    const problem = { section: 'nodes', offset: this.offset } as const
    if (!(await this.need(LENGTH_FIELDS_BYTES))) return { kind: 'truncated', ...problem }
    const length = this.intAt(this.at + INT_BYTES)
    // The length -1 is valid, and stands for null data.
    if (length < -1 || length > limit) return { kind: 'length', value: length, ...problem }
    const isComplete = await this.need(LENGTH_FIELDS_BYTES + Math.max(0, length) + AFTER_DATA_BYTES)
    return { kind: isComplete ? 'null-path' : 'truncated', ...problem }
  }

  /** The invalid length of the path or the data at which framing stopped. */
  badLength(stop: number): number {
    const pathLength = this.intAt(this.at)
    return stop === NODE_STOP.badPathLength ? pathLength : this.intAt(this.at + INT_BYTES + pathLength)
  }

  private intAt(at: number): number {
    return viewOf(this.kernel.bytes()).getInt32(at)
  }

  /** Returns up to AFTER_BYTES of the remaining input. */
  private async bytesAfterNodes(): Promise<{ bytes: Uint8Array; adler: number; more: boolean; offset: number }> {
    this.before = NO_PREVIOUS_NODE
    this.updateChecksum()
    const more = await this.need(AFTER_BYTES + 1)
    const to = Math.min(this.fill, this.at + AFTER_BYTES)
    const bytes = this.kernel.bytes().slice(this.at, to)
    return { bytes, adler: this.adler, more, offset: this.offset }
  }

  /** Reads to the end of the input. `hasTrailer` means that the position is after the end marker of the znodes. */
  async finish(hasTrailer: boolean): Promise<Pick<SnapshotEnd, 'bytes' | 'trailer' | 'after' | 'lastBytes'>> {
    const after = hasTrailer ? await this.bytesAfterNodes() : null
    this.before = NO_PREVIOUS_NODE
    // The rest is read and discarded, which yields the size of the input and its last bytes.
    do this.at = this.fill
    while (await this.more())
    const trailer = after === null ? null : { ...readTrailer(after.bytes, after.adler), offset: after.offset }
    return { bytes: this.offset, trailer, after, lastBytes: this.lastBytes }
  }

  private updateChecksum(): void {
    // The position may have moved back into bytes that the checksum already covers.
    if (this.at <= this.checksumEnd) return
    this.adler = this.kernel.adler32(this.checksumEnd, this.at - this.checksumEnd, this.adler)
    this.checksumEnd = this.at
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
