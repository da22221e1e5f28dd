/* Merges several logs into one stream in the order of time, with one batch of lines of each log in memory. */

import type { Batches, ServerLine } from './lines.ts'

interface Cursor {
  readonly batches: AsyncIterator<readonly ServerLine[]>
  lines: readonly ServerLine[]
  at: number
}

/** Each log keeps its own order. At equal times the current log continues, so that a stack trace stays together. */
export async function* mergeByTime(logs: readonly Batches[]): AsyncGenerator<readonly ServerLine[]> {
  const cursors = logs.map((log): Cursor => ({ batches: log[Symbol.asyncIterator](), lines: [], at: 0 }))
  const timeAt = ({ lines, at }: Cursor): number => lines[at]!.timeMs
  try {
    const hasLines = await Promise.all(cursors.map(refill))
    const activeCursors = cursors.filter((_, i) => hasLines[i])
    let current = activeCursors[0]
    while (current !== undefined && activeCursors.length > 1) {
      // Takes the earliest line of all logs until one log has none left in memory. That log must be refilled before
      // the merge continues, because its next line may be the earliest.
      const batch: ServerLine[] = []
      do {
        for (const other of activeCursors) {
          if (timeAt(other) < timeAt(current)) current = other
        }
        batch.push(current.lines[current.at++]!)
      } while (current.at < current.lines.length)
      yield batch
      if (await refill(current)) continue
      activeCursors.splice(activeCursors.indexOf(current), 1)
      current = activeCursors[0]
    }
    if (current !== undefined) yield* remainingLines(current)
  } finally {
    await Promise.allSettled(cursors.map(({ batches }) => batches.return?.()))
  }
}

/** The last log has nothing to be merged with. */
async function* remainingLines(cursor: Cursor): Batches {
  yield cursor.lines.slice(cursor.at)
  while (await refill(cursor)) yield cursor.lines
}

/** Returns false at the end of the log. */
async function refill(cursor: Cursor): Promise<boolean> {
  for (let next = await cursor.batches.next(); !next.done; next = await cursor.batches.next()) {
    cursor.lines = next.value
    cursor.at = 0
    if (cursor.lines.length > 0) return true
  }
  return false
}

const REMEMBERED_LINES = 1000

/** A server often writes each line both to its console and to a file. The returned test passes only the first copy. */
export function firstCopies(): (line: ServerLine) => boolean {
  // Two generations bound the memory, and always cover the last REMEMBERED_LINES lines.
  let recentLines = new Map<string, ServerLine>()
  let olderLines = recentLines
  return (line) => {
    const twin = recentLines.get(line.text) ?? olderLines.get(line.text)
    if (twin !== undefined && twin.timeMs === line.timeMs && twin.source !== line.source) return false
    recentLines.set(line.text, line)
    if (recentLines.size >= REMEMBERED_LINES) {
      olderLines = recentLines
      recentLines = new Map()
    }
    return true
  }
}
