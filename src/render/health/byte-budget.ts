/* Fits text into a number of UTF-8 bytes, for monitoring systems that limit the output of a check. */

/** Counts one separator byte after each part. */
export const joinedBytes = (parts: readonly string[]): number =>
  parts.reduce((sum, part) => sum + Buffer.byteLength(part) + 1, 0)

/** The leading parts that fit into `bytes`, including their separators. */
export function takeWithinBytes(parts: readonly string[], bytes: number): readonly string[] {
  let usedBytes = 0
  for (const [index, part] of parts.entries()) {
    usedBytes += joinedBytes([part])
    if (usedBytes > bytes) return parts.slice(0, index)
  }
  return parts
}

export function truncated(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(Math.floor(bytes) - '...'.length))
  return `${text.slice(0, read)}...`
}
