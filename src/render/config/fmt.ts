import type { FileDiff } from '../../change/files/write.ts'
import { printable, type Style } from '../common/style.ts'

/** The lines that change, as in a unified diff without context. */
export function fmtText(diffs: readonly FileDiff[], style: Style): string {
  return diffs.flatMap((diff) => [`${style.color.bold(printable(diff.file))}\n`, ...changes(diff, style)]).join('')
}

/** Formatting preserves line order, so one pass over both versions finds the equal lines. */
function* changes({ before, after }: FileDiff, style: Style): Generator<string> {
  const removed = (line: string) => `${style.color.red(`-${printable(line)}`)}\n`
  const added = (line: string) => `${style.color.green(`+${printable(line)}`)}\n`
  let at = 0
  for (const line of before) {
    const skipped = after.slice(at, at + MAX_LOOKAHEAD).indexOf(line)
    if (skipped < 0) yield removed(line)
    else yield* after.slice(at, at + skipped).map(added)
    at += skipped + 1
  }
  yield* after.slice(at).map(added)
}

/** An identical line that is further away than this does not count as a match. */
const MAX_LOOKAHEAD = 20
