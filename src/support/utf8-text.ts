/** The method behind `Buffer.toString`. It accepts any Uint8Array, and wrapping one in a Buffer triples the time. */
const { utf8Slice } = Buffer.prototype as { utf8Slice(this: Uint8Array, from: number, to: number): string }

/** Decodes a ustring, or the bytes in [from, to). Invalid UTF-8 becomes U+FFFD, as in the server. */
export function textOf(text: Uint8Array, from = 0, to = text.length): string {
  return utf8Slice.call(text, from, to)
}
