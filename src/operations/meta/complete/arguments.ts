/*
 * Determines what the cursor completes after the name of a command: a flag, a flag's value or an argument. The words
 * are scanned from the left like the parser does. The kind of a value, such as a file or a server, selects the source
 * of its candidates.
 */

import type { ValueKind, ValueKinds } from '../../../support/value-kinds.ts'
import {
  type Candidate,
  type CommandEntry,
  type ExpectedValue,
  type FlagEntry,
  NO_VALUE,
  type Request,
  type ValueEntry,
} from './model.ts'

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

export function completeArguments(command: CommandEntry, words: readonly string[], typed: string): Partial<Request> {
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
