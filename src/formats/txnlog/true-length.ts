/*
 * Finds the payload length of the record at the window's head without trusting its length field. Each position at which
 * the next record could start is a candidate end, and the stored checksum decides among them.
 */

import type { Window } from '../kernel/kernel.ts'
import { END_MARK, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from './ops.ts'

/** The maximum read-ahead in bytes when searching for the true length. */
const READ_AHEAD = 32 << 20
/** The maximum number of candidate ends per record. This bounds the time spent on a heavily damaged log. */
const MAX_CANDIDATE_ENDS = 64
export const END_MARK_BYTES = 1

/**
 * Finds the length at which the stored checksum matches and a record can end: at an end marker followed by a plausible
 * record head, only zeros, or the end of the input. The checksum is extended from one candidate to the next.
 */
export async function findTrueLength(
  window: Window,
  limit: number,
  storedChecksum: number,
  readMore: () => Promise<boolean>,
): Promise<number | undefined> {
  const { kernel } = window
  const maxLength = Math.min(limit, READ_AHEAD)
  const lastSearchStart = maxLength + END_MARK_BYTES
  const checksum = new RunningChecksum(window, storedChecksum, maxLength)

  // The search for the next record's head counts from the payload, because reading moves the window.
  let searchStart = TXN_HEADER_BYTES + END_MARK_BYTES
  for (let tries = 0; tries < MAX_CANDIDATE_ENDS && searchStart <= lastSearchStart;) {
    const payloadAt = window.head + RECORD_HEAD_BYTES
    const nextRecordAt = kernel.search(payloadAt + searchStart, window.fill, limit)
    if (nextRecordAt + RECORD_HEAD_BYTES > window.fill) {
      // No complete head is buffered. The last bytes may be the start of one, so they are searched again.
      searchStart = Math.max(searchStart, window.fill - payloadAt - RECORD_HEAD_BYTES + 1)
      // Stop at the payload limit, because the window may have no space for more.
      if (searchStart <= lastSearchStart && (await readMore())) continue
      return lengthAsLastRecord(window, checksum, lastSearchStart)
    }
    const length = nextRecordAt - payloadAt - END_MARK_BYTES
    if (checksum.advanceAndMatch(length)) return length
    searchStart = nextRecordAt - payloadAt + 1
    tries++
  }
  // The loop has either passed the longest possible payload, or given up after too many candidates.
  return searchStart > lastSearchStart ? lengthAsLastRecord(window, checksum, lastSearchStart) : undefined
}

/** The length if this is the last record, whose end marker is then the last nonzero byte. */
function lengthAsLastRecord(window: Window, checksum: RunningChecksum, lastSearchStart: number): number | undefined {
  const payloadAt = window.head + RECORD_HEAD_BYTES
  const end = Math.min(window.fill, payloadAt + lastSearchStart + RECORD_HEAD_BYTES)
  const endOfNonZero = window.kernel.endOfNonZero(payloadAt, end)
  const isAtEnd = end - endOfNonZero >= RECORD_HEAD_BYTES || (window.ended && end === window.fill)
  const length = endOfNonZero - END_MARK_BYTES - payloadAt
  return isAtEnd && checksum.advanceAndMatch(length) ? length : undefined
}

/** The checksum of a growing prefix of the payload, so that each byte is summed only once. */
class RunningChecksum {
  readonly #window: Window
  readonly #storedChecksum: number
  readonly #maxLength: number
  /** An Adler-32 starts at 1. */
  #checksum = 1
  #summedBytes = 0

  constructor(window: Window, storedChecksum: number, maxLength: number) {
    this.#window = window
    this.#storedChecksum = storedChecksum
    this.#maxLength = maxLength
  }

  /** Whether an end marker follows a payload of this length, and the checksum matches. Lengths must ascend. */
  advanceAndMatch(length: number): boolean {
    const { kernel, head } = this.#window
    const payloadAt = head + RECORD_HEAD_BYTES
    if (length < TXN_HEADER_BYTES || length > this.#maxLength) return false
    if (kernel.bytes()[payloadAt + length] !== END_MARK) return false

    this.#checksum = kernel.adler32(payloadAt + this.#summedBytes, length - this.#summedBytes, this.#checksum)
    this.#summedBytes = length
    return this.#checksum === this.#storedChecksum
  }
}
