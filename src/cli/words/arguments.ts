/* Arguments that other tools take by position, or in another form. */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { namesOfflineData } from '../../target/offline-data.ts'
import { targetIn } from './addresses.ts'
import { argumentsOf, isTargetFlag, type Token, wordsOf } from './tokens.ts'

/** A command with the tokens that were typed, and the words that its short name stands for. */
export interface Line {
  readonly id: string
  readonly implied: readonly string[]
  readonly tokens: readonly Token[]
}

/** The commands that read a data file in place of a running ensemble. */
const OFFLINE_COMMANDS: Readonly<Record<string, string>> = {
  'znode:ls': 'snapshot:ls',
  'znode:get': 'snapshot:cat',
  'znode:stat': 'snapshot:stat',
  'znode:tree': 'snapshot:tree',
  'znode:find': 'snapshot:find',
  'znode:du': 'snapshot:du',
}
const DATA_FILE = /(^|\/)(version-2\/?|snapshot\.[\da-f]+(\.\w+)?)$/
const LOG_FILE = /(^|\/)log\.[\da-f]+$/
/** The argument after a command's own, by its position, and the flag that it stands for. */
const FLAG_ARGUMENTS: Readonly<Record<string, readonly [position: number, flag: string]>> = {
  'znode:export': [1, '--output'],
  'znode:import': [1, '--to'],
  'ensemble:watches': [0, '--path'],
  'roll:upgrade': [0, '--to'],
  'backup:ls': [0, '--repo'],
  'backup:verify': [0, '--repo'],
  'backup:restore': [0, '--repo'],
}
const VALUE_FLAG = /^(-e|--(data|file|null|edit))$/
const SESSION_ID = /^(0x[\da-f]+|\d+)$/i
const VERSION_POSITIONS: Readonly<Record<string, number>> = { 'znode:set': 2, 'znode:rm': 1 }
const FORCE_FLAG = /^-(f|[rR]f|fr)$/
const ACL = /^\w+:.*:[cdrwa]+$/

/** The command that reads the file in the first argument, if there is one. */
export function offlineCommand({ id, implied, tokens }: Line): string | undefined {
  // A short form such as grep uses the first argument itself, so the file follows it.
  const consumedArgs = implied.some((word) => word.includes('{1}')) ? 1 : 0
  const [path, nextArg] = wordsOf(argumentsOf(tokens)).slice(consumedArgs)
  if (path === undefined || !Object.hasOwn(OFFLINE_COMMANDS, id)) return undefined
  const hasTarget = tokens.some(({ flag }) => isTargetFlag(flag) && flag !== '--config')
  if (!hasTarget && namesOfflineData(path)) return OFFLINE_COMMANDS[id]
  if (!existsSync(path)) return undefined
  if (LOG_FILE.test(path)) return id === 'znode:get' ? 'log:dump' : undefined
  // A path such as /zookeeper or /data is a znode, even if this host has a data directory of that name.
  const cannotBeZnode = !path.startsWith('/') || nextArg !== undefined
  return DATA_FILE.test(path) || (cannotBeZnode && existsSync(`${path}/version-2`)) ? OFFLINE_COMMANDS[id] : undefined
}

/** Moves an argument that the command would reject into the flag that takes it, as in "export /app app.jsonl". */
export function withFlagArgument(line: Line): Line {
  const { id, implied, tokens } = line
  const [position, flag] = FLAG_ARGUMENTS[id] ?? []
  const args = argumentsOf(tokens)
  if (position !== args.length - 1 || tokens.some((token) => token.flag === flag)) return line
  const token = args[position]!
  // Some flags take several values, as --server does.
  const previous = tokens[tokens.indexOf(token) - 1]
  if (previous?.value !== undefined && !isTargetFlag(previous.flag)) return line
  return { id, implied: [...implied, `${flag}=${token.words[0]}`], tokens: tokens.filter((other) => other !== token) }
}

/** Turns the arguments that other tools take by position into the corresponding flags. */
export function withKnownArguments(line: Line): Line {
  const { id, implied, tokens } = line
  const args = argumentsOf(tokens)
  const [firstArg, secondArg, thirdArg] = wordsOf(args)
  const asFlag = (flag: string, movedArgs: readonly Token[], value = wordsOf(movedArgs).join(',')): Line => ({
    id,
    implied: [...implied, `${flag}=${value}`],
    tokens: tokens.filter((token) => !movedArgs.includes(token)),
  })

  const address = targetIn(line)
  if (address !== undefined) return asFlag('--connect', args, address)
  // zkCli.sh takes `create PATH DATA ACL`.
  if (id === 'znode:create' && ACL.test(thirdArg ?? '')) return asFlag('--acl', [args[2]!])
  // An argument with wildcards is a pattern, and not the znode to start from.
  if (id === 'znode:find' && /[*?]/.test(firstArg ?? '')) return asFlag('--match', [args[0]!])
  if (id === 'ensemble:sessions' && SESSION_ID.test(firstArg ?? '')) return asFlag('--session', [args[0]!])
  // zkCleanup.sh takes the log directory before the snapshot directory.
  if (id === 'data:purge' && secondArg !== undefined) return asFlag('--log-dir', [args[0]!])
  if (id === 'roll:restart') return withNamedMembers(line)
  return withValueFromInput(withVersionArgument(line))
}

/** Members that the line names replace the selection that the short form implies. */
function withNamedMembers(line: Line): Line {
  const { id, tokens } = line
  if (tokens.some(({ flag }) => flag === '--member')) return { ...line, implied: [] }
  const args = argumentsOf(tokens)
  if (args.length === 0) return line
  const flagTokens = tokens.filter((token) => !args.includes(token))
  return { id, implied: [`--member=${wordsOf(args).join(',')}`], tokens: flagTokens }
}

/** The zkCli.sh of 3.4 takes `set PATH DATA VERSION` and `delete PATH VERSION`, in which -1 is any version. */
function withVersionArgument(line: Line): Line {
  const { id, implied, tokens } = line
  const versionToken = argumentsOf(tokens)[VERSION_POSITIONS[id] ?? -1]
  const version = versionToken?.words[0] ?? ''
  if (implied.length > 0 || !/^(\d+|-1)$/.test(version)) return line
  const versionFlags = version === '-1' ? [] : [`--if-version=${version}`]
  return { id, implied: versionFlags, tokens: tokens.filter((token) => token !== versionToken) }
}

/** Like etcdctl, put reads a missing value from standard input. */
function withValueFromInput(line: Line): Line {
  const { implied, tokens } = line
  const hasValue = argumentsOf(tokens).length > 1 || tokens.some(({ flag }) => VALUE_FLAG.test(flag ?? ''))
  const isPut = implied.includes('--create')
  if (isPut && !hasValue && !process.stdin.isTTY) return { ...line, implied: [...implied, '--file=-'] }
  return line
}

/** Makes the znode argument absolute. A command that `hasDefault` gets `cwd` if it has no argument. */
export function withZnodeBelow(cwd: string, line: Line, hasDefault: boolean): Line {
  const [pathToken] = argumentsOf(line.tokens)
  if (pathToken === undefined) return hasDefault ? { ...line, tokens: [{ words: [cwd] }, ...line.tokens] } : line
  const path = pathToken.words[0]!
  // An empty or absolute path stays as it is, because the commands guard against unset variables in it.
  if (path === '' || path.startsWith('/')) return line
  return {
    ...line,
    tokens: line.tokens.map((token) => (token === pathToken ? { words: [posix.join(cwd, path)] } : token)),
  }
}

/** The flags that a deletion gets from those of rm and etcdctl, beyond their meaning in the table. */
export function deletionFlags({ id, tokens }: Line): string[] {
  if (id !== 'znode:rm') return []
  const isForced = tokens.some(({ flag = '' }) => FORCE_FLAG.test(flag))
  return [...(isForced ? ['--if-exists'] : []), ...(slashedPrefixOf({ id, tokens }) ? ['--keep-root'] : [])]
}

/** In etcd, the prefix /app/ does not match the key /app, so deleting that prefix keeps the znode /app. */
function slashedPrefixOf({ id, tokens }: Pick<Line, 'id' | 'tokens'>): Line['tokens'][number] | undefined {
  const deletesPrefix = id === 'znode:rm' && tokens.some(({ flag }) => flag === '--prefix')
  const [pathToken] = argumentsOf(tokens)
  return deletesPrefix && pathToken?.words[0]?.endsWith('/') ? pathToken : undefined
}

/** That slash is meant, so the command must not take it for an empty variable. */
export function withoutPrefixSlash(line: Line): Line {
  const pathToken = slashedPrefixOf(line)
  if (pathToken === undefined) return line
  const words = [pathToken.words[0]!.replace(/(?<=.)\/$/, '')]
  return { ...line, tokens: line.tokens.map((token) => (token === pathToken ? { words } : token)) }
}
