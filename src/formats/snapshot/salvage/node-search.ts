/*
 * Finds the next plausible znode (plausible.ts), or the end of the znodes, in a damaged snapshot. Only positions with a
 * length and a slash are examined, so damaged regions are skipped at memory speed.
 */

import { INT_BYTES, LONG_BYTES } from '../../jute/sizes.ts'
import { textOf } from '../../txnlog/filter.ts'
import type { SnapshotInput } from '../input.ts'
import { END_PATH_BYTES, SLASH } from '../node.ts'
import { type NodeBounds, pathLength, plausibleEnd } from '../plausible.ts'
import { SNAPSHOT_CHECKSUM_BYTES, TRAILER_BYTES } from '../trailer.ts'
import { pathAt } from './root-search.ts'

export type MatchKind = 'node' | 'end'

export interface NodeSearchOptions extends NodeBounds {
  /** Every byte is verified, so plausibility checks are skipped. */
  readonly trusted: boolean
  /** The offsets at which bytes are missing. The list grows during reading. */
  readonly breaks: readonly number[]
}

export class NodeSearch {
  private readonly input: SnapshotInput
  private readonly options: NodeSearchOptions

  constructor(input: SnapshotInput, options: NodeSearchOptions) {
    this.input = input
    this.options = options
  }

  /** Advances to the next match, trying the damaged znode's declared size first. Returns undefined at the end. */
  async findNext(declaredNodeBytes: number | undefined): Promise<MatchKind | undefined> {
    const { input } = this
    if (declaredNodeBytes !== undefined) {
      const match = await this.foundAt(declaredNodeBytes)
      if (match !== undefined) {
        await input.skip(declaredNodeBytes)
        return match
      }
    }
    // Search from the next byte on. Each slash may begin a path, whose znode then starts four bytes earlier.
    input.at = Math.min(input.at + 1, input.fill)
    for (;;) {
      const bytes = input.kernel.bytes()
      const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, input.fill)
      const slashAt = buffer.indexOf(SLASH, input.at + INT_BYTES)
      if (slashAt < 0) {
        // The last four bytes stay buffered, because they may be the length of a path that has not been read yet.
        input.at = Math.max(input.at, input.fill - INT_BYTES)
        if (await input.more()) continue
        input.at = input.fill
        return undefined
      }
      input.at = slashAt - INT_BYTES
      const match = await this.foundAt(0)
      if (match !== undefined) return match
      input.at++
    }
  }

  /** Classifies the bytes that are `skip` bytes ahead. Undefined if they are neither a znode nor the end marker. */
  async foundAt(skip: number): Promise<MatchKind | undefined> {
    const { input, options } = this
    const start = await input.peek(skip, END_PATH_BYTES)
    if (start === undefined) return undefined
    const length = start.view.getUint32(start.at)
    // The only path of length 1 is the end marker "/".
    if (length === 1) return (await this.isEnd(skip, false)) ? 'end' : undefined
    if (length === 0 || length > options.maxLength) return undefined
    // Check the leading slash before reading any further.
    if (start.bytes[start.at + INT_BYTES] !== SLASH) return undefined
    const end = await plausibleEnd(input, skip, length, options)
    return end === undefined || this.spansBreak(input.offset + skip, input.offset + end) ? undefined : 'node'
  }

  /** Whether the "/" that ends the znodes is at `skip`. Less evidence is needed where a znode should start. */
  async isEnd(skip: number, isAtNodeBoundary: boolean): Promise<boolean> {
    const { input, options } = this
    if (isAtNodeBoundary && options.trusted) return true
    // If no more than a trailer follows, an expected end marker is accepted even if the checksum is damaged.
    const exceedsTrailer = (await input.peek(skip, END_PATH_BYTES + TRAILER_BYTES + 1)) !== undefined
    if (!exceedsTrailer && isAtNodeBoundary) return true
    const peeked = await input.peek(skip, END_PATH_BYTES + SNAPSHOT_CHECKSUM_BYTES)
    if (peeked === undefined) return false
    const isEndMarkerAt = (position: number) =>
      peeked.view.getUint32(position) === 1 && peeked.view.getUint8(position + INT_BYTES) === SLASH
    // The end marker is followed by a checksum and a second "/".
    return isEndMarkerAt(peeked.at) && isEndMarkerAt(peeked.at + END_PATH_BYTES + LONG_BYTES)
  }

  /** The path at the read position, or null if it is implausible. */
  async claimedPath(): Promise<string | null> {
    const { input, options } = this
    const length = await pathLength(input, options.maxLength)
    const path = length === undefined ? undefined : await pathAt(input, input.offset, length)
    return path === undefined ? null : textOf(path)
  }

  /** Whether bytes are missing between these two offsets. */
  spansBreak(from: number, to: number): boolean {
    const { breaks } = this.options
    return breaks.some((at) => at > from && at < to)
  }
}
