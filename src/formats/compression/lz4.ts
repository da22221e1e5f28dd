/*
 * Decodes one LZ4 block. The libraries for Node are not used, because they are native modules or read only LZ4 frames.
 *
 *   block    => sequence* token length* literals
 *   sequence => token length* literals offset:uint16le length*     the token has both lengths; 15 means that more follows
 */
const MIN_MATCH = 4
const MAX_NIBBLE = 15
const MAX_BYTE = 255

/** Returns null unless the block is well-formed and decompresses to exactly `size` bytes. */
export function decodeLz4Block(input: Uint8Array, size: number): Uint8Array | null {
  const output = new Uint8Array(size)
  let at = 0
  let written = 0
  const readLength = (nibble: number): number => {
    let sum = nibble
    let hasMore = nibble === MAX_NIBBLE
    while (hasMore && at < input.length) {
      const byte = input[at++]!
      sum += byte
      hasMore = byte === MAX_BYTE
    }
    return sum
  }
  while (at < input.length) {
    const token = input[at++]!
    const literals = readLength(token >> 4)
    if (at + literals > input.length || written + literals > size) return null
    output.set(input.subarray(at, at + literals), written)
    at += literals
    written += literals

    // The last sequence has no match. The others copy earlier output, from a 2-byte offset back.
    if (at + 2 > input.length) break
    const offset = input[at++]! | (input[at++]! << 8)
    const end = written + readLength(token & MAX_NIBBLE) + MIN_MATCH
    if (offset === 0 || offset > written || end > size) return null
    for (; written < end; written++) output[written] = output[written - offset]!
  }
  return at === input.length && written === size ? output : null
}
