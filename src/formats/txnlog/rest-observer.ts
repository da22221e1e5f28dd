import type { Window } from '../kernel/kernel.ts'
import { RECORD_HEAD_BYTES } from './ops.ts'

/** Collects facts about the bytes from the window's head on, before the search for records discards them. */
export class RestObserver {
  /** The file offset after the last nonzero byte. */
  endOfNonZero: number
  /** The byte at which the unreadable record should end, once it has been read. */
  endMark: number | null = null
  /** The Adler-32 of that record's payload. It is computed only if the payload exceeds the limit. */
  payloadChecksum = 1
  private readonly window: Window
  private readonly payloadBytes: number
  private readonly exceedsLimit: boolean
  /** File offsets, because reading moves the window. */
  private readonly markOffset: number
  private observedOffset: number

  /** `payloadBytes` is the length that the record at the window's head declares. */
  constructor(window: Window, payloadBytes: number, limit: number) {
    const start = window.base + window.head
    this.window = window
    this.payloadBytes = payloadBytes
    this.exceedsLimit = payloadBytes > limit
    this.markOffset = start + RECORD_HEAD_BYTES + payloadBytes
    this.endOfNonZero = start
    this.observedOffset = start
    this.observeNewBytes()
  }

  async readMore(): Promise<boolean> {
    const hasMore = await this.window.more()
    this.observeNewBytes()
    return hasMore
  }

  private observeNewBytes(): void {
    const { kernel, base, fill } = this.window
    const newBytesAt = this.observedOffset - base
    const nonZeroEnd = kernel.endOfNonZero(newBytesAt, fill)
    if (nonZeroEnd > newBytesAt) this.endOfNonZero = base + nonZeroEnd

    const markAt = this.markOffset - base
    if (this.payloadBytes > 0 && markAt >= newBytesAt && markAt < fill) this.endMark = kernel.bytes()[markAt]!

    const payloadFrom = Math.max(newBytesAt, markAt - this.payloadBytes)
    const payloadTo = Math.min(fill, markAt)
    if (this.exceedsLimit && payloadFrom < payloadTo) {
      this.payloadChecksum = kernel.adler32(payloadFrom, payloadTo - payloadFrom, this.payloadChecksum)
    }
    this.observedOffset = base + fill
  }
}
