/** The position of the first occurrence of `needle` in [from, to), or `to`. The needle may have any length. */
export function findBytes(bytes: Uint8Array, from: number, to: number, needle: Uint8Array): number {
  const at = Buffer.from(bytes.buffer, bytes.byteOffset + from, to - from).indexOf(needle)
  return at === -1 ? to : from + at
}
