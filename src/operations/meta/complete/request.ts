/*
 * Determines what to complete at the cursor, using only the preceding words and the manifest:
 *
 *   zkops COMMAND… (FLAG [VALUE…] | ARGUMENT)…
 *
 * 1. If the words are a prefix of longer commands, the candidates are the next words of those commands.
 * 2. After the command, words are scanned from the left like the parser does, to separate flag values from arguments.
 */

import type { ValueKind, ValueKinds } from '../../../support/value-kinds.ts'
import { findCommand } from '../../../support/words/find-command.ts'
import { entriesOf, WORDS } from '../../../support/words/table.ts'

type ExpectedValue = { readonly kind: 'options'; readonly options: readonly string[] } | { readonly kind: ValueKind }

export interface Candidate {
  readonly value: string
  readonly summary?: string
}

export interface Request {
  /** Fixed candidates, not yet filtered by the typed prefix. */
  readonly candidates: readonly Candidate[]
  readonly wanted: ExpectedValue
  /** The part of the word before the value, such as `--format=`, or `1,2,` in a list. */
  readonly before: string
  /** The typed prefix of the value. */
  readonly typed: string
  /** The preceding arguments. */
  readonly given: readonly string[]
}

const NO_VALUE: ExpectedValue = { kind: 'nothing' }

/** The kind that a flag's placeholder implies, unless the command declares another. */
const PLACEHOLDERS: ValueKinds = {
  '<zoo.cfg>': 'config',
  '<zkops.yaml>': 'inventory',
  '<dir>': 'directory',
  '<file>': 'file',
  '<file.prom>': 'file',
  '<pem>': 'file',
  '<plan.json>': 'file',
  '<3.8>': 'release',
  '<3.9.5>': 'release',
  '<id>': 'server',
  '<ids>': 'server',
  '<rule>': 'health-rule',
}

/** The flags whose placeholder does not identify the kind. */
const FLAG_NAMES: ValueKinds = { ensemble: 'ensemble', ignore: 'lint-code' }

/** The kind that an argument's name implies, unless the command declares another. */
export const ARGUMENT_NAMES: ValueKinds = {
  directory: 'directory',
  places: 'directory',
  file: 'file',
  files: 'log',
  place: 'snapshot',
  path: 'znode',
  name: 'sandbox',
}

/** `words` are the words after `zkops`, the last one possibly partial. */
export function completionRequest({ commands }: Manifest, words: readonly string[]): Request {
  const typed = words.at(-1) ?? ''
  const match = findCommand(Object.keys(commands), words.slice(0, -1))
  const precedingWords = [...match.name, ...match.rest]
  const flagAt = precedingWords.findIndex((word) => word.startsWith('-'))
  const wordsBeforeFlags = flagAt === -1 ? precedingWords : precedingWords.slice(0, flagAt)
  const request = { candidates: [], wanted: NO_VALUE, before: '', typed, given: [] } satisfies Request

  // `help` takes a command or the name of a manual page.
  const isHelp = wordsBeforeFlags[0] === 'help'
  const commandWords = isHelp ? wordsBeforeFlags.slice(1) : wordsBeforeFlags
  const nextCandidates = flagAt === -1 && !typed.startsWith('-') ? nextWords(commands, commandWords) : []
  if (isHelp && !typed.startsWith('-')) {
    return {
      ...request,
      candidates: nextCandidates,
      wanted: wordsBeforeFlags.length === 1 ? { kind: 'topic' } : NO_VALUE,
    }
  }

  const command = commands[match.id]
  // After a short form such as "get", an argument is more likely than a longer short form such as "get members".
  // A short form is recognized by resolving to a command that begins with another word.
  const isShortForm = command !== undefined && !match.id.startsWith(`${wordsBeforeFlags[0]}`)
  if (nextCandidates.length > 0 && !isShortForm) return { ...request, candidates: nextCandidates }
  if (command !== undefined) {
    // `match.leading` has the flags that were typed before the end of the command name.
    return { ...request, ...completeArguments(command, [...match.leading, ...match.rest], typed) }
  }
  return { ...request, candidates: typed.startsWith('-') ? [{ value: '--help' }, { value: '--version' }] : [] }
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

/** The state of the parser after the words before the cursor. */
interface ScannedWords {
  readonly usedFlags: ReadonlySet<string>
  readonly positionals: readonly string[]
  /** The last flag, if it takes values and no argument has followed it. */
  readonly openFlag: FlagEntry | undefined
  /** The open flag already has a value. */
  readonly hasValue: boolean
}

function scanWords(flags: readonly FlagEntry[], words: readonly string[]): ScannedWords {
  const usedFlags = new Set<string>()
  const positionals: string[] = []
  let openFlag: FlagEntry | undefined
  let hasValue = false
  for (const word of words) {
    if (/^-./.test(word)) {
      const flag = flagOf(flags, word)
      if (flag !== undefined) usedFlags.add(flag.name)
      openFlag = flag?.type === 'option' && !word.includes('=') ? flag : undefined
      hasValue = false
    } else if (openFlag !== undefined && (!hasValue || isGreedy(openFlag))) {
      hasValue = true
    } else {
      openFlag = undefined
      positionals.push(word)
    }
  }
  return { usedFlags, positionals, openFlag, hasValue }
}

function completeArguments(command: CommandEntry, words: readonly string[], typed: string): Partial<Request> {
  const flags = Object.values(command.flags)
  const endOfFlags = words.indexOf('--')
  if (endOfFlags !== -1) {
    const { positionals } = scanWords(flags, words.slice(0, endOfFlags))
    return argumentValue(command, [...positionals, ...words.slice(endOfFlags + 1)])
  }

  const { usedFlags, positionals, openFlag, hasValue } = scanWords(flags, words)
  const inlineAssignment = /^(--[^=]+=)(.*)$/s.exec(typed)
  if (inlineAssignment !== null) {
    const [, flagPrefix, typedValue] = inlineAssignment
    return flagValue(command, flagOf(flags, typed), typedValue!, flagPrefix!)
  }
  if (openFlag !== undefined && !hasValue) return flagValue(command, openFlag, typed, '')
  if (typed.startsWith('-')) return { candidates: flagNames(flags, usedFlags) }
  if (openFlag !== undefined && isGreedy(openFlag)) return flagValue(command, openFlag, typed, '')
  return argumentValue(command, positionals)
}

function argumentValue(command: CommandEntry, positionals: readonly string[]): Partial<Request> {
  const args = Object.values(command.args)
  const repeatableArg = command.strict === false ? args.at(-1) : undefined
  const arg = args[positionals.length] ?? repeatableArg
  if (arg === undefined) return { wanted: NO_VALUE, given: positionals }
  return { wanted: wantedValue(arg, command.completion[arg.name] ?? ARGUMENT_NAMES[arg.name]), given: positionals }
}

/** Finds the flag in `--name`, `--name=value`, `--alias`, `-n` or `-nvalue`. */
function flagOf(flags: readonly FlagEntry[], word: string): FlagEntry | undefined {
  const name = /^--?([^=]+)/.exec(word)?.[1]
  return flags.find((flag) =>
    word.startsWith('--') ? [flag.name, flag.aliases].flat().includes(name) : flag.char === name?.[0],
  )
}

/** A greedy flag takes all words up to the next flag as its values. */
function isGreedy({ multiple, multipleNonGreedy }: FlagEntry): boolean {
  return multiple === true && multipleNonGreedy !== true
}

function wantedValue({ options }: ValueEntry, kind: ValueKind = 'nothing'): ExpectedValue {
  return options === undefined ? { kind } : { kind: 'options', options }
}

function flagValue(
  { completion }: CommandEntry,
  flag: FlagEntry | undefined,
  typed: string,
  before: string,
): Partial<Request> {
  if (flag === undefined) return {}
  // In a comma-separated list, only the last value is completed.
  const earlierValues = flag.multiple === true ? typed.slice(0, typed.lastIndexOf(',') + 1) : ''
  const impliedKind = FLAG_NAMES[flag.name] ?? PLACEHOLDERS[flag.helpValue ?? '']
  const wanted = wantedValue(flag, completion[`--${flag.name}`] ?? impliedKind)
  return { wanted, before: before + earlierValues, typed: typed.slice(earlierValues.length) }
}

/** The flags that can still be passed. */
function flagNames(flags: readonly FlagEntry[], usedFlags: ReadonlySet<string>): readonly Candidate[] {
  const availableFlags = flags.filter(({ name, multiple }) => multiple === true || !usedFlags.has(name))
  const names = availableFlags.map((flag) => ({
    value: `--${flag.name}`,
    summary: flag.summary ?? flag.description ?? '',
  }))
  return [...names, { value: '--help', summary: 'Show help for this command.' }]
}

/** The part of oclif.manifest.json that completion reads. The build generates that file from the commands. */
export interface Manifest {
  readonly commands: Readonly<Record<string, CommandEntry>>
}

interface CommandEntry {
  readonly completion: ValueKinds
  readonly summary?: string
  /** If false, the last argument may be repeated. */
  readonly strict?: boolean
  readonly args: Readonly<Record<string, ValueEntry>>
  readonly flags: Readonly<Record<string, FlagEntry>>
}

interface ValueEntry {
  readonly name: string
  readonly options?: readonly string[]
}

interface FlagEntry extends ValueEntry {
  readonly type: 'boolean' | 'option'
  readonly summary?: string
  readonly description?: string
  readonly char?: string
  readonly aliases?: readonly string[]
  readonly helpValue?: string
  readonly multiple?: boolean
  /** Each occurrence of the flag takes exactly one value. */
  readonly multipleNonGreedy?: boolean
}
