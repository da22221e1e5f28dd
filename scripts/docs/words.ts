/* The tables of docs/words.md, from the table that runs the words. */
import { FLAGS, type Row, SYNONYMS, TOPIC_WORDS, WORDS } from '../../src/support/words/table.ts'
import { table } from './reference.ts'

const PLACEHOLDERS: Readonly<Record<string, string>> = {
  '': 'VALUE',
  ',': 'VALUE…',
  1: 'ARG1',
  2: 'ARG2',
}

const code = (text: string): string => `\`${text.replace(/\{([\w,]*)\}/g, (_, key: string) => PLACEHOLDERS[key]!)}\``
const codeList = (spellings: string): string => spellings.split(', ').map(code).join(', ')

/** One row for each meaning. Advice and empty meanings are left out, because they run nothing. */
function meaningRows(rows: readonly Row[]): string[][] {
  const spellingsByMeaning = new Map<string, string[]>()
  for (const [spellings, meaning] of rows) {
    if (typeof meaning !== 'string' || meaning === '') continue
    const general = meaning.replace(/--command [a-z]{4} /, '--command WORD ')
    spellingsByMeaning.getOrInsertComputed(general, () => []).push(spellings)
  }
  return [...spellingsByMeaning].map(([meaning, spellings]) => [codeList(spellings.join(', ')), code(meaning)])
}

export const wordsTable = (): string => table(['words', 'meaning'], meaningRows([...WORDS, ...TOPIC_WORDS]))

export function flagsTable(): string {
  const rows = Object.entries(FLAGS).flatMap(([command, own]) =>
    meaningRows(own).map((row) => [command === '*' ? 'any' : code(command), ...row]),
  )
  return table(['command', 'flags', 'meaning'], rows)
}

export const synonymsList = (): string => SYNONYMS.map((group) => `- ${group.map(code).join(', ')}`).join('\n')
