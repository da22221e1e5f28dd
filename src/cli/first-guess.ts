/* Hints for common usage errors: servers that are specified without --connect, and missing required input. */

import type { Command } from '@oclif/core/command'
import type { ErrorDetails } from '../support/errors.ts'
import { isHostAddress } from '../support/host-address.ts'

/** The arguments, flags and examples that a command's class declares. */
export type Usage = Pick<Command.Class, 'args' | 'examples' | 'flags'>

const HOST = String.raw`(?:[a-z\d][\w.-]*|\[[\da-f:.]+\])`
const ADDRESSES = new RegExp(String.raw`^${HOST}:\d{2,5}(?:,${HOST}(?::\d{2,5})?)*$`, 'i')
const NAMES = new RegExp(`^${HOST}(?:,${HOST})*$`, 'i')
const ID_OR_RELEASE = /^(server\.)?\d+(\.\d+){0,2}(,|$)/
/** The flags that zkCli.sh, Kafka's tools and others use to specify servers. */
const SERVER_FLAG = /^--?(?:servers?|hosts?|zk|zookeeper|bootstrap-server)$/
const TARGET_FLAG = /^-(?:c|-connect|-ensemble|-inventory)\b/

const takesClientPorts = ({ flags }: Pick<Usage, 'flags'>): boolean => flags?.connect?.helpGroup === 'CONNECTION'

/** Suggests --connect if the error `message` is about servers that were specified in another way. */
export function connectHint(message: string, argv: readonly string[], usage: Usage | undefined): string | undefined {
  if (usage?.args?.address !== undefined) return undefined
  if (argv.some((word) => TARGET_FLAG.test(word))) return undefined

  const address = argv.find((word) => isHostAddress(word) && message.includes(word))
  if (address && usage?.flags?.connect) return didYouMeanConnect(address)
  if (usage !== undefined && (!takesClientPorts(usage) || usage.flags.server?.required)) return undefined

  const words = argv.flatMap((word) => /^(-[^=]+)=(.*)$/s.exec(word)?.slice(1) ?? word)
  for (const [i, word] of words.entries()) {
    const previous = words[i - 1] ?? ''
    const hint = SERVER_FLAG.test(previous)
      ? serverFlagHint(message, previous, word)
      : argumentHint(message, previous, word, usage)
    if (hint !== undefined) return hint
  }
  return undefined
}

const didYouMeanConnect = (address: string): string => `Did you mean --connect ${address}?`
const mentions = (message: string, word: string): boolean => message.split(/[\s"=]+|[:,] /).includes(word)

/** For servers that were passed with the flag of another tool. */
function serverFlagHint(message: string, flag: string, value: string): string | undefined {
  const isHost = ADDRESSES.test(value) || (NAMES.test(value) && !ID_OR_RELEASE.test(value))
  const isCause = mentions(message, flag) || mentions(message, value)
  return isHost && isCause ? didYouMeanConnect(value) : undefined
}

/** For servers that were passed as an argument. */
function argumentHint(message: string, previous: string, word: string, usage: Usage | undefined): string | undefined {
  if (!mentions(message, word)) return undefined
  const isFlagValue = usage?.flags[previous.replace(/^--/, '')]?.type === 'option'
  if (isFlagValue) return undefined
  if (ADDRESSES.test(word)) return didYouMeanConnect(word)

  const isStray = message === `Unexpected argument: ${word}` && Object.keys(usage?.args ?? {}).length === 0
  if (!isStray || !NAMES.test(word)) return undefined
  return `Pass a server as --connect ${word}, or an ensemble as --ensemble ${word}.`
}

/** Mentions --member if the error is about missing files. */
export function memberHint(missing: ErrorDetails['missing'], { flags }: Usage): string | undefined {
  const readsMember = flags?.member !== undefined && flags.member.helpGroup !== 'ROLL'
  const lacksFiles = readsMember && missing === 'files'
  return lacksFiles ? "To read a member's files, pass --connect ssh://HOST, or --ensemble NAME --member ID." : undefined
}

/** Returns an example of the command, without the surrounding pipeline and with --dry-run instead of --execute. */
export function exampleOf(name: string, { examples = [], flags }: Usage): string | undefined {
  const lines = examples.map((example) => (typeof example === 'string' ? example : example.command))
  const tails = lines.flatMap((line) => /<%= command\.id %>(.*?)(?: [|>] .*)?$/.exec(line)?.[1] ?? [])
  const [first] = tails
  if (first === undefined) return undefined
  // A new user has no zkops.yaml, so prefer an example that lists its servers explicitly.
  const needsInventory = takesClientPorts({ flags }) && /^($| --)/.test(first) && !/ --(config|from) /.test(first)
  const named = first.includes(' --ensemble ') ? first : `${first} --ensemble prod`
  const tail = needsInventory ? (tails.find((other) => other.includes(' --connect ')) ?? named) : first
  return name + tail.replace(' --execute', ' --dry-run').replace(' --json', '')
}
