/*
 * Builds the words that oclif parses from a line whose command is known. Znode paths become absolute, the flags of
 * other tools are replaced, and the flags that a short form (such as `ls` for `znode ls`) implies are appended.
 */

import { endOfFlags } from '../../support/words/find-command.ts'
import { withAddressOfZnode } from './addresses.ts'
import {
  deletionFlags,
  type Line,
  withFlagArgument,
  withKnownArguments,
  withoutPrefixSlash,
  withZnodeBelow,
} from './arguments.ts'
import { withValue } from './placeholders.ts'
import { argumentsOf, type KnownFlags, type Token } from './tokens.ts'

export interface Syntax {
  readonly flags: KnownFlags
  readonly args: Readonly<Record<string, { readonly required?: boolean }>>
}

/** The keys of etcd need no slash. An address such as zk1:2181 is no such key. */
const RELATIVE_KEY = /^\w[\w./-]*$/
const ID_OR_RELEASE = /^(server\.)?\d+(\.\d+){0,2}($|[,=])/

/** Rewrites the arguments and flags, once the command is settled. */
export function commandArgv(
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
  if (isShortForm && args.znode !== undefined) line = withAddressOfZnode(line)
  line = withFlagArgument(line)
  const argv = withoutPrefixSlash(line).tokens.flatMap((token) => translateToken(token, flags))
  return withFlags(argv, [...line.implied, ...deletionFlags(line)])
}

/** Outside a shell, only a short form takes a relative key, which starts at the root. */
function baseOutsideShell({ tokens }: Line, isShortForm: boolean): string | undefined {
  return isShortForm && RELATIVE_KEY.test(argumentsOf(tokens)[0]?.words[0] ?? '') ? '/' : undefined
}

/** Adds flags at the end, but before a `--`. */
export function withFlags(argv: readonly string[], flags: readonly string[]): string[] {
  return argv.toSpliced(endOfFlags(argv), 0, ...flags)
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
