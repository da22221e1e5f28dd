/* Arithmetic on ranges of zxids. A range includes both of its ends. */

interface Range {
  readonly first: bigint
  readonly last: bigint
}

/** For example, 1 to 9 without 4 to 6 leaves 1 to 3 and 7 to 9. */
export function subtractRanges(range: Range, removedRanges: readonly Range[]): readonly Range[] {
  let remaining: readonly Range[] = [range]
  for (const removed of removedRanges) remaining = remaining.flatMap((part) => subtractRange(part, removed))
  return remaining
}

function subtractRange(range: Range, removed: Range): readonly Range[] {
  if (!overlaps(range, removed)) return [range]
  const before = { first: range.first, last: removed.first - 1n }
  const after = { first: removed.last + 1n, last: range.last }
  return [before, after].filter(({ first, last }) => first <= last)
}

export function overlaps(a: Range, b: Range): boolean {
  return a.first <= b.last && b.first <= a.last
}
