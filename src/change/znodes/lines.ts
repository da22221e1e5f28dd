import { openSource } from '../../io/byte-source.ts'
import { LIMITS, tooLarge } from '../../support/limits.ts'

const PIECE_BYTES = 256 << 10
const LINE_FEED = 0x0a

export const isCompleteLine = (line: Buffer): boolean => line.at(-1) === LINE_FEED

/**
 * The lines of a file, pipe or compressed file, in batches. Each line includes its line feed; only the last may lack
 * one. Throws `input.*`.
 */
export async function* readLineBatches(file: string, signal?: AbortSignal): AsyncGenerator<readonly Buffer[]> {
  await using source = await openSource(file, signal)
  let partial: Buffer[] = []
  let partialBytes = 0
  for (;;) {
    const buffer = Buffer.allocUnsafe(PIECE_BYTES)
    const piece = buffer.subarray(0, await source.read(buffer))
    if (piece.length === 0) break
    const { lines, restOffset } = splitLines(piece)
    if (lines.length > 0 && partialBytes > 0) {
      lines[0] = Buffer.concat([...partial, lines[0]!])
      partial = []
      partialBytes = 0
    }
    if (restOffset < piece.length) partial.push(Buffer.from(piece.subarray(restOffset)))
    partialBytes += piece.length - restOffset
    if (partialBytes > LIMITS.znodeLine.bytes) throw tooLarge(file, LIMITS.znodeLine)
    yield lines
  }
  if (partialBytes > 0) yield [Buffer.concat(partial)]
}

/** The complete lines of a piece, and the offset of what follows them. */
function splitLines(piece: Buffer): { readonly lines: Buffer[]; readonly restOffset: number } {
  const lines: Buffer[] = []
  let start = 0
  for (let end = piece.indexOf(LINE_FEED); end !== -1; end = piece.indexOf(LINE_FEED, start)) {
    lines.push(piece.subarray(start, end + 1))
    start = end + 1
  }
  return { lines, restOffset: start }
}
