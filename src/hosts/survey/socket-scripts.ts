/*
 * The scripts that list the TCP sockets of a member's host from /proc/net, and the parsers of their output:
 *
 *   section listener 0100007F:0F30                         a listener on the election port, as /proc/net prints it
 *   section listener none                                  the host has listeners, but none on that port
 *   section socket LOCAL REMOTE                            a connection, with both ends in the same form
 */

import { normalizeHost } from '../../config/ensemble.ts'
import type { Sections } from '../../net/remote/frame.ts'
import type { HostPort } from '../../support/host-port.ts'

export interface Socket {
  readonly local: HostPort
  readonly remote: HostPort
}

/** Shell patterns for the TCP states in /proc/net/tcp. */
const LISTEN = '0A'
const ESTABLISHED = '01'
const ESTABLISHED_TO_TIME_WAIT = '0[1-6]'

const hexOf = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0')

/**
 * Runs before `probeScript` and exits if there is no listener. In that case `exec` runs outside the server's network
 * namespace, for example on the host of its container, and probes from there would be meaningless.
 */
export function listenerScript(port: number): string {
  const hex = hexOf(port)
  return `all=$(grep -h " ${LISTEN} " /proc/net/tcp /proc/net/tcp6 2>/dev/null)
case "$all" in ""|*":${hex} "*) ;; *) section listener none; exit 0;; esac
echo "$all" | while read a b c; do case "$b" in *:${hex}) section listener "$b";; esac; done`
}

const LISTENER_ADDRESS = /^([0-9A-F]{8}|[0-9A-F]{32}):/

/** Returns an empty list if nothing listens, and null if the host does not show its sockets. */
export function readListeners(sections: Sections): readonly string[] | null {
  const details = sections.filter(({ kind }) => kind === 'listener').map(({ detail }) => detail)
  if (details.includes('none')) return []
  const hexAddresses = details.flatMap((detail) => LISTENER_ADDRESS.exec(detail)?.[1] ?? [])
  return hexAddresses.length === 0 ? null : hexAddresses.map(addressOf)
}

/** Lists the connections from or to these ports, except those that the peer has closed first, as a probe does. */
export function socketScript(ports: readonly number[], { onlyEstablished = false } = {}): string {
  return `grep -h ${ports.map((port) => `-e ":${hexOf(port)} "`).join(' ')} /proc/net/tcp /proc/net/tcp6 2>/dev/null |
while read a b c state d; do case $state in ${onlyEstablished ? ESTABLISHED : ESTABLISHED_TO_TIME_WAIT}) section socket "$b" "$c";; esac; done`
}

/** An IPv4 or IPv6 address and a port, both in hexadecimal. */
const SOCKET_END = /\b([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4})\b/g

export function readSockets(sections: Sections): readonly Socket[] {
  const sockets: Socket[] = []
  for (const { kind, detail } of sections) {
    if (kind !== 'socket') continue
    const ends = [...detail.matchAll(SOCKET_END)]
    const [local, remote] = ends.map(([, host, port]) => ({ host: addressOf(host!), port: Number.parseInt(port!, 16) }))
    if (local !== undefined && remote !== undefined) sockets.push({ local, remote })
  }
  return sockets
}

const IPV4_BYTES = 4
const IPV4_MAPPED_PREFIX = '00000000000000000000ffff'

/** The kernel prints 32-bit words in host byte order, which is assumed to be little-endian. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32()
  const text = bytes.toString('hex')
  if (bytes.length === IPV4_BYTES || text.startsWith(IPV4_MAPPED_PREFIX)) return bytes.subarray(-IPV4_BYTES).join('.')
  return normalizeHost(text.match(/.{4}/g)!.join(':'))
}
