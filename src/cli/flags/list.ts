/**
 * Returns the comma-separated lists passed with `flag`. A value with commas is one list. Several values without commas
 * after one flag also form one list. This reads the raw arguments because oclif merges the values of all occurrences.
 */
export function listsOf(words: readonly string[], flag: string): readonly string[] {
  const end = words.indexOf('--')
  const optionWords = end === -1 ? words : words.slice(0, end)
  const lists: string[] = []
  for (const [i, word] of optionWords.entries()) {
    if (word.startsWith(`${flag}=`)) lists.push(word.slice(flag.length + 1))
    if (word !== flag) continue
    const next = optionWords.findIndex((other, j) => j > i && other.startsWith('-'))
    const values = optionWords.slice(i + 1, next === -1 ? undefined : next)
    if (values.some((value) => value.includes(','))) lists.push(...values)
    else lists.push(values.join(','))
  }
  return lists
}
