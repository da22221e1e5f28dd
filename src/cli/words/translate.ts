/*
 * Rewrites a line with the words and flags of other tools as a line of zkops. Any other line stays as it is. A short
 * form, such as `get`, stands for a command and its implied words. A flag or an argument may redirect the line to
 * another command, as in `get -w`. A word without an equivalent has advice instead, which is thrown as an error.
 */

import { commandName, type FoundCommand } from '../../support/words/find-command.ts'
import type { Advice } from '../../support/words/table.ts'
import { adviceError, serviceAdvice } from './advice.ts'
import type { Line } from './arguments.ts'
import { commandArgv, type Syntax } from './command-argv.ts'
import { withPlaceholdersFilled } from './placeholders.ts'
import { bareConfig, redirectByArguments, redirectByFlag } from './redirects.ts'
import { unknownCommand } from './suggest.ts'
import { type Token, tokenize, wordsOf } from './tokens.ts'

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

  const typedLine = await readLine(vocabulary, match.id, match.implied, [...match.leading, ...match.rest])
  const isShortForm = name.join(':') !== match.id
  // `ls snapshot.1f` reads a file. In the shell, which sets `cwd`, the same argument is a znode.
  const mayArgumentsSelectCommand = isShortForm && cwd === undefined
  let redirectedLine = redirectByFlag(typedLine, ids)
  if (mayArgumentsSelectCommand) redirectedLine ??= redirectByArguments(typedLine, name)
  redirectedLine ??= bareConfig(typedLine)
  if (advice !== undefined && redirectedLine === undefined) {
    const tokens = await tokensWithTarget(vocabulary, typedLine, target)
    throw adviceError((await serviceAdvice(name, tokens)) ?? advice, { name, tokens, isInShell: cwd !== undefined })
  }

  const line = redirectedLine === undefined ? typedLine : await retokenize(vocabulary, redirectedLine)
  if (!ids.includes(line.id)) {
    throw await unknownCommand({ ...match, leading: [...target, ...match.leading] }, vocabulary)
  }

  const cause = line.tokens.find(hasAdvice)
  if (cause !== undefined) {
    const shownName = redirectedLine === undefined ? name : [...commandName(line.id).split(' '), ...line.implied]
    throw adviceError(cause.meaning, {
      name: shownName,
      tokens: await tokensWithTarget(vocabulary, line, target),
      cause,
    })
  }

  const syntax = await syntaxOf(line.id)
  return { id: line.id, argv: commandArgv(withPlaceholdersFilled(line, name), syntax, { cwd, isShortForm }) }
}

async function readLine(
  { ids, syntaxOf }: Vocabulary,
  id: string,
  implied: readonly string[],
  argv: readonly string[],
): Promise<Line> {
  const { flags } = await syntaxOf(ids.includes(id) ? id : CONNECTION_ONLY)
  return { id, implied, tokens: tokenize(id, flags, argv) }
}

/** The command of a redirected line has other flags, so the words are split again. */
function retokenize(vocabulary: Vocabulary, { id, implied, tokens }: Line): Promise<Line> {
  return readLine(vocabulary, id, implied, wordsOf(tokens))
}

async function tokensWithTarget(vocabulary: Vocabulary, line: Line, target: readonly string[]): Promise<Token[]> {
  const targetLine = await readLine(vocabulary, line.id, [], target)
  return [...targetLine.tokens, ...line.tokens]
}

/** Whether the token is a flag of another tool that has no equivalent. */
const hasAdvice = (token: Token): token is Token & { readonly meaning: Advice } => typeof token.meaning === 'object'

/** The line that prints what --help asks for. */
export function helpLine({ name, rest }: FoundCommand): Translated {
  return { id: 'help', argv: ['--', ...name, ...rest.slice(0, 1), '--help'] }
}
