/** Returns the closest candidate by edit distance, or undefined if that exceeds a third of the word's length. */
export function didYouMean(word: string, candidates: Iterable<string>): string | undefined {
  let bestCandidate: string | undefined
  let bestDistance = Math.max(1, Math.floor(word.length / 3)) + 1
  for (const candidate of candidates) {
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase(), bestDistance)
    if (distance < bestDistance) {
      bestCandidate = candidate
      bestDistance = distance
    }
  }
  return bestCandidate
}

/** A hint that names the closest candidate, or undefined if none is close. */
export function suggestionFor(word: string, candidates: Iterable<string>): string | undefined {
  const nearest = didYouMean(word, candidates)
  return nearest === undefined ? undefined : `Did you mean ${nearest}?`
}

/** Damerau-Levenshtein distance (adjacent swaps count one); `limit` or more means "too far". */
export function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) >= limit) return limit
  let rowBeforePrevious: number[] = []
  let previousRow = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1
      let distance = Math.min(previousRow[j]! + 1, row[j - 1]! + 1, previousRow[j - 1]! + cost)
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      if (isSwap) {
        distance = Math.min(distance, rowBeforePrevious[j - 2]! + 1)
      }
      row.push(distance)
    }
    rowBeforePrevious = previousRow
    previousRow = row
  }
  return previousRow[b.length]!
}
