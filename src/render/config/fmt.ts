import type { FileDiff } from '../../change/files/write.ts'
import { getOrInsert } from '../../support/group.ts'
import { printable, type Style } from '../common/style.ts'

/** The lines that change, as in a unified diff without context. */
export function fmtText(diffs: readonly FileDiff[], style: Style): string {
  return diffs
    .map(
      ({ file, before, after }) =>
        `${style.color.bold(printable(file))}\n${[...changes(before, after, style)].join('')}`,
    )
    .join('')
}

/** Formatting preserves line order, so one pass over both versions finds the equal lines. */
function* changes(before: readonly string[], after: readonly string[], style: Style): Generator<string> {
  const removed = (line: string) => `${style.color.red(`-${printable(line)}`)}\n`
  const added = (line: string) => `${style.color.green(`+${printable(line)}`)}\n`
  const positions = new Map<string, { readonly at: number[]; used: number }>()
  for (const [i, line] of after.entries()) {
    getOrInsert(positions, line, () => ({ at: [], used: 0 })).at.push(i)
  }
  const next = (line: string, from: number): number | undefined => {
    const occurrences = positions.get(line)
    if (occurrences === undefined) return undefined
    while (occurrences.at[occurrences.used]! < from) occurrences.used++
    return occurrences.at[occurrences.used]
  }
  let at = 0
  const pending: string[] = []
  for (const line of before) {
    const same = next(line, at)
    if (same === undefined || same >= at + MAX_LOOKAHEAD) {
      pending.push(removed(line))
      continue
    }
    yield* pending.splice(0)
    yield* after.slice(at, same).map(added)
    at = same + 1
  }
  yield* pending
  yield* after.slice(at).map(added)
}

/** An identical line that is further away than this does not count as a match. */
const MAX_LOOKAHEAD = 20
