/* Selects the fewest pieces that contain every transaction, and trims their overlap. */
import { maxOf } from '../support/bigint.ts'
import type { LogEntry } from './format.ts'
import type { Piece } from './history.ts'

/** A piece that stores two small numbers instead of two zxids, which halves its size. */
class TrimmedLog implements Piece {
  readonly log: LogEntry
  readonly #firstOffset: number
  readonly #lastOffset: number

  constructor(log: LogEntry, fromZxid: bigint, toZxid: bigint) {
    const { zxid } = log.first
    this.log = log
    this.#firstOffset = Number(fromZxid - zxid)
    this.#lastOffset = Number(toZxid - zxid)
  }

  get fromZxid(): bigint {
    return this.log.first.zxid + BigInt(this.#firstOffset)
  }

  get toZxid(): bigint {
    return this.log.first.zxid + BigInt(this.#lastOffset)
  }
}

export class Cover {
  readonly #chosenPieces: Piece[] = []
  /** The first zxid that no chosen piece contains. */
  #nextZxid = 0n
  /** The candidate with the highest end zxid among those that start at or before `#nextZxid`. */
  #bestLog: LogEntry | undefined
  #bestZxid = 0n

  /** The candidates must come in the order of `fromZxid`. */
  add(log: LogEntry, fromZxid: bigint, toZxid: bigint): void {
    if (fromZxid > this.#nextZxid) this.#choose()
    if (this.#bestLog !== undefined && toZxid <= this.#bestZxid) return

    // Without a candidate, no log has the transactions before `fromZxid`, so that gap is skipped.
    if (this.#bestLog === undefined) this.#nextZxid = maxOf(this.#nextZxid, fromZxid)
    this.#bestLog = log
    this.#bestZxid = toZxid
  }

  end(): Piece[] {
    this.#choose()
    return this.#chosenPieces
  }

  #choose(): void {
    if (this.#bestLog !== undefined && this.#bestZxid >= this.#nextZxid) {
      this.#chosenPieces.push(new TrimmedLog(this.#bestLog, this.#nextZxid, this.#bestZxid))
      this.#nextZxid = this.#bestZxid + 1n
    }
    this.#bestLog = undefined
  }
}
