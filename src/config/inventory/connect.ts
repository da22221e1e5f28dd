/* Parses ZooKeeper connect strings: `host:port,…[/path]`. */
import { ZkopsError } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { checkPath } from '../../support/znode-path.ts'
import { DEFAULT_PORTS } from './inventory.ts'

export type Address = HostPort

/** Text that begins with `host:port`, as opposed to a name or a path. */
export const CLIENT_ADDRESS = /^[\w.[\]:-]+:\d+([,/]|$)/

export interface Connect {
  readonly addresses: readonly Address[]
  /** Null if the connect string has no chroot path. */
  readonly chroot: string | null
}

const OPTIONAL_SCHEME_AND_REST = /^(?:(\w+):\/\/)?(.*)$/s
const LEADING_CREDENTIALS = /^[^/]*@/
/** The lookbehind keeps the search linear in a long run of slashes. */
const TRAILING_SLASHES = /(?<!\/)\/+$/
/** Matches the second host of `zk1:2181/app,zk2:2181/app`. */
const HOST_INSIDE_CHROOT = /,[^/,]+:\d+(\/|,|$)/
/** `[IPV6]` or `HOST`, optionally followed by `:PORT`. */
const ADDRESS = /^(?:\[([0-9a-fA-F:.%]+)\]|([\w.-]+))(?::(\d{1,5}))?$/

/**
 * A host may be an IPv6 literal in brackets, and the default port is 2181. A `zk://` prefix and a trailing comma are
 * accepted. Throws `usage`.
 */
export function parseConnect(input: string): Connect {
  const [, scheme, text = ''] = OPTIONAL_SCHEME_AND_REST.exec(input.trim())!
  if (LEADING_CREDENTIALS.test(text)) {
    // The error omits the input, because it contains a password.
    throw new ZkopsError('usage', 'invalid connect string: credentials are not accepted before the host', {
      hint: 'Pass --auth-user, and the password in ZKOPS_PASSWORD or --password-file.',
    })
  }
  if (scheme !== undefined && !/^(zk|zookeeper)$/i.test(scheme)) throw invalidAddressError(input)

  const chrootStart = text.indexOf('/')
  const chroot = chrootStart === -1 ? '' : text.slice(chrootStart).replace(TRAILING_SLASHES, '')
  if (HOST_INSIDE_CHROOT.test(chroot)) {
    throw new ZkopsError('usage', `invalid connect string "${input}": the chroot must come once, after the last host`, {
      hint: 'For example --connect zk1:2181,zk2:2181/kafka.',
      hasExample: true,
    })
  }
  if (chroot !== '') checkPath(chroot)

  const hosts = (chrootStart === -1 ? text : text.slice(0, chrootStart)).trimEnd().replace(/,$/, '')
  const addresses = hosts.split(',').map((address) => parseAddress(address.trim()))
  return { addresses, chroot: chroot === '' ? null : chroot }
}

/** Throws `usage`. */
export function parseAddress(text: string): Address {
  const [, ipv6Host, plainHost, portText] = ADDRESS.exec(text) ?? []
  const host = ipv6Host ?? plainHost
  const port = Number(portText ?? DEFAULT_PORTS.client)
  const isValidHost = host !== undefined && !host.startsWith('-')
  const isValidPort = port >= 1 && port <= 65_535
  if (isValidHost && isValidPort) return { host, port }
  throw invalidAddressError(text)
}

function invalidAddressError(text: string): ZkopsError {
  return new ZkopsError('usage', `invalid address "${text}": expected host:port`, {
    hint: 'For example --connect zk1:2181,zk2:2181; IPv6 addresses in brackets. Or name one member: ssh://HOST, docker://NAME, podman://NAME or kubectl://POD.',
    hasExample: true,
  })
}
