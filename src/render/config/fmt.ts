import type { FileDiff } from '../../change/files/write.ts'
import { printable, type Style } from '../common/style.ts'

/** The lines that change, as in a unified diff without context. */
export function fmtText(diffs: readonly FileDiff[], style: Style): string {
  return diffs.flatMap((diff) => [`${style.color.bold(printable(diff.file))}\n`, ...changedLines(diff, style)]).join('')
}

/** Formatting preserves line order, so one pass over both versions finds the equal lines. */
function* changedLines({ before, after }: FileDiff, style: Style): Generator<string> {
  const removedLine = (line: string) => `${style.color.red(`-${printable(line)}`)}\n`
  const addedLine = (line: string) => `${style.color.green(`+${printable(line)}`)}\n`
  let at = 0
  for (const line of before) {
    const matchOffset = after.slice(at, at + MAX_LOOKAHEAD).indexOf(line)
    if (matchOffset < 0) {
      yield removedLine(line)
      continue
    }
    yield* after.slice(at, at + matchOffset).map(addedLine)
    at += matchOffset + 1
  }
  yield* after.slice(at).map(addedLine)
}

/** An identical line that is further away than this does not count as a match. */
const MAX_LOOKAHEAD = 20
