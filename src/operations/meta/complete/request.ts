/*
 * Determines what to complete at the cursor, using only the preceding words and the manifest:
 *
 *   zkops COMMAND… (FLAG [VALUE…] | ARGUMENT)…
 *
 * 1. If the words are a prefix of longer commands, the candidates are the next words of those commands.
 * 2. After the command, words are scanned from the left like the parser does, to separate flag values from arguments.
 */

import { findCommand } from '../../../support/words/find-command.ts'
import { entriesOf, WORDS } from '../../../support/words/table.ts'
import { completeArguments } from './arguments.ts'
import { type Candidate, type Manifest, NO_VALUE, type Request } from './model.ts'

/** `words` are the words after `zkops`, the last one possibly partial. */
export function completionRequest({ commands }: Manifest, words: readonly string[]): Request {
  const typed = words.at(-1) ?? ''
  const match = findCommand(Object.keys(commands), words.slice(0, -1))
  const precedingWords = [...match.name, ...match.rest]
  const request: Request = { candidates: [], wanted: NO_VALUE, before: '', typed, given: [] }
  if (precedingWords[0] === 'help' && !isFlag(typed)) {
    return { ...request, ...completeHelp(commands, precedingWords.slice(1)) }
  }

  const command = commands[match.id]
  // After a short form such as "get", an argument is more likely than a longer short form such as "get members".
  // A short form is recognized by resolving to a command that begins with another word.
  const isShortForm = command !== undefined && !match.id.startsWith(`${precedingWords[0]}`)
  const mayContinueName = !isShortForm && !precedingWords.some(isFlag) && !isFlag(typed)
  const candidates = mayContinueName ? nextWords(commands, precedingWords) : []
  if (candidates.length > 0) return { ...request, candidates }

  if (command === undefined) {
    return { ...request, candidates: isFlag(typed) ? [{ value: '--help' }, { value: '--version' }] : [] }
  }
  // `match.leading` has the flags that were typed before the end of the command name.
  return { ...request, ...completeArguments(command, [...match.leading, ...match.rest], typed) }
}

const isFlag = (word: string): boolean => word.startsWith('-')

/** `help` takes a command or the name of a manual page. `words` are those after `help`. */
function completeHelp(commands: Manifest['commands'], words: readonly string[]): Partial<Request> {
  const hasSubject = words.length > 0 && !isFlag(words[0]!)
  return {
    candidates: words.some(isFlag) ? [] : nextWords(commands, words),
    wanted: hasSubject ? NO_VALUE : { kind: 'topic' },
  }
}

/** The words that can follow `leading` in a command. A word that completes a command has its summary. */
function nextWords(commands: Manifest['commands'], leading: readonly string[]): readonly Candidate[] {
  const candidates = new Map<string, Candidate>()
  const names = Object.entries(commands).map(([id, { summary }]) => ({ words: id.split(':'), summary }))
  // A topic offers only its own commands.
  const isInTopic = names.some(({ words }) => words[0] === leading[0])
  const shortForms = isInTopic ? [] : shortFormNames()
  for (const { words, summary } of [...shortForms, ...names]) {
    if (words.length <= leading.length || leading.some((word, i) => word !== words[i])) continue
    const value = words[leading.length]!
    if (words.length === leading.length + 1) candidates.set(value, summary ? { value, summary } : { value })
    else if (!candidates.has(value)) candidates.set(value, { value })
  }
  return [...candidates.values()]
}

/** The short forms with the commands they stand for. A placeholder such as `{1}` is shown as an ellipsis. */
function shortFormNames(): readonly { readonly words: readonly string[]; readonly summary: string }[] {
  return entriesOf(WORDS).flatMap(([spelling, meaning]) => {
    const isCommandTemplate = typeof meaning === 'string'
    if (!isCommandTemplate) return []
    return [{ words: spelling.split(' '), summary: `zkops ${meaning.replace(/\{\d\}/g, '…')}` }]
  })
}
