import { diffArrays } from 'diff'

export interface DiffLine {
  readonly sign: '-' | '+'
  readonly text: string
}

/** The search takes quadratic time in the number of changed lines, so it stops at this number. */
const MAX_EDITS = 2048

/** Returns the differing lines in order. Beyond MAX_EDITS, the whole changed range is shown as replaced. */
export function lineDiff(before: readonly string[], after: readonly string[]): DiffLine[] {
  let start = 0
  while (start < before.length && start < after.length && before[start] === after[start]) start++
  let end = 0
  const maxSuffix = Math.min(before.length, after.length) - start
  while (end < maxSuffix && before.at(-1 - end) === after.at(-1 - end)) end++
  const left = before.slice(start, before.length - end)
  const right = after.slice(start, after.length - end)
  const changes = diffArrays(left, right, { maxEditLength: MAX_EDITS })
  if (changes === undefined) return [...withSign('-', left), ...withSign('+', right)]
  return changes.flatMap(({ added, removed, value }) => {
    if (added) return withSign('+', value)
    return removed ? withSign('-', value) : []
  })
}

function withSign(sign: '-' | '+', lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ sign, text }))
}
