/* The error for a line that names no command, with one corrected line if there is a likely one. */
import { editDistance } from '../../support/did-you-mean.ts'
import { ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import { commandName, type FoundCommand, findCommand, isFlag } from '../../support/words/find-command.ts'
import { entriesOf, SYNONYMS, WORDS } from '../../support/words/table.ts'
import type { Vocabulary } from './translate.ts'

/** From this length on, a word may have two typing errors. */
const LONG_WORD = 8
/** A shorter word is too close to too many others to suggest a change for it. */
const MIN_MISTYPED_CHANGE = 4
/** What people expect from a topic without a command. In zkCli.sh, "config" prints the membership. */
const USUAL: Readonly<Record<string, string>> = {
  config: 'reconfig show',
  reconfig: 'reconfig show',
  ensemble: 'status',
  log: 'logs',
  znode: 'ls /',
  data: 'df',
  snapshot: 'snapshot show',
  backup: 'backup create --repo zookeeper-backup',
}

export async function unknownCommand(found: FoundCommand, vocabulary: Vocabulary): Promise<ZkopsError> {
  const { id: topic, name, leading, rest } = found
  const [word] = rest
  const commands = vocabulary.ids
    .filter((id) => id.startsWith(`${topic}:`))
    .map((id) => commandName(id.slice(topic.length + 1)))
  const list =
    topic === '' ? 'See zkops --help.' : `Commands: ${commands.join(', ')}. See zkops ${commandName(topic)} --help.`
  if (word === undefined || isFlag(word)) {
    const usual = Object.hasOwn(USUAL, topic)
      ? `\n  For example: ${call('zkops', ...USUAL[topic]!.split(' '), ...leading)}`
      : ''
    return new ZkopsError('usage', `${['zkops', ...name].join(' ')} requires a command`, { hint: list + usual })
  }
  const corrected = await correctedLine(found, vocabulary)
  return new ZkopsError('usage.unknown-command', `zkops has no command "${[...name, word].join(' ')}"`, {
    hint: corrected === undefined ? list : `Did you mean: ${call('zkops', ...leading, ...corrected)}`,
  })
}

async function correctedLine(
  { name, rest }: FoundCommand,
  { ids, syntaxOf }: Vocabulary,
): Promise<string[] | undefined> {
  const [typed = '', ...after] = rest
  const word = typed.toLowerCase()
  const names = [...ids.map(commandName), ...entriesOf(WORDS).map(([spelling]) => spelling)].map((text) =>
    text.split(' '),
  )
  const words = new Set([...names.flat(), ...SYNONYMS.flat()])
  const isKnown = [...words].some((known) => known.toLowerCase() === word)
  const candidates = isKnown
    ? rearrangements(typed, after, names)
    : misspellings(word, words).map((near) => [...name, near, ...after])

  // A command that only reads is preferred to a change.
  let change: string[] | undefined
  for (const line of candidates) {
    const { id, name: used } = findCommand(ids, line)
    const usesWord = isKnown ? used.some((part) => part.toLowerCase() === word) : used.length > name.length
    if (!ids.includes(id) || !usesWord) continue
    if (!('execute' in (await syntaxOf(id)).flags)) return line
    change ??= line
  }
  return isKnown || word.length >= MIN_MISTYPED_CHANGE ? change : undefined
}

/** A known word is not a typing error: it is in the wrong position, or is only part of a command's name. */
function rearrangements(typed: string, after: readonly string[], names: readonly string[][]): string[][] {
  const swapped = [...after.slice(0, 1), typed, ...after.slice(1)]
  const withoutTopic = [typed, ...after]
  const completed = names.filter((parts) => parts.includes(typed.toLowerCase())).map((parts) => [...parts, ...after])
  return [swapped, withoutTopic, ...completed]
}

/** The words that are nearest to `word`, if they are near enough. */
function misspellings(word: string, words: ReadonlySet<string>): string[] {
  const within = (errors: number): string[] =>
    [...words].filter((known) => editDistance(word, known.toLowerCase(), errors + 1) <= errors)
  const nearest = within(1)
  return nearest.length === 0 && word.length >= LONG_WORD ? within(2) : nearest
}
