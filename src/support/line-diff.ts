import { diffArrays } from 'diff'

export interface DiffLine {
  readonly sign: '-' | '+'
  readonly text: string
}

/** The search takes quadratic time in the number of changed lines, so it stops at this number. */
const MAX_EDITS = 2048

/** Returns the differing lines in order. Beyond MAX_EDITS, the whole changed range is shown as replaced. */
export function lineDiff(before: readonly string[], after: readonly string[]): DiffLine[] {
  let prefixLength = 0
  while (prefixLength < before.length && prefixLength < after.length && before[prefixLength] === after[prefixLength]) {
    prefixLength++
  }
  let suffixLength = 0
  const maxSuffix = Math.min(before.length, after.length) - prefixLength
  while (suffixLength < maxSuffix && before.at(-1 - suffixLength) === after.at(-1 - suffixLength)) suffixLength++
  const changedBefore = before.slice(prefixLength, before.length - suffixLength)
  const changedAfter = after.slice(prefixLength, after.length - suffixLength)
  // The ranges begin with different lines, so these have no line in common and need no search.
  const isTrivial = changedBefore.length * changedAfter.length <= 1
  const changes = isTrivial ? undefined : diffArrays(changedBefore, changedAfter, { maxEditLength: MAX_EDITS })
  if (changes === undefined) return [...withSign('-', changedBefore), ...withSign('+', changedAfter)]
  return changes.flatMap(({ added, removed, value }) => {
    if (added) return withSign('+', value)
    return removed ? withSign('-', value) : []
  })
}

function withSign(sign: '-' | '+', lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ sign, text }))
}
