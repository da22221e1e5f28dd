import { openSource } from './byte-source.ts'

const CHUNK_BYTES = 1 << 20
/** Longer lines are truncated. */
const MAX_LINE_LENGTH = 1 << 20

/** Yields the lines of a text file, which may be compressed, without terminators. Throws `input.*`. */
export async function* readLines(file: string, signal: AbortSignal): AsyncGenerator<string> {
  await using source = await openSource(file, signal)
  const decoder = new TextDecoder()
  const piece = new Uint8Array(CHUNK_BYTES)
  let rest = ''
  for (;;) {
    const count = await source.read(piece)
    const lines = (rest + decoder.decode(piece.subarray(0, count), { stream: count > 0 })).split('\n')
    rest = lines.pop()!
    yield* lines
    if (count === 0) break
    rest = rest.slice(0, MAX_LINE_LENGTH)
  }
  if (rest !== '') yield rest
}
