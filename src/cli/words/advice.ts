/* The error for a word or flag that zkops knows, but does not run. */

import { ZkopsError } from '../../support/errors.ts'
import { isHostAddress } from '../../support/host-address.ts'
import { call, quoted } from '../../support/shell-words.ts'
import type { Advice } from '../../support/words/table.ts'
import { withTargetVariables } from '../../target/select.ts'
import { programWords } from '../advice/invocation.ts'
import { argumentsOf, isConnectFlag, isLoginFlag, isTargetFlag, mayBeAddress, type Token, wordsOf } from './tokens.ts'

export interface AdvisedLine {
  /** The words that name the command. */
  readonly name: readonly string[]
  readonly tokens: readonly Token[]
  /** The flag that the advice is about. Undefined if the advice is about the command's name. */
  readonly cause?: Token
  readonly isInShell?: boolean
}

/** Matches `{key}` with the preceding space, so that the space is dropped together with an empty value. */
const PLACEHOLDER = /( ?)\{([\w,]*)\}/g
/** Captures the first host of a connect string, without IPv6 brackets, and its port. */
const FIRST_SERVER = /^\[?([^,/]*?)\]?(?::(\d+|PORT))?(?:[,/]|$)/
const UNKNOWN_ADDRESS = 'HOST:PORT'
const PROGRAM = /(?<=^|[|&] )zkops(?= )/g
const ACCESS_FLAG = /^--(sudo(-password-file)?|jaas|client-config|tls-\w+)$/
const ZKOPS_ONLY_SWITCH = /^(-y|--(yes|execute|dry-run|json))$/

/** Whether the token passes an address with --connect, -c, or another tool's flag that translates to --connect. */
const hasConnectAddress = ({ flag = '', value, meaning }: Token): boolean =>
  mayBeAddress(value) && (meaning === '--connect {}' || isConnectFlag(flag))

/** Whether a suggested command needs the token to reach the same servers. */
function selectsTarget(token: Token): boolean {
  const { flag = '' } = token
  if (hasConnectAddress(token)) return true
  // Without an address, -c is a switch of zkCli.sh.
  if (isConnectFlag(flag)) return false
  return isTargetFlag(flag) || isLoginFlag(flag) || ACCESS_FLAG.test(flag)
}

/** As in zkServer.sh, "start" and "stop" alone mean the server of this host. Undefined unless a service runs it. */
export async function serviceAdvice(name: readonly string[], tokens: readonly Token[]): Promise<Advice | undefined> {
  const verb = name.at(-1)
  if (verb !== 'start' && verb !== 'stop') return undefined
  const namesServer = tokens.some(({ flag = '' }) => flag !== '--sudo' && !ZKOPS_ONLY_SWITCH.test(flag))
  const { connect, ensemble } = withTargetVariables({}, process.env)
  if (namesServer || connect || ensemble || process.env.ZKOPS_NO_LOCAL) return undefined
  const { localServiceCommand } = await import('../../target/local-service.ts')
  const run = await localServiceCommand(verb)
  return run === undefined ? undefined : { why: 'that is left to the service that runs the server of this host', run }
}

export function adviceError({ why, run }: Advice, line: AdvisedLine): ZkopsError {
  const values = placeholderValues(line)
  const fill = (template: string): string =>
    template.replace(PLACEHOLDER, (_, space: string, key: string) => (values[key] ? space + values[key] : ''))
  // The shell has no "&&", and only its own lines know its current znode and its login.
  const shellSteps = run.split(' && ').map((step) => `"${fill(step.replace(/^zkops | \{target\}/g, ''))}"`)
  const hint =
    line.isInShell && shellSteps.length > 1
      ? `Type ${shellSteps.join(' and, if that succeeds, ')}.`
      : `Run: ${fill(run.replace(PROGRAM, () => programWords(process.env)))}`
  const name = line.name.join(' ')
  if (line.cause !== undefined) {
    return new ZkopsError('usage', `${name} has no flag ${line.cause.flag}: ${why}`, { hint })
  }
  return new ZkopsError('usage.unknown-command', `zkops has no command "${name}": ${why}`, { hint })
}

/**
 * The shell-quoted text for each `{key}` in the suggested command. `{}` is the value of the rejected flag, `{,}` is
 * that value split at commas, and `{1}` and `{2}` are the first two arguments.
 */
function placeholderValues({ name, tokens, cause }: AdvisedLine): Readonly<Record<string, string>> {
  const args = wordsOf(argumentsOf(tokens))
  const value = cause?.value ?? ''
  const server = chooseClientAddress(tokens)
  const [, host = server, port = '2181'] = FIRST_SERVER.exec(server) ?? []
  const zkCliTokens = tokens.filter((token) => !selectsTarget(token) && !ZKOPS_ONLY_SWITCH.test(token.flag ?? ''))
  return {
    '': quoted(value),
    ',': call(...value.split(',')),
    1: quoted(args[0] ?? 'PATH'),
    2: quoted(args[1] ?? 'VALUE'),
    word: quoted(name.at(-1)!),
    args: call(...args),
    user: quoted(extractUserName(cause, args)),
    host: quoted(host),
    port,
    target: call(...wordsOf(tokens.filter(selectsTarget))),
    line: call(...name, ...wordsOf(tokens.filter((token) => token !== cause))),
    zkCli: call('zkCli.sh', '-server', server, name.at(-1)!, ...wordsOf(zkCliTokens)),
  }
}

function extractUserName(cause: Token | undefined, args: readonly string[]): string {
  const credentials = cause?.value ?? args.at(-1) ?? ''
  const user = /^(?:digest:)?([^:]+):/.exec(credentials)?.[1]
  if (user !== undefined) return user
  // Without a colon, the text may be the password, so only the value of --user is repeated.
  if (cause?.flag === '--user') return cause.value ?? ''
  return 'USER'
}

/** Other tools need a client address. Unless the line or ZKOPS_CONNECT has one, the user must fill it in. */
function chooseClientAddress(tokens: readonly Token[]): string {
  const typedConnect = tokens.find(hasConnectAddress)?.value
  if (typedConnect === undefined && tokens.some(selectsTarget)) return UNKNOWN_ADDRESS
  const { connect } = withTargetVariables({ connect: typedConnect }, process.env)
  return connect && !isHostAddress(connect) ? connect : UNKNOWN_ADDRESS
}
