/* From the server that an address names to the entries of all members. */
import { memberDefaults, serversOf, standaloneAddress } from '../../config/inventory/from-config.ts'
import { serverOf } from '../../config/inventory/inventory.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { reportChosenTarget } from '../../support/chosen-target.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type HostAddress, hostAddressText } from '../../support/host-address.ts'
import { isPlainHost } from '../network/script.ts'
import { chooseServer, configOf, memberIdOf, placeOf, unreadError } from './choose.ts'
import type { Confirmed, FoundMember, Reach, Way } from './model.ts'
import type { FoundServer, HostReport } from './report.ts'

/** Each member costs a login, and the list comes from another host. */
const MAX_MEMBERS = 64

export interface NamedServer extends Confirmed {
  readonly id: number | undefined
}

export function noServerError(address: HostAddress, { hidesProcesses }: HostReport): ZkopsError {
  const config = configOf(address)
  const hiddenNote = hidesProcesses ? ', which hides the processes of other users' : ''
  const hint =
    config === undefined
      ? 'Name a member as ssh://HOST, docker://NAME or kubectl://POD. For a server inside Solr, HBase or another program, pass its client port: --connect HOST:PORT.'
      : `The path in an address is that of a zoo.cfg, and ${config} is not one.`
  return new ZkopsError('usage', `no ZooKeeper server was found ${placeOf(address)}${hiddenNote}`, { hint })
}

/** Throws `usage` and `input.*`. */
export function namedServer(address: HostAddress, way: Way, report: HostReport): NamedServer {
  const lacksRoot = address.scheme === 'ssh' && !report.isRoot
  reportChosenTarget({ description: hostAddressText(address), isImplicit: false, lacksRoot })
  const server = chooseServer(report, address)
  if (server === undefined) throw noServerError(address, report)
  if (server.unread !== undefined) throw unreadError(server, address)
  const id = memberIdOf({ server, report })
  if (id === undefined) throw unknownIdError(address)
  return { kind: 'confirmed', id, way, server, report }
}

export function unknownIdError(address: HostAddress): ZkopsError {
  const why = 'its myid cannot be read, and no single server.N entry names its host'
  return new ZkopsError('input.unreadable', `the id of the server ${placeOf(address)} is unknown: ${why}`)
}

/** The members as one server lists them. That server is included even if it is standalone, or has been removed. */
function entriesOf({ settings }: FoundServer, id: number | undefined, host: string): readonly TargetServer[] {
  const defaults = { ...memberDefaults(settings!), dataDir: null, dataLogDir: null }
  const listedEntries = serversOf(settings!.ensemble, { ...defaults, ownId: id === undefined ? null : BigInt(id) })
  if (id === undefined || listedEntries.some((entry) => entry.id === id)) return listedEntries
  const [boundAddress] = [...standaloneAddress(settings!), ...standaloneAddress(settings!, true)]
  const clientHost =
    boundAddress === undefined || hostKind(defaults.clientHost ?? '*') === 'wildcard' ? host : boundAddress.host
  const ports = { client: defaults.clientPort, secure: defaults.secure, admin: defaults.admin }
  return [...listedEntries, serverOf({ id, host, clientHost, ports }, {})]
}

const hasPlainNames = ({ host, clientHost }: TargetServer): boolean =>
  [host, clientHost].every((name) => isPlainHost(name) || hostKind(name) !== 'other')

/** `reachPeer` gets only entries with plain names. Throws `input.malformed`. */
export async function findMembers(
  named: NamedServer,
  reachPeer: (entry: TargetServer) => Promise<Reach>,
): Promise<readonly FoundMember[]> {
  const entries = entriesOf(named.server, named.id, named.way.host)
  const invalidEntry = entries.find((entry) => !hasPlainNames(entry))
  if (invalidEntry !== undefined || entries.length > MAX_MEMBERS) {
    const why = invalidEntry
      ? `server.${invalidEntry.id} has an invalid host name`
      : `it has more than ${MAX_MEMBERS} members`
    throw new ZkopsError('input.malformed', `cannot use the server list of ${named.way.name}: ${why}`, {
      hint: `Check ${named.server.config} there with "zkops config lint", or name another member.`,
    })
  }
  const members = await Promise.all(
    entries.map(async (entry) => ({ entry, reach: entry.id === named.id ? named : await reachPeer(entry) })),
  )
  return members.map((member) => withOwnSettings(member, members))
}

/** A member's own file has its ports, and the files of the others have its name if it lists itself as 0.0.0.0. */
function withOwnSettings({ entry, reach }: FoundMember, members: readonly FoundMember[]): FoundMember {
  if (reach.kind !== 'confirmed') return { entry, reach }
  const entryIn = ({ server }: Confirmed): TargetServer =>
    entriesOf(server, entry.id, reach.way.host).find(({ id }) => id === entry.id)!
  const views = members.flatMap((member) => (member.reach.kind === 'confirmed' ? entryIn(member.reach) : []))
  const withName = [entry, ...views].find((view) => hostKind(view.host) !== 'wildcard' && hasPlainNames(view))
  const host = withName?.host ?? reach.way.host
  const ownEntry = entryIn(reach)
  const clientHost = ownEntry.clientHost === ownEntry.host || !hasPlainNames(ownEntry) ? host : ownEntry.clientHost
  const { client, secure, admin } = ownEntry.ports
  return { entry: { ...entry, host, clientHost, ports: { ...entry.ports, client, secure, admin } }, reach }
}
