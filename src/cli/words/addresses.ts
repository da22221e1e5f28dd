/* Servers that are named by an argument instead of --connect. */

import { isHostAddress } from '../../support/host-address.ts'
import type { Line } from './arguments.ts'
import { argumentsOf, wordsOf } from './tokens.ts'

/** The host needs a letter or a dot, so that a server id is not mistaken for one. */
const HOST_AND_PORT = /^[\w.-]*[a-z.][\w.-]*:\d{4,5}$/i
/** Without a port, a host needs a digit or a dot, so that a mistyped command is not looked up. */
const HOST_ALONE = /^(localhost|\d+(\.\d+){3}|[a-z][a-z-]*[\d.][\da-z.-]*)$/i
/** These look like hosts, but are a server id and a percentile. */
const NOT_A_HOST = /^(server\.\d+$|p\d\d)/
/** The responses to these words contain no hosts, so an argument that looks like one is not a pattern. */
const WORDS_WITHOUT_HOSTS = ['ruok', 'isro', 'srvr', 'mntr']
/** A connect string whose chroot is the znode, as in zk1:2181/app. */
const ADDRESS_AND_PATH = /^([\w.,:-]+:\d{4,5})(\/.*)$/

/** The server that the arguments name, for the commands that show an ensemble. Those of "health certs" are files. */
export function targetIn(line: Line): string | undefined {
  const takesAddress = /^(ensemble|health):/.test(line.id) && line.id !== 'health:certs'
  return takesAddress ? (addressIn(line) ?? hostIn(line)) : undefined
}

/** The server in the arguments, if they are HOST PORT as for nc, or HOST:PORT. */
export function addressIn({ tokens }: Line): string | undefined {
  const address = wordsOf(argumentsOf(tokens)).join(':')
  return HOST_AND_PORT.test(address) ? address : undefined
}

/** The server in the only argument, if the command gives that no other meaning. */
function hostIn({ id, implied, tokens }: Line): string | undefined {
  const [host = '', ...others] = wordsOf(argumentsOf(tokens))
  if (others.length > 0) return undefined
  if (isHostAddress(host)) return host
  const mayBePattern = id === 'ensemble:metrics' && !implied.some((word) => WORDS_WITHOUT_HOSTS.includes(word))
  if (mayBePattern || id === 'ensemble:logs') return undefined
  return HOST_ALONE.test(host) && !NOT_A_HOST.test(host) ? host : undefined
}

/** Splits a first argument such as zk1:2181/app into the servers and the znode. */
export function withAddressOfZnode(line: Line): Line {
  const [pathToken] = argumentsOf(line.tokens)
  const [, address, path] = ADDRESS_AND_PATH.exec(pathToken?.words[0] ?? '') ?? []
  if (path === undefined) return line
  const tokens = line.tokens.map((token) => (token === pathToken ? { words: [path] } : token))
  return { ...line, implied: [...line.implied, `--connect=${address}`], tokens }
}
