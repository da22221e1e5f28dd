/* Buffered reading of a snapshot: a cursor in the kernel's memory, with lookahead and a running checksum. */

import { INT_BYTES } from '../jute/sizes.ts'
import { type ReadBytes, Window } from '../kernel/kernel.ts'
import type { AclTable } from './acls.ts'
import { FIRST_FREE, ROW, ROW_WORDS, type SnapshotKernel } from './kernel/kernel.ts'
import { END_PATH_BYTES } from './node.ts'
import type { NodeBatch, SnapshotEnd } from './scan.ts'
import { readTrailer } from './trailer.ts'

/** How much of the data after the znodes is kept. */
const AFTER_BYTES = 64 << 10
/** Lookahead up to this distance is buffered. Beyond it, only the requested bytes are read. */
const MAX_BUFFERED_LOOKAHEAD = 2 << 20
/** The value of `before` if no previous znode is buffered. No znode can start at index 0 of the kernel's memory. */
export const NO_PREVIOUS_NODE = 0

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
    for (let left = count; left > 0 && (await this.need(1));) {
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

  /** The 32-bit integer at a position in the kernel's memory. Nothing is consumed. */
  intAt(at: number): number {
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
