/* Rewrites a line with the words and flags of other tools as a line of zkops. Any other line stays as it is. */

import { ZkopsError } from '../../support/errors.ts'
import { commandName, type FoundCommand, isFlag, resolveMeaning } from '../../support/words/find-command.ts'
import type { Advice } from '../../support/words/table.ts'
import { adviceError } from './advice.ts'
import {
  addressIn,
  type Line,
  offlineCommand,
  withKnownArguments,
  withPrefixRule,
  withZnodeBelow,
} from './arguments.ts'
import { unknownCommand } from './suggest.ts'
import { argumentsOf, type KnownFlags, type Token, tokenize, wordsOf } from './tokens.ts'

export interface Syntax {
  readonly flags: KnownFlags
  readonly args: Readonly<Record<string, { readonly required?: boolean }>>
}

export interface Vocabulary {
  readonly ids: readonly string[]
  syntaxOf(id: string): Promise<Syntax>
}

export interface Translated {
  readonly id: string
  readonly argv: string[]
}

/** A line without a command of its own is read with the flags of this one, which are the connection flags. */
const CONNECTION_ONLY = 'shell'
/** The keys of etcd need no slash. An address such as zk1:2181 is no such key. */
const RELATIVE_KEY = /^\w[\w./-]*$/
const ID_OR_RELEASE = /^(server\.)?\d+(\.\d+){0,2}($|[,=])/

interface ShellContext {
  /** The current znode. */
  readonly cwd?: string
  /** The flags that select the servers of the shell, which a suggested command must name too. */
  readonly target?: readonly string[]
}

/** Throws `usage` and `usage.unknown-command`. */
export async function translate(
  match: FoundCommand,
  vocabulary: Vocabulary,
  { cwd, target = [] }: ShellContext = {},
): Promise<Translated> {
  const { ids, syntaxOf } = vocabulary
  const { name, advice } = match
  const readLine = async (id: string, implied: readonly string[], argv: readonly string[]): Promise<Line> => {
    const { flags } = await syntaxOf(ids.includes(id) ? id : CONNECTION_ONLY)
    return { id, implied, tokens: tokenize(id, flags, argv) }
  }
  const tokensForAdvice = async ({ id, tokens }: Line): Promise<Token[]> => {
    const targetLine = await readLine(id, [], target)
    return [...targetLine.tokens, ...tokens]
  }

  const typedLine = await readLine(match.id, match.implied, [...match.leading, ...match.rest])
  if (advice !== undefined) throw adviceError(advice, { name, tokens: await tokensForAdvice(typedLine) })

  const isShortForm = name.join(':') !== match.id
  // `ls snapshot.1f` reads a file. In the shell, which sets `cwd`, the same argument is a znode.
  const mayArgumentsSelectCommand = isShortForm && cwd === undefined
  let redirectedLine = redirectByFlag(typedLine, ids)
  if (mayArgumentsSelectCommand) redirectedLine ??= redirectByArguments(typedLine, name)
  let line = typedLine
  if (redirectedLine !== undefined) {
    // The new command has other flags, so the words are split again.
    line = await readLine(redirectedLine.id, redirectedLine.implied, wordsOf(redirectedLine.tokens))
  }
  if (!ids.includes(line.id)) {
    throw await unknownCommand({ ...match, leading: [...target, ...match.leading] }, vocabulary)
  }

  const cause = line.tokens.find(hasAdvice)
  if (cause !== undefined) {
    const shownName = redirectedLine === undefined ? name : [...commandName(line.id).split(' '), ...line.implied]
    throw adviceError(cause.meaning, { name: shownName, tokens: await tokensForAdvice(line), cause })
  }

  const syntax = await syntaxOf(line.id)
  return { id: line.id, argv: commandArgv(withPlaceholdersFilled(line, name), syntax, { cwd, isShortForm }) }
}

/** Whether the token is a flag of another tool that has no equivalent. */
const hasAdvice = (token: Token): token is Token & { readonly meaning: Advice } => typeof token.meaning === 'object'

/** Rewrites the arguments and flags, once the command is settled. */
function commandArgv(
  typedLine: Line,
  { flags, args }: Syntax,
  { cwd, isShortForm }: { cwd: string | undefined; isShortForm: boolean },
): string[] {
  let line = typedLine
  const parentPath = cwd ?? baseOutsideShell(line, isShortForm)
  if (args.znode !== undefined && parentPath !== undefined) {
    line = withZnodeBelow(parentPath, line, args.znode.required !== true)
  }
  if (isShortForm) line = withKnownArguments(line)
  const argv = line.tokens.flatMap((token) => translateToken(token, flags))
  return withFlags(argv, withPrefixRule(line).implied)
}

/** Outside a shell, only a short form takes a relative key, which starts at the root. */
function baseOutsideShell({ tokens }: Line, isShortForm: boolean): string | undefined {
  return isShortForm && RELATIVE_KEY.test(argumentsOf(tokens)[0]?.words[0] ?? '') ? '/' : undefined
}

/** The line that prints what --help asks for. */
export function helpLine({ name, rest }: FoundCommand): Translated {
  return { id: 'help', argv: ['--', ...name, ...rest.slice(0, 1), '--help'] }
}

/** Adds flags at the end, but before a `--`. */
export function withFlags(argv: readonly string[], flags: readonly string[]): string[] {
  return argv.toSpliced(argv.includes('--') ? argv.indexOf('--') : argv.length, 0, ...flags)
}

/** The line for the command that a flag selects, as in "get -w". If several do, "reconfig add" wins. */
function redirectByFlag({ tokens }: Line, ids: readonly string[]): Line | undefined {
  const candidates = tokens.flatMap((token) => {
    const { id, implied } = resolveMeaning(ids, token.meaning ?? '')
    const namesCommand = id !== ''
    if (!namesCommand) return []
    return [{ id, implied: withValue(implied, token), tokens: tokens.filter((other) => other !== token) }]
  })
  return candidates.find(({ id }) => id === 'reconfig:add') ?? candidates[0]
}

/** The line for the command that the arguments select. Without a path, "stat" is the four-letter command. */
function redirectByArguments(line: Line, name: readonly string[]): Line | undefined {
  const hasPath = argumentsOf(line.tokens).length > 0 && addressIn(line) === undefined
  // Unlike stat, srvr is always whitelisted. It has the same lines, without the clients.
  if (name.join(' ') === 'stat' && !hasPath) return { ...line, id: 'ensemble:metrics', implied: ['--command=srvr'] }
  const id = offlineCommand(line)
  return id === undefined ? undefined : { ...line, id }
}

/** Replaces `{}` with the token's value, and `{,}` with its comma-separated items. */
function withValue(words: readonly string[], { value = '' }: Token): string[] {
  // etcdctl takes its addresses as URLs.
  const bareValue = value.replace(/(^|,)https?:\/\//g, '$1')
  return words.flatMap((word) => (word === '{,}' ? bareValue.split(',') : word.replace('{}', () => bareValue)))
}

/**
 * Moves the typed arguments into the placeholders `{1}` and `{2}` of the implied words.
 * In the result, the implied arguments are the first tokens, and `implied` has only flags.
 */
function withPlaceholdersFilled({ id, implied, tokens }: Line, name: readonly string[]): Line {
  const args = argumentsOf(tokens)
  const usedArgs = new Set<Token>()
  const fill = (_: string, position: string): string => {
    const token = args[Number(position) - 1]
    if (token === undefined) {
      const meaning = [commandName(id), ...implied].join(' ').replace(/\{(\d)\}/g, 'ARG$1')
      throw new ZkopsError('usage', `missing argument ${position} of "${name.join(' ')}"`, {
        missing: 'argument',
        hint: `It stands for: zkops ${meaning}`,
      })
    }
    usedArgs.add(token)
    return token.words[0]!
  }
  // A setting may be typed as one argument, KEY=VALUE.
  const templates = args.length === 1 ? implied.map((word) => word.replace('={2}', '')) : implied
  const words = templates.map((word) => word.replace(/\{(\d)\}/g, fill))
  const argumentCount = implied.some(isFlag) ? implied.findIndex(isFlag) : implied.length
  const impliedArgs = words.slice(0, argumentCount).map((word) => ({ words: [word] }))
  return {
    id,
    implied: words.slice(argumentCount),
    tokens: [...impliedArgs, ...tokens.filter((token) => !usedArgs.has(token))],
  }
}

/** Translates another tool's flag. If the command has no equivalent, it stays as typed, for the parser to report. */
function translateToken(token: Token, flags: KnownFlags): readonly string[] {
  const { meaning, words, value = '' } = token
  // A meaning is the replacement text, with `{}` for the value. An empty one drops the flag.
  if (typeof meaning !== 'string') return words
  if (meaning === '') return []
  const name = /^--([\w-]+)/.exec(meaning)?.[1] ?? ''
  // Other commands take a server id or a release with --server and --zookeeper.
  const isIdOrRelease = name === 'connect' && ID_OR_RELEASE.test(value)
  const hasEquivalent = name === 'json' || Object.hasOwn(flags, name)
  return hasEquivalent && !isIdOrRelease ? withValue(meaning.split(' '), token) : words
}
