/*
 * Derives the addresses of the members that have not been queried yet from their `server.N` entries. A template is the
 * address of another member, whose ports fill in those that an entry omits.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { entryClientAddress, type Membership } from './membership.ts'
import { GUESSED_ADMIN_PORT, idOf, type MemberAddress, type ObservedMember } from './model.ts'
import { atPeerHost, isSharedLoopback } from './shared-loopback.ts'

/** Server ids fit in one byte. The limit keeps a bogus membership from causing connections to any number of hosts. */
const MAX_FOLLOWED = 255

/** The members of the configuration that were not specified. Ports that it omits are guessed from `templates`. */
export function unqueriedMembers(
  members: readonly ObservedMember[],
  membership: Membership,
  unassignedIds: ReadonlySet<number>,
  templates: readonly MemberAddress[] = members.map(({ address }) => address),
): readonly MemberAddress[] {
  const queriedIds = new Set([...members.map(idOf), ...unassignedIds])
  const entries = [...membership.servers.values()]
  const clientAddresses = entries.map(entryClientAddress)

  const unqueriedEntries = entries.slice(0, MAX_FOLLOWED).filter(({ id }) => !queriedIds.has(Number(id)))
  return unqueriedEntries.map((entry) => {
    const address = addressOfEntry(entry, templates, members)
    return isSharedLoopback(entryClientAddress(entry), clientAddresses) ? withoutLoopback(address, entry) : address
  })
}

function addressOfEntry(
  entry: ServerLine,
  templates: readonly MemberAddress[],
  members: readonly ObservedMember[],
): MemberAddress {
  const { host, port } = entryClientAddress(entry)
  return {
    id: Number(entry.id),
    host,
    role: entry.role,
    clientPort: port ?? guessClientPort(host, templates, members),
    securePort: securePortOf(entry, templates[0]),
    guessed: port === null,
    quorumPort: entry.addresses[0]?.quorumPort,
    admin: { host, port: GUESSED_ADMIN_PORT },
  }
}

/** The port on which the templates agree, unless a queried member already has it on this host. */
function guessClientPort(
  host: string,
  templates: readonly MemberAddress[],
  members: readonly ObservedMember[],
): number | null {
  const [port, ...otherPorts] = new Set(templates.flatMap(({ clientPort }) => clientPort ?? []))
  if (port === undefined || otherPorts.length > 0) return null
  const isTaken = members.some(({ address }) => address.host === host && address.clientPort === port)
  return isTaken ? null : port
}

function securePortOf(entry: ServerLine, template: MemberAddress | undefined): number | null {
  const usesOnlyTls = template?.clientPort === null
  if (!usesOnlyTls) return null
  return entry.secureClient?.port ?? template.securePort ?? null
}

/** The plaintext port is bound to another host's loopback interface, so a known TLS port replaces it. */
function withoutLoopback(address: MemberAddress, entry: ServerLine): MemberAddress {
  const remoteAddress = address.securePort === null ? address : { ...address, clientPort: null }
  return atPeerHost(remoteAddress, entry.addresses[0]?.host ?? address.host)
}
