/* Rewrites a line with the words and flags of other tools as a line of zkops. Any other line stays as it is. */

import { ZkopsError } from '../../support/errors.ts'
import { commandName, type FoundCommand, isFlag, resolveMeaning } from '../../support/words/find-command.ts'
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

interface ShellContext {
  /** The current znode. */
  readonly cwd?: string
  /** The flags that select the servers of the shell, which a suggested command must name too. */
  readonly target?: readonly string[]
}

/** Throws `usage` and `usage.unknown-command`. */
export async function translate(
  found: FoundCommand,
  vocabulary: Vocabulary,
  { cwd, target = [] }: ShellContext = {},
): Promise<Translated> {
  const { ids, syntaxOf } = vocabulary
  const { name, advice } = found
  const read = async (id: string, implied: readonly string[], argv: readonly string[]): Promise<Line> => {
    const { flags } = await syntaxOf(ids.includes(id) ? id : CONNECTION_ONLY)
    return { id, implied, tokens: tokenize(id, flags, argv) }
  }
  const tokensForAdvice = async ({ id, tokens }: Line): Promise<Token[]> => {
    const inherited = await read(id, [], target)
    return [...inherited.tokens, ...tokens]
  }

  const typed = await read(found.id, found.implied, [...found.leading, ...found.rest])
  if (advice !== undefined) throw adviceError(advice, { name, tokens: await tokensForAdvice(typed) })

  const isShortForm = name.join(':') !== found.id
  const followsArguments = isShortForm && cwd === undefined
  const other = redirection(typed, ids) ?? (followsArguments ? byArguments(typed, name) : undefined)
  let line = other === undefined ? typed : await read(other.id, other.implied, wordsOf(other.tokens))
  if (!ids.includes(line.id)) {
    throw await unknownCommand({ ...found, leading: [...target, ...found.leading] }, vocabulary)
  }

  const cause = line.tokens.find(({ meaning }) => typeof meaning === 'object')
  if (typeof cause?.meaning === 'object') {
    const shown = other === undefined ? name : [...commandName(line.id).split(' '), ...line.implied]
    throw adviceError(cause.meaning, { name: shown, tokens: await tokensForAdvice(line), cause })
  }

  const { flags, args } = await syntaxOf(line.id)
  line = withPlaceholdersFilled(line, name)
  const base = cwd ?? baseOutsideShell(line, isShortForm)
  if (args.znode !== undefined && base !== undefined) line = withZnodeBelow(base, line, args.znode.required !== true)
  if (isShortForm) line = withKnownArguments(line)
  const argv = line.tokens.flatMap((token) => ownWords(token, flags))
  return { id: line.id, argv: withFlags(argv, withPrefixRule(line).implied) }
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

/** The line for the command that a flag selects, as in "get -w". An addition comes before a removal. */
function redirection({ tokens }: Line, ids: readonly string[]): Line | undefined {
  const candidates = tokens.flatMap((token) => {
    const { id, implied } = resolveMeaning(ids, token.meaning ?? '')
    if (id === '') return []
    return [{ id, implied: withValue(implied, token), tokens: tokens.filter((other) => other !== token) }]
  })
  return candidates.find(({ id }) => id === 'reconfig:add') ?? candidates[0]
}

/** The line for the command that the arguments select. Without a path, "stat" is the four-letter command. */
function byArguments(line: Line, name: readonly string[]): Line | undefined {
  const hasPath = argumentsOf(line.tokens).length > 0 && addressIn(line) === undefined
  // Unlike stat, srvr is always whitelisted. It has the same lines, without the clients.
  if (name.join(' ') === 'stat' && !hasPath) return { ...line, id: 'ensemble:metrics', implied: ['--command=srvr'] }
  const id = offlineCommand(line)
  return id === undefined ? undefined : { ...line, id }
}

function withValue(words: readonly string[], { value = '' }: Token): string[] {
  // etcdctl takes its addresses as URLs.
  const plain = value.replace(/(^|,)https?:\/\//g, '$1')
  return words.flatMap((word) => (word === '{,}' ? plain.split(',') : word.replace('{}', () => plain)))
}

/** Afterwards, the implied arguments are the first tokens, and `implied` has only flags. */
function withPlaceholdersFilled({ id, implied, tokens }: Line, name: readonly string[]): Line {
  const args = argumentsOf(tokens)
  const used = new Set<Token>()
  const fill = (_: string, position: string): string => {
    const token = args[Number(position) - 1]
    if (token === undefined) {
      const meaning = [commandName(id), ...implied].join(' ').replace(/\{(\d)\}/g, 'ARG$1')
      throw new ZkopsError('usage', `missing argument ${position} of "${name.join(' ')}"`, {
        missing: 'argument',
        hint: `It stands for: zkops ${meaning}`,
      })
    }
    used.add(token)
    return token.words[0]!
  }
  // A setting may be typed as one argument, KEY=VALUE.
  const templates = args.length === 1 ? implied.map((word) => word.replace('={2}', '')) : implied
  const words = templates.map((word) => word.replace(/\{(\d)\}/g, fill))
  const count = implied.some(isFlag) ? implied.findIndex(isFlag) : implied.length
  const leading = words.slice(0, count).map((word) => ({ words: [word] }))
  return { id, implied: words.slice(count), tokens: [...leading, ...tokens.filter((token) => !used.has(token))] }
}

/** If the command lacks the flag that is meant, the parser reports the flag that was typed. */
function ownWords(token: Token, flags: KnownFlags): readonly string[] {
  const { meaning, words, value = '' } = token
  if (typeof meaning !== 'string') return words
  if (meaning === '') return []
  const name = /^--([\w-]+)/.exec(meaning)?.[1] ?? ''
  // Other commands take a server id or a release with --server and --zookeeper.
  const isNoAddress = name === 'connect' && /^(server\.)?\d+(\.\d+){0,2}($|[,=])/.test(value)
  const isOwn = name === 'json' || Object.hasOwn(flags, name)
  return isOwn && !isNoAddress ? withValue(meaning.split(' '), token) : words
}
