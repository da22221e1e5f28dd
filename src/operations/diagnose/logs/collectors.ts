/* Splits the output of a log collector, such as journald or a container platform, into lines. */

import { LineBuffer } from './source.ts'

/** Each line keeps its line feed. */
export async function* linesOf(output: AsyncIterable<Buffer>): AsyncGenerator<readonly string[]> {
  const buffer = new LineBuffer()
  const split = (text: string): readonly string[] => text.match(/[^\n]*\n/g) ?? []
  for await (const bytes of output) yield split(buffer.add(bytes))
  yield split(buffer.finish())
}
