/* Splits a command line into arguments and flags, and recognizes the flags of other tools. */
import type { Command } from '@oclif/core/command'
import { commandName, isFlag } from '../../support/words/find-command.ts'
import { entriesOf, FLAGS, type Meaning } from '../../support/words/table.ts'

export type KnownFlag = Pick<Command.Flag.Cached, 'type' | 'char' | 'aliases' | 'charAliases'>
export type KnownFlags = Readonly<Record<string, KnownFlag>>

export interface Token {
  /** The words as they were typed: one, or two for a flag with a separate value. */
  readonly words: readonly string[]
  /** Undefined for an argument. */
  readonly flag?: string
  readonly value?: string | undefined
  /** What the flag stands for in zkops. Set only if the flag belongs to another tool. */
  readonly meaning?: Meaning
}

export const wordsOf = (tokens: readonly Token[]): string[] => tokens.flatMap(({ words }) => words)
export const argumentsOf = (tokens: readonly Token[]): Token[] => tokens.filter(({ flag }) => flag === undefined)

/** Whether the word is not empty, and is neither an absolute path nor a flag. */
export const mayBeAddress = (word = ''): boolean => /^[^/-]/.test(word)

const TARGET_FLAGS = ['-c', '--connect', '--ensemble', '--config', '--inventory']

/** Whether the flag selects the servers. */
export const isTargetFlag = (flag = ''): boolean => TARGET_FLAGS.includes(flag)
export const isConnectFlag = (flag = ''): boolean => flag === '-c' || flag === '--connect'
/** Whether the flag is part of a login with a password. */
export const isLoginFlag = (flag = ''): boolean => /^--(auth-\w+|password-file)$/.test(flag)

export function tokenize(id: string, flags: KnownFlags, argv: readonly string[]): Token[] {
  // `FLAGS` lists the flags of other tools by command. The entries under '*' apply to every command.
  const foreignFlags = new Map(entriesOf([...FLAGS['*']!, ...(FLAGS[commandName(id)] ?? [])]))
  const tokens: Token[] = []
  let at = 0
  while (at < argv.length) {
    const word = argv[at]!
    if (word === '--') {
      return [...tokens, { words: [word], flag: word }, ...argv.slice(at + 1).map((text) => ({ words: [text] }))]
    }
    const token = isFlag(word) ? parseFlagToken(word, argv[at + 1], flags, foreignFlags) : { words: [word] }
    tokens.push(...splitSwitches(token, flags, foreignFlags))
    at += token.words.length
  }
  return tokens
}

/**
 * Decides whether a flag is a switch or an option, which takes a value after "=" or from the next word. The command's
 * own options take precedence over the flags of other tools. An unknown flag is treated as a switch.
 */
function parseFlagToken(
  word: string,
  nextWord: string | undefined,
  flags: KnownFlags,
  foreignFlags: ReadonlyMap<string, Meaning>,
): Token {
  const [, flag = word, attachedValue] = /^([^=]+)=(.*)$/s.exec(word) ?? []
  const switchToken: Token = { words: [word], flag }
  const optionToken =
    attachedValue === undefined ? optionWithSeparateValue(flag, nextWord) : { ...switchToken, value: attachedValue }
  const { value } = optionToken

  const ownFlag = findFlag(flags, flag)
  // In zkCli.sh, -c is a switch. It stands for --connect if an address follows.
  if (flag === '-c' && mayBeAddress(value)) return optionToken
  const isForeignSwitch = foreignFlags.has(flag) && (ownFlag === undefined || flag === '-c')
  if (ownFlag?.type === 'option' && !isForeignSwitch) return optionToken

  // `foreignFlags` has keys for a flag with one particular value, and for a flag with any value ("{}").
  let meaning = foreignFlags.get(`${flag} ${value}`)
  if (ownFlag === undefined) meaning ??= foreignFlags.get(`${flag} {}`)
  if (meaning !== undefined && value !== undefined) return { ...optionToken, meaning }
  return isForeignSwitch && isOn(attachedValue) ? { ...switchToken, meaning: foreignFlags.get(flag)! } : switchToken
}

/** Splits joined switches such as -ri, if one belongs to another tool. The parser splits the command's own. */
function splitSwitches(token: Token, flags: KnownFlags, foreignFlags: ReadonlyMap<string, Meaning>): Token[] {
  const letters = /^-([a-zA-Z]{2,})$/.exec(token.flag ?? '')?.[1]
  if (letters === undefined || token.meaning !== undefined || token.words[0] !== token.flag) return [token]
  const switches = [...letters].map((letter) => `-${letter}`)
  const isSwitch = (flag: string): boolean => {
    const ownFlag = findFlag(flags, flag)
    return ownFlag === undefined ? foreignFlags.has(flag) : ownFlag.type === 'boolean'
  }
  if (!switches.every(isSwitch) || switches.every((flag) => isKnownFlag(flags, flag))) return [token]
  return switches.map((flag) => parseFlagToken(flag, undefined, flags, foreignFlags))
}

/** A switch such as --yes=false is not translated, because the translation would drop its value. */
const isOn = (attachedValue: string | undefined): boolean => attachedValue === undefined || attachedValue === 'true'

function optionWithSeparateValue(flag: string, nextWord: string | undefined): Token {
  return { words: nextWord === undefined ? [flag] : [flag, nextWord], flag, value: nextWord }
}

const isKnownFlag = (flags: KnownFlags, typedFlag: string): boolean => findFlag(flags, typedFlag) !== undefined

function findFlag(flags: KnownFlags, typedFlag: string): KnownFlag | undefined {
  for (const [name, flag] of Object.entries(flags)) {
    const { char, aliases = [], charAliases = [] } = flag
    if ([name, ...aliases].some((spelling) => typedFlag === `--${spelling}`)) return flag
    if ([char, ...charAliases].some((letter) => typedFlag === `-${letter}`)) return flag
  }
  return undefined
}
