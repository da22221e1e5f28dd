/* Arguments that other tools take by position, or in another form. */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { argumentsOf, type Token, wordsOf } from './tokens.ts'

/** A command with the tokens that were typed, and the words that its short name stands for. */
export interface Line {
  readonly id: string
  readonly implied: readonly string[]
  readonly tokens: readonly Token[]
}

/** The commands that read a data file in place of a running ensemble. */
const OFFLINE: Readonly<Record<string, string>> = {
  'znode:ls': 'snapshot:ls',
  'znode:get': 'snapshot:cat',
  'znode:stat': 'snapshot:stat',
  'znode:tree': 'snapshot:tree',
  'znode:find': 'snapshot:find',
  'znode:du': 'snapshot:du',
}
const DATA_FILE = /(^|\/)(version-2\/?|snapshot\.[\da-f]+(\.\w+)?)$/
const LOG_FILE = /(^|\/)log\.[\da-f]+$/
const ACL = /^\w+:.*:[cdrwa]+$/

/** The command that reads the file in the first argument, if there is one. */
export function offlineCommand({ id, implied, tokens }: Line): string | undefined {
  const skipped = implied.some((word) => word.includes('{1}')) ? 1 : 0
  const [first, second] = wordsOf(argumentsOf(tokens)).slice(skipped)
  if (first === undefined || !Object.hasOwn(OFFLINE, id) || !existsSync(first)) return undefined
  if (LOG_FILE.test(first)) return id === 'znode:get' ? 'log:dump' : undefined
  // A path such as /zookeeper or /data is a znode, even if this host has a data directory of that name.
  const cannotBeZnode = !first.startsWith('/') || second !== undefined
  return DATA_FILE.test(first) || (cannotBeZnode && existsSync(`${first}/version-2`)) ? OFFLINE[id] : undefined
}

/** The server in the arguments, if they are HOST PORT as for nc, or HOST:PORT. */
export function addressIn({ tokens }: Line): string | undefined {
  const address = wordsOf(argumentsOf(tokens)).join(':')
  return /^[\w.-]*[a-z.][\w.-]*:\d{4,5}$/i.test(address) ? address : undefined
}

export function withKnownArguments(line: Line): Line {
  const { id, implied, tokens } = line
  const args = argumentsOf(tokens)
  const [first, second, third] = wordsOf(args)
  const asFlag = (flag: string, moved: readonly Token[], kept = implied): Line => ({
    id,
    implied: [...kept, `${flag}=${wordsOf(moved).join(',')}`],
    tokens: tokens.filter((token) => !moved.includes(token)),
  })

  const address = /^(ensemble|health):/.test(id) ? addressIn(line) : undefined
  if (address !== undefined) return { ...asFlag('--connect', args), implied: [...implied, `--connect=${address}`] }
  if (id === 'znode:create' && ACL.test(third ?? '')) return asFlag('--acl', [args[2]!])
  if (id === 'znode:find' && /[*?]/.test(first ?? '')) return asFlag('--match', [args[0]!])
  // zkCleanup.sh takes the log directory before the snapshot directory.
  if (id === 'data:purge' && second !== undefined) return asFlag('--log-dir', [args[0]!])
  if (id === 'roll:restart' && tokens.some(({ flag }) => flag === '--member')) return { ...line, implied: [] }
  if (id === 'roll:restart' && first !== undefined) return asFlag('--member', args, [])
  return withValueFromInput(line)
}

/** Like etcdctl, put reads a missing value from standard input. */
function withValueFromInput(line: Line): Line {
  const { implied, tokens } = line
  const hasValue =
    argumentsOf(tokens).length > 1 || tokens.some(({ flag }) => /^(-e|--(data|file|null|edit))$/.test(flag ?? ''))
  if (implied.includes('--create') && !hasValue && !process.stdin.isTTY) {
    return { ...line, implied: [...implied, '--file=-'] }
  }
  return line
}

/** Makes the znode argument absolute. A command that `hasDefault` gets `cwd` if it has no argument. */
export function withZnodeBelow(cwd: string, line: Line, hasDefault: boolean): Line {
  const [first] = argumentsOf(line.tokens)
  if (first === undefined) return hasDefault ? { ...line, tokens: [{ words: [cwd] }, ...line.tokens] } : line
  const path = first.words[0]!
  // An empty or absolute path stays as it is, because the commands guard against unset variables in it.
  if (path === '' || path.startsWith('/')) return line
  return { ...line, tokens: line.tokens.map((token) => (token === first ? { words: [posix.join(cwd, path)] } : token)) }
}

/** In etcd, the prefix /app/ does not match the key /app. */
export function withPrefixRule(line: Line): Line {
  const { id, implied, tokens } = line
  const deletesPrefix = id === 'znode:rm' && tokens.some(({ flag }) => flag === '--prefix')
  const endsWithSlash = argumentsOf(tokens)[0]?.words[0]?.endsWith('/')
  return deletesPrefix && endsWithSlash ? { ...line, implied: [...implied, '--keep-root'] } : line
}
