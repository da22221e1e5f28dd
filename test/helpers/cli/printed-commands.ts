/* Finds and parses the zkops commands in a text. This shares no code with `src/cli/advice/`, which completes them. */
import { readFileSync } from 'node:fs'
import { packageRoot } from '../../../src/support/package-root.ts'
import { shellWords } from '../../../src/support/shell-words.ts'
import { findCommand } from '../../../src/support/words/find-command.ts'

interface FlagSyntax {
  readonly type: string
  readonly char?: string
  readonly multiple?: boolean
  readonly aliases?: readonly string[]
  readonly options?: readonly string[]
  readonly exclusive?: readonly string[]
}

interface Syntax {
  readonly id: string
  readonly strict: boolean
  readonly args: Readonly<Record<string, unknown>>
  readonly flags: Readonly<Record<string, FlagSyntax>>
}

export interface Parsed {
  readonly syntax: Syntax
  readonly flags: ReadonlyMap<string, string>
  readonly operands: readonly string[]
  readonly errors: readonly string[]
}

export interface PrintedCommand extends Parsed {
  /** What precedes "zkops", such as `sudo -u zookeeper `. */
  readonly sudo: string
  /** The text after "zkops", up to the end of the clause. */
  readonly line: string
  /** The words of the command in that text. */
  readonly words: readonly string[]
  /** The sentence says on which host to run it. */
  readonly hasPlace: boolean
  readonly isExample: boolean
}

/** These print the manual, a file or the data of users, in which a command is an example or plain text. */
const PRINTS_NO_ADVICE = /^$|^(help|explain|schema|completion|demo|shell|znode:get|ensemble:logs|config:templates)\b/
/** Any place counts, however it is worded, so that one which zkops does not recognise is found. */
const PLACE_BEFORE = /(?:(?:^|[.:→] |\n *)On [^\n]*|\b[Rr]un on [^\n:]+|\brun on \S+)$/
const PLACE_AFTER = /^(?:'[^']*'|[^'"])*?"? (?:# )?on /
/** These words end the place that an earlier sentence of the line has given. */
const THIS_MACHINE = /from this machine, run$/
const PLACEHOLDER = /^[A-Z]/
/** The short forms that steps use. Most others are also verbs, as in "zkops read the log". */
const SHORT_FORMS: ReadonlyMap<string, string> = new Map([['init', 'config:inventory:init']])

/** A command stands in double quotes, after a colon or a parenthesis, or at the start of a line. */
const COMMAND = /(?:^\s*(?:\d+\. |→ )?|: |[("]|\b[Rr]un )(sudo (?:\S+ ){0,3})?zkops ((?:'[^'\n]*'|\\.|[^"\n])+)/gm
const END_OF_COMMAND = /^((?:'[^']*'|\\.|[^'])*?)(?:(?<![ ./])[.,;:](?: |$)| ?[()|>;#]| && |$)/

let manifest: Record<string, Syntax> | undefined

function commands(): Record<string, Syntax> {
  manifest ??= JSON.parse(readFileSync(`${packageRoot()}/oclif.manifest.json`, 'utf8')).commands
  return manifest!
}

/** `argv` are the words that were typed after "zkops". Undefined if the output of that run is no advice. */
export function parseRun(argv: readonly string[]): Parsed | undefined {
  const { id, isHelp, leading, implied, rest } = findCommand(Object.keys(commands()), argv)
  if (isHelp || PRINTS_NO_ADVICE.test(id) || !(id in commands())) return undefined
  return parse(commands()[id]!, [...leading, ...implied, ...rest])
}

export function printedCommands(text: string): PrintedCommand[] {
  return [...text.matchAll(COMMAND)].flatMap(({ 0: whole, 1: sudo = '', 2: rest, index }) => {
    const [, line = rest!] = END_OF_COMMAND.exec(rest!) ?? []
    const further = printedCommands(rest!.slice(line.length))
    const command = parsePrinted(shellWords(line).words)
    if (command === undefined) return further
    const end = index + whole.length - rest!.length + line.length
    const before = text.slice(0, index)
    const followsPlace = PLACE_BEFORE.test(before) && !THIS_MACHINE.test(before)
    const hasPlace = followsPlace || PLACE_AFTER.test(line + text.slice(end, end + 8))
    return [{ ...command, sudo, line, hasPlace, isExample: text.endsWith('Example', index) }, ...further]
  })
}

/** Undefined for a sentence about zkops. Prose may follow a command, and begins with two plain words. */
function parsePrinted(words: readonly string[]): (Parsed & Pick<PrintedCommand, 'words'>) | undefined {
  const syntaxOf = (count: number): Syntax | undefined => {
    const name = words.slice(0, count).join(':')
    return commands()[SHORT_FORMS.get(name) ?? name]
  }
  const length = [3, 2, 1].find(syntaxOf)
  if (length === undefined) return undefined
  const syntax = syntaxOf(length)!
  const rest = words.slice(length)
  const isPlain = (at: number): boolean => /^[a-z]+$/.test(rest[at] ?? '')
  const isValue = (at: number): boolean => syntax.flags[rest[at - 1]?.slice(2) ?? '']?.type === 'option'
  const proseAt = rest.findIndex((_, at) => isPlain(at) && !isValue(at) && at + 1 < rest.length && isPlain(at + 1))
  const args = proseAt < 0 ? rest : rest.slice(0, proseAt)
  return { ...parse(syntax, args), words: [...words.slice(0, length), ...args] }
}

function parse(syntax: Syntax, words: readonly string[]): Parsed {
  const flags = new Map<string, string>()
  const operands: string[] = []
  const errors: string[] = []
  const queue = [...words]
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    const [, typed, attached] = /^(--?[a-z][\w-]*)(?:=(.*))?$/s.exec(word) ?? []
    if (typed === undefined) {
      operands.push(...(word === '--' ? queue.splice(0) : [word]))
      continue
    }
    const name = flagName(syntax, typed)
    const flag = syntax.flags[name]
    const value = flag?.type === 'option' ? (attached ?? queue.shift()) : ''
    if (flag === undefined && name !== 'help') errors.push(`has the unknown flag ${typed}`)
    else if (value === undefined) errors.push(`has no value for ${typed}`)
    else if (!value.split(',').every((item) => isAllowed(item, flag))) errors.push(`has a wrong ${typed}`)
    while (flag?.multiple && /^[^-]/.test(queue[0] ?? '')) queue.shift()
    flags.set(name, value ?? '')
  }
  if (syntax.strict && operands.length > Object.keys(syntax.args).length) errors.push('has too many arguments')
  for (const name of flags.keys()) {
    const other = syntax.flags[name]?.exclusive?.find((excluded) => flags.has(excluded))
    if (other !== undefined) errors.push(`combines --${name} with --${other}`)
  }
  return { syntax, flags, operands, errors }
}

const isAllowed = (value: string, flag: FlagSyntax | undefined): boolean =>
  flag?.options?.includes(value) !== false || PLACEHOLDER.test(value)

function flagName({ flags }: Syntax, typed: string): string {
  const spellings = (name: string): string[] => [name, ...(flags[name]!.aliases ?? [])].map((long) => `--${long}`)
  const isTyped = (name: string): boolean => spellings(name).includes(typed) || typed === `-${flags[name]!.char}`
  return Object.keys(flags).find(isTyped) ?? typed.replace(/^--(no-)?/, '')
}
