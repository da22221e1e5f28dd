/* Turns a discovery into an entry of an inventory, so that no command needs a second code path. */
import { hostname } from 'node:os'
import { inventoryEnsemble, type RawEnsemble, type RawServer } from '../../config/inventory/inventory.ts'
import { baseOfEnsemble, type TargetBase } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { type HostAddress, hostAddressText } from '../../support/host-address.ts'
import type { Discovery, FoundMember, Way } from './model.ts'

/** The `exec` of a member that is not confirmed. Without one, a member named localhost would be sought on this machine. */
const NO_WAY = 'false'
const MAX_NAME_LENGTH = 64

/** The `exec` of one member, unless the shared one gives the same command. */
export function ownExec({ exec }: Way, host: string, { sharedExec }: Discovery): string | undefined {
  return sharedExec?.replace('{host}', host) === exec ? undefined : exec
}

/** A relay connects to the member's loopback address anyway, and is selected by the member's host. */
export function clientHostOf({ entry, reach }: FoundMember, { via }: Discovery): string {
  const isRelayed = via === 'exec' && reach.kind !== 'direct'
  return isRelayed && hostKind(entry.clientHost) !== 'other' ? entry.host : entry.clientHost
}

function rawServer({ entry, reach }: FoundMember, discovery: Discovery): RawServer {
  const { id, host, addresses, role, group, weight, ports } = entry
  const clientHost = clientHostOf({ entry, reach }, discovery)
  const listedServer = { id, host, clientHost, addresses, role, group, weight, ports }
  if (reach.kind === 'direct') return { ...listedServer, via: 'direct' }
  if (reach.kind === 'silent' || reach.kind === 'refuted') return { ...listedServer, exec: NO_WAY }
  const config = reach.kind === 'confirmed' ? reach.server.config : null
  return { ...listedServer, config, exec: ownExec(reach.way, host, discovery) ?? null, pod: reach.way.pod ?? null }
}

/** The name in results, confirmations and state files: that of the host, the container or the StatefulSet. */
function nameOf(address: HostAddress): string {
  if (address.scheme === 'local') return hostname()
  if (address.scheme === 'ssh') return address.host
  return address.scheme === 'kubectl' ? address.pod.replace(/-\d+$/, '') : address.name
}

export function baseOfDiscovery(discovery: Discovery, address: HostAddress, sudo: boolean): TargetBase {
  const { members, ownId, via, sharedExec } = discovery
  const servers = members.map((member) => rawServer(member, discovery))
  const entry: RawEnsemble = { servers, via, exec: sharedExec ?? null }
  const name = nameOf(address)
    .replace(/[^\w.-]/g, '-')
    .slice(0, MAX_NAME_LENGTH)
  const target = baseOfEnsemble('', inventoryEnsemble(name, entry))
  const ownReach = members.find((member) => member.entry.id === ownId)?.reach
  const server = ownReach?.kind === 'confirmed' ? ownReach.server : undefined
  const membersWithGuessedPort = members.filter(({ entry: { id }, reach }) => {
    return reach.kind === 'direct' && !server?.settings?.ensemble.servers.get(BigInt(id))?.client
  })
  // Records must be found again by another user, and whether or not the address had to name the zoo.cfg.
  const place = hostAddressText({ ...address, user: undefined, config: server?.dataDir } as HostAddress)
  return {
    ...target,
    source: { kind: 'host', address, sudo, place, ownId, isRunning: server?.process !== undefined, entry },
    servers: target.servers.map((listedServer, i) => {
      const { reach } = members[i]!
      return 'why' in reach ? { ...listedServer, execProblem: reach.why } : listedServer
    }),
    guessed: new Set(membersWithGuessedPort.map((member) => member.entry.id)),
    executor: sharedExec === undefined ? undefined : { exec: sharedExec, via },
  }
}
