/*
 * Suggests --connect to a user who has named servers in another way: as an argument, or with the flag of another tool.
 * The hint is given only if the error message mentions that argument or flag, so that it addresses the actual error.
 */

import type { Command } from '@oclif/core/command'
import { isHostAddress } from '../support/host-address.ts'

/** The arguments, flags and examples that a command's class declares. */
export type Usage = Pick<Command.Class, 'args' | 'examples' | 'flags'>

const HOST = String.raw`(?:[a-z\d][\w.-]*|\[[\da-f:.]+\])`
const ADDRESSES = new RegExp(String.raw`^${HOST}:\d{2,5}(?:,${HOST}(?::\d{2,5})?)*$`, 'i')
const HOST_NAMES = new RegExp(`^${HOST}(?:,${HOST})*$`, 'i')
/** Values such as `2`, `server.2` and `3.9.3`, which HOST_NAMES would also match. */
const ID_OR_RELEASE = /^(server\.)?\d+(\.\d+){0,2}(,|$)/
/** The flags that zkCli.sh, Kafka's tools and others use to specify servers. */
const SERVER_FLAG = /^--?(?:servers?|hosts?|zk|zookeeper|bootstrap-server)$/
const TARGET_FLAG = /^-(?:c|-connect|-ensemble|-inventory)\b/

/** Whether --connect is the shared connection flag, which takes HOST:PORT. Its help group identifies it. */
export const takesClientPorts = ({ flags }: Pick<Usage, 'flags'>): boolean => flags?.connect?.helpGroup === 'CONNECTION'

/** Suggests --connect if the error `message` is about servers that were specified in another way. */
export function connectHint(message: string, argv: readonly string[], usage: Usage | undefined): string | undefined {
  if (usage?.args?.address !== undefined) return undefined
  const alreadyNamesTarget = argv.some((word) => TARGET_FLAG.test(word))
  if (alreadyNamesTarget) return undefined

  const address = argv.find((word) => isHostAddress(word) && message.includes(word))
  if (address && usage?.flags?.connect) return didYouMeanConnect(address)
  const acceptsAddresses = usage === undefined || (takesClientPorts(usage) && !usage.flags.server?.required)
  if (!acceptsAddresses) return undefined

  const words = argv.flatMap(splitAttachedValue)
  for (const [i, word] of words.entries()) {
    const previousWord = words[i - 1] ?? ''
    const hint = SERVER_FLAG.test(previousWord)
      ? serverFlagHint(message, previousWord, word)
      : argumentHint(message, previousWord, word, usage)
    if (hint !== undefined) return hint
  }
  return undefined
}

/** Splits `--flag=value` into two words. */
function splitAttachedValue(word: string): string[] {
  const match = /^(-[^=]+)=(.*)$/s.exec(word)
  return match === null ? [word] : match.slice(1)
}

const didYouMeanConnect = (address: string): string => `Did you mean --connect ${address}?`
/** Whether the message has `word` as a whole word. The colon and comma in `zk1:2181,zk2` do not split it. */
const mentions = (message: string, word: string): boolean => message.split(/[\s"=]+|[:,] /).includes(word)

/** For servers that were passed with the flag of another tool. */
function serverFlagHint(message: string, flag: string, value: string): string | undefined {
  const isHost = ADDRESSES.test(value) || (HOST_NAMES.test(value) && !ID_OR_RELEASE.test(value))
  const isCause = mentions(message, flag) || mentions(message, value)
  return isHost && isCause ? didYouMeanConnect(value) : undefined
}

/** For servers that were passed as an argument. */
function argumentHint(
  message: string,
  previousWord: string,
  word: string,
  usage: Usage | undefined,
): string | undefined {
  if (!mentions(message, word)) return undefined
  const isFlagValue = usage?.flags[previousWord.replace(/^--/, '')]?.type === 'option'
  if (isFlagValue) return undefined
  if (ADDRESSES.test(word)) return didYouMeanConnect(word)

  const isStray = message === `Unexpected argument: ${word}` && Object.keys(usage?.args ?? {}).length === 0
  if (!isStray || !HOST_NAMES.test(word)) return undefined
  return `Pass a server as --connect ${word}, or an ensemble as --ensemble ${word}.`
}
