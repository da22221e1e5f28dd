/*
 * Keeps the most recently set values of znodes, up to a limit on their total size. The values are appended to one
 * buffer, because millions of small arrays or strings would spend most of the time in the garbage collector.
 */

/** What keeping one value costs beyond its bytes. */
const OVERHEAD_BYTES = 128
/** The buffer is compacted when the released values exceed this and a quarter of the kept ones. */
const MIN_GARBAGE_BYTES = 1 << 20
const NOT_KEPT = -1

/** Where the value of a znode is kept. */
export class ValueHolder {
  /** The index among the holders. */
  entry = NOT_KEPT
  from = 0
  to = 0
}

const costOf = ({ from, to }: ValueHolder): number => to - from + OVERHEAD_BYTES

export class KeptValues {
  /** The number of values that were dropped to stay within the limit. */
  evictedCount = 0
  readonly #limitBytes: number
  readonly #buffer: Buffer
  /** In the order of their values in the buffer. A released value leaves a hole. */
  #holders: (ValueHolder | undefined)[] = []
  #oldestEntry = 0
  #end = 0
  #keptBytes = 0
  #garbageBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
    // Pages that are never written take no memory.
    this.#buffer = Buffer.allocUnsafeSlow(limitBytes + Math.ceil(limitBytes / 4) + MIN_GARBAGE_BYTES)
  }

  /** A copy of the value; undefined if it is not kept. */
  get({ entry, from, to }: ValueHolder): Buffer | undefined {
    if (entry === NOT_KEPT) return undefined
    const copy = Buffer.allocUnsafe(to - from)
    this.#buffer.copy(copy, 0, from, to)
    return copy
  }

  /** The holder must have no value. */
  keep(holder: ValueHolder, value: Uint8Array): void {
    const cost = value.length + OVERHEAD_BYTES
    if (cost > this.#limitBytes) {
      this.evictedCount++
      return
    }
    while (this.#keptBytes + cost > this.#limitBytes) this.#evictOldest()
    if (this.#garbageBytes > this.#keptBytes / 4 + MIN_GARBAGE_BYTES) this.#compact()

    this.#buffer.set(value, this.#end)
    this.#append(holder, value.length)
    this.#keptBytes += cost
  }

  release(holder: ValueHolder): void {
    if (holder.entry === NOT_KEPT) return
    this.#holders[holder.entry] = undefined
    holder.entry = NOT_KEPT
    this.#keptBytes -= costOf(holder)
    this.#garbageBytes += costOf(holder)
  }

  #append(holder: ValueHolder, length: number): void {
    holder.entry = this.#holders.push(holder) - 1
    holder.from = this.#end
    this.#end += length
    holder.to = this.#end
  }

  #evictOldest(): void {
    while (this.#holders[this.#oldestEntry] === undefined) this.#oldestEntry++
    this.release(this.#holders[this.#oldestEntry]!)
    this.evictedCount++
  }

  #compact(): void {
    const holders = this.#holders
    this.#holders = []
    this.#oldestEntry = 0
    this.#end = 0
    this.#garbageBytes = 0
    for (const holder of holders) {
      if (holder === undefined) continue
      this.#buffer.copyWithin(this.#end, holder.from, holder.to)
      this.#append(holder, holder.to - holder.from)
    }
  }
}
