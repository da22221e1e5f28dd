/* Encodes the items of an ncdu export as JSON. The format is described in ncdu-file.ts. */

/** Receives the JSON text of the item in chunks of about 1 MiB. */
export type WriteItem = (bytes: Uint8Array) => void

const CHUNK_BYTES = 1 << 20
/** The overhead per item: brackets, field names and two sizes. */
const ITEM_OVERHEAD_BYTES = 80
/** The length of a JSON escape such as \u0001. */
const MAX_ESCAPE_BYTES = 6
const COMMA = Buffer.from(',\n ')
const NAME = Buffer.from('{"name":')
const ASIZE = Buffer.from(',"asize":')
const DSIZE = Buffer.from(',"dsize":')
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const CLOSE_BRACE = 0x7d
const QUOTE = 0x22
const BACKSLASH = 0x5c
const DIGIT_ZERO = 0x30

/** Writes the items of a tree, parents before children. */
interface NcduItems {
  /** `level` is 0 for the top item, and at most one more than the previous level. The name is at [from, to). */
  item(level: number, bytes: Uint8Array, from: number, to: number, size: number): void
  end(): void
}

/** Writes bytes into one buffer, so that an ordinary znode needs no string. */
export function ncduItems(write: WriteItem): NcduItems {
  // A chunk is written only once it is full, so the buffer needs room beyond it.
  let output = Buffer.allocUnsafe(2 * CHUNK_BYTES)
  let at = 0
  let level = -1
  /** The index of the space before the previous item. It becomes a bracket if that item has a child. */
  let bracketSlot = 0
  const put = (text: Buffer): void => {
    for (let i = 0; i < text.length; i++) output[at++] = text[i]!
  }
  const putNumber = (value: number): void => {
    let digits = 1
    for (let rest = value; rest >= 10; rest = Math.floor(rest / 10)) digits++
    at += digits
    for (let i = at - 1, rest = value; i >= at - digits; i--, rest = Math.floor(rest / 10)) {
      output[i] = DIGIT_ZERO + (rest % 10)
    }
  }
  const makeRoom = (neededBytes: number): void => {
    if (at >= CHUNK_BYTES) {
      write(output.subarray(0, at))
      at = 0
    }
    if (at + neededBytes <= output.length) return
    const largerBuffer = Buffer.allocUnsafe(2 * (at + neededBytes))
    output.copy(largerBuffer, 0, 0, at)
    output = largerBuffer
  }
  const putName = (bytes: Uint8Array, from: number, to: number): void => {
    const start = at
    output[at++] = QUOTE
    for (let i = from; i < to; i++) {
      const byte = bytes[i]!
      const isPrintableAscii = byte >= 0x20 && byte <= 0x7e
      if (!isPrintableAscii || byte === QUOTE || byte === BACKSLASH) {
        at = start
        at += output.write(JSON.stringify(Buffer.from(bytes.subarray(from, to)).toString()), at)
        return
      }
      output[at++] = byte
    }
    output[at++] = QUOTE
  }
  return {
    item(itemLevel, bytes, from, to, size) {
      if (itemLevel > level) output[bracketSlot] = OPEN_BRACKET
      else for (; level > itemLevel; level--) output[at++] = CLOSE_BRACKET
      // Each open level needs a closing bracket.
      makeRoom(ITEM_OVERHEAD_BYTES + MAX_ESCAPE_BYTES * (to - from) + itemLevel)
      if (itemLevel > 0) put(COMMA)
      else output[at++] = OPEN_BRACKET
      bracketSlot = at - 1
      level = itemLevel
      put(NAME)
      putName(bytes, from, to)
      if (size > 0) {
        put(ASIZE)
        putNumber(size)
        put(DSIZE)
        putNumber(size)
      }
      output[at++] = CLOSE_BRACE
    },
    end() {
      // The last item has no bracket to close, unless it is the top item.
      for (let left = Math.max(1, level); left > 0; left--) output[at++] = CLOSE_BRACKET
      write(output.subarray(0, at))
    },
  }
}
