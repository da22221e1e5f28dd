/* Splits a command line into arguments and flags, and recognizes the flags of other tools. */
import type { Command } from '@oclif/core/command'
import { commandName, isFlag } from '../../support/words/find-command.ts'
import { entriesOf, FLAGS, type Meaning } from '../../support/words/table.ts'

export type KnownFlag = Pick<Command.Flag.Cached, 'type' | 'char' | 'aliases' | 'charAliases'>
export type KnownFlags = Readonly<Record<string, KnownFlag>>

export interface Token {
  /** As they were typed. */
  readonly words: readonly string[]
  /** Undefined for an argument. */
  readonly flag?: string
  readonly value?: string | undefined
  /** Set if the flag is another tool's. */
  readonly meaning?: Meaning
}

export const wordsOf = (tokens: readonly Token[]): string[] => tokens.flatMap(({ words }) => words)
export const argumentsOf = (tokens: readonly Token[]): Token[] => tokens.filter(({ flag }) => flag === undefined)

export const mayBeAddress = (word = ''): boolean => /^[^/-]/.test(word)

const TARGET_FLAGS = ['-c', '--connect', '--ensemble', '--config', '--inventory']

/** Whether the flag selects the servers. */
export const isTargetFlag = (flag = ''): boolean => TARGET_FLAGS.includes(flag)
export const isConnectFlag = (flag = ''): boolean => flag === '-c' || flag === '--connect'
/** Whether the flag is part of a login with a password. */
export const isLoginFlag = (flag = ''): boolean => /^--(auth-\w+|password-file)$/.test(flag)

export function tokenize(id: string, flags: KnownFlags, argv: readonly string[]): Token[] {
  const foreign = new Map(entriesOf([...FLAGS['*']!, ...(FLAGS[commandName(id)] ?? [])]))
  const tokens: Token[] = []
  for (let at = 0; at < argv.length; at += tokens.at(-1)!.words.length) {
    const word = argv[at]!
    if (word === '--') {
      return [...tokens, { words: [word], flag: word }, ...argv.slice(at + 1).map((text) => ({ words: [text] }))]
    }
    tokens.push(isFlag(word) ? flagToken(word, argv[at + 1], flags, foreign) : { words: [word] })
  }
  return tokens
}

function flagToken(
  word: string,
  next: string | undefined,
  flags: KnownFlags,
  foreign: ReadonlyMap<string, Meaning>,
): Token {
  const [, flag = word, attached] = /^([^=]+)=(.*)$/s.exec(word) ?? []
  const alone: Token = { words: [word], flag }
  const withValue = attached === undefined ? withNextWord(flag, next) : { ...alone, value: attached }
  const { value } = withValue

  const own = ownFlag(flags, flag)
  // In zkCli.sh, -c is a switch. It stands for --connect if an address follows.
  if (flag === '-c' && mayBeAddress(value)) return withValue
  const isForeignSwitch = foreign.has(flag) && (own === undefined || flag === '-c')
  if (own?.type === 'option' && !isForeignSwitch) return withValue

  const meaning = foreign.get(`${flag} ${value}`) ?? (own === undefined ? foreign.get(`${flag} {}`) : undefined)
  if (meaning !== undefined && value !== undefined) return { ...withValue, meaning }
  return isForeignSwitch && isOn(attached) ? { ...alone, meaning: foreign.get(flag)! } : alone
}

/** A value such as --yes=false must not be dropped. */
const isOn = (attached: string | undefined): boolean => attached === undefined || attached === 'true'

function withNextWord(flag: string, next: string | undefined): Token {
  return { words: next === undefined ? [flag] : [flag, next], flag, value: next }
}

function ownFlag(flags: KnownFlags, typed: string): KnownFlag | undefined {
  return Object.entries(flags).find(([name, { char, aliases = [], charAliases = [] }]) => {
    const long = [name, ...aliases].map((spelling) => `--${spelling}`)
    return long.includes(typed) || [char, ...charAliases].some((letter) => typed === `-${letter}`)
  })?.[1]
}
