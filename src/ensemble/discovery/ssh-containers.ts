/*
 * Finds an ensemble from an ssh:// address whose host has no server of its own, but one in a container. The peers are
 * containers of the same engine, or on the hosts in its server list.
 */

import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { ZkopsError } from '../../support/errors.ts'
import { bareAddress, hostAddressText, type SshAddress } from '../../support/host-address.ts'
import { unbracketed } from '../../support/host-port.ts'
import { addressOfServer } from '../all-hosts.ts'
import { isPlainHost } from '../network/script.ts'
import { listServers } from './ask.ts'
import { candidatesIn, placeOf, runsOnHost, selectedIn } from './choose.ts'
import { type Candidate, selectContainers, severalContainers } from './choose-container.ts'
import { unknownPortError } from './client-port.ts'
import { hasList } from './confirm-peer.ts'
import { type ContainerHosts, containerOnHost } from './container-hosts.ts'
import { type ListedContainer, mayHaveServer, mounts, nameOf, namesakesOf, runningFirst } from './container-names.ts'
import { askNamedContainer, type Engine, isContainerName, listContainers, peersInEngine } from './containers.ts'
import { findMembers, listedHostOf, type NamedServer, namedServer, ownMemberOf } from './members.ts'
import type { Discovery, FoundMember, Reach, Search, Way } from './model.ts'
import { withStanding } from './outsider.ts'
import type { HostReport } from './report.ts'
import { askByName, sshExec, sshWay } from './ssh-way.ts'
import { judgeStanding, listOf, type Standing } from './standing.ts'

const TOOLS = ['docker', 'podman'] as const

function wayIntoContainer(address: SshAddress, tool: Candidate['tool'], name: string, { sudo }: Search): Way {
  const exec = `${sshExec(address, address.host, false)} ${sudo ? 'sudo -n ' : ''}${tool} exec -i ${name} sh -c {command}`
  return { name: `container ${name} at ${hostAddressText(bareAddress(address))}`, exec, host: address.host }
}

/** Undefined if the host shows no such container to this login. Throws `usage`, `input.*` and `server.refused`. */
export async function discoverInContainers(
  address: SshAddress,
  hostReport: HostReport,
  search: Search,
): Promise<Discovery | undefined> {
  const candidates = await withServers(await candidatesOn(address, hostReport, search), address, search)
  const selected = selectContainers(candidates, address.clientPort)
  const [first, ...others] = selected
  if (first === undefined) {
    const lacksPort = candidates.length > 0 && selectedIn(hostReport, address).length === 0
    if (lacksPort) throw unknownPortError(address.clientPort!, placeOf(bareAddress(address)), hostReport)
    return undefined
  }
  const description = others.length === 0 ? first.way.name : hostAddressText(address)
  search.onChosen?.({ description, isImplicit: false, lacksRoot: false })
  if (others.length === 0) return discoverFrom(first, undefined, address, search)

  // Like processes, several containers stand for their ensemble if all are members of it.
  const ambiguity = severalContainers(selected, candidates, address)
  if (first.sighted === undefined || !hasList(first.sighted.server)) throw ambiguity
  const discovery = await discoverFrom(first, ambiguity, address, search)
  const isMember = ({ way }: Candidate): boolean =>
    discovery.members.some(({ reach }) => 'way' in reach && reach.way.exec === way.exec)
  if (!others.every(isMember)) throw ambiguity
  return discovery
}

async function discoverFrom(
  { tool, container, containers, way, sighted }: Candidate,
  ambiguity: ZkopsError | undefined,
  address: SshAddress,
  search: Search,
): Promise<Discovery> {
  const report = sighted?.report ?? (await askNamedContainer(way, container, search))
  // The port has selected the container, in which the server may have another.
  const named = { ...namedServer(bareAddress(address), way, report), ambiguity }
  const hosts: ContainerHosts = {
    known: named.server,
    usualName: nameOf(container),
    wayInto: (host, name) => wayIntoContainer({ ...address, host }, tool, name, search),
  }
  const engine: Engine = { containers, origin: container, wayTo: (name) => hosts.wayInto(address.host, name) }
  const reachInEngine = peersInEngine(engine, named, search)
  const namesContainer = (host: string): boolean =>
    namesakesOf(host, container, containers).some((namesake) => namesake !== container)
  const entries = [...(named.server.settings?.ensemble.servers.values() ?? [])]
  const listsContainers = entries.some(({ addresses }) => addresses.some(({ host }) => namesContainer(host)))

  async function reachPeer(peer: TargetServer): Promise<Reach> {
    const { id, host: listedHost } = peer
    // Beside the names of containers, one that leads nowhere is that of a removed container.
    const isInEngine = listsContainers && (namesContainer(listedHost) || (await isContainerName(listedHost, container)))
    if (isInEngine) return reachInEngine(peer)
    // A loopback address means the named host, and never this machine.
    const sharesHost = hostKind(listedHost) !== 'other' || listedHost === listedHostOf(named)
    const entry = { id, host: sharesHost ? address.host : listedHost }
    const inContainer = await containerOnHost(entry, hosts, search)
    if (inContainer.kind !== 'absent') return inContainer
    // An ensemble that is moving into containers still has members that run directly on their hosts.
    const onHost = await askByName(entry, (host) => sshWay(address, host, search), named.server, search)
    return onHost.kind === 'confirmed' && runsOnHost(onHost.server) ? onHost : inContainer
  }

  const members = await findMembers(named, reachPeer)
  const discovery: Discovery = { ...ownMemberOf(named), members, via: 'exec' }
  // The names of containers are no hosts to log in to, and lead nowhere outside their engine.
  if (listsContainers) return discovery
  const sharedExec = hosts.wayInto('{host}', hosts.usualName).exec
  const standing =
    (await copyStanding(members, named, container, hosts, search)) ?? (await listStanding(members, named, address))
  return withStanding({ ...discovery, sharedExec }, way, standing)
}

/**
 * The containers in which the host sees a server process, and those that may have a stopped server. If the host has the
 * data of a server, only a container that mounts it counts.
 */
async function candidatesOn(address: SshAddress, hostReport: HostReport, search: Search): Promise<Candidate[]> {
  const runningAddresses = hostReport.servers.flatMap(({ container }) => container ?? [])
  const hostDirectories = candidatesIn(hostReport).flatMap(({ data, dataDir }) => (data === 'none' ? [] : [dataDir]))
  const hasHostData = (container: ListedContainer): boolean =>
    hostDirectories.every((directory) => directory !== undefined && mounts(container, directory))
  const runsServer = ({ Id }: ListedContainer): boolean =>
    runningAddresses.some((running) => Id?.startsWith(running.split('://')[1]!))
  const listings = await Promise.all(
    TOOLS.map((tool) => listContainers(wayIntoContainer(address, tool, 'any', search), search)),
  )
  const candidates = TOOLS.flatMap((tool, i) =>
    runningFirst(listings[i] ?? [])
      .filter((container) => (runsServer(container) || mayHaveServer(container)) && isPlainHost(nameOf(container)))
      .filter(hasHostData)
      .map((container) => ({
        tool,
        container,
        containers: listings[i]!,
        way: wayIntoContainer(address, tool, nameOf(container), search),
      })),
  )
  // Podman can be installed under the name docker too.
  return candidates.filter(({ container }, i) => candidates.findIndex((one) => one.container.Id === container.Id) === i)
}

/** If there is a choice to make, asks the containers, and drops those that have no server. */
async function withServers(
  candidates: readonly Candidate[],
  { clientPort }: SshAddress,
  search: Search,
): Promise<readonly Candidate[]> {
  if (candidates.length < 2 && clientPort === undefined) return candidates
  const reports = await Promise.all(candidates.map(({ way }) => listServers(way, search, () => true)))
  const withServer = candidates.flatMap((candidate, i) => {
    const report = reports[i]!
    // A container that cannot be asked, such as a paused one, may have a server.
    if (report instanceof ZkopsError) return [candidate]
    const [server] = candidatesIn(report)
    return server === undefined ? [] : [{ ...candidate, sighted: { server, report } }]
  })
  // An only container is kept, because its failure explains why it has no server.
  return candidates.length === 1 && withServer.length === 0 ? candidates : withServer
}

/** A container does not know the addresses of its host, so the host that the lists name for its id is asked. */
async function copyStanding(
  members: readonly FoundMember[],
  named: NamedServer,
  container: ListedContainer,
  hosts: ContainerHosts,
  search: Search,
): Promise<Standing | undefined> {
  const entry = members.find(({ reach }) => reach === named)!.entry
  if (hostKind(entry.host) !== 'other' || unbracketed(entry.host) === named.way.host) return undefined
  const holder = await containerOnHost(entry, hosts, search)
  if (holder.kind !== 'confirmed') return undefined
  // A cloned host has the same container ids, but has started its containers at another time.
  const isSame = (other: ListedContainer): boolean =>
    other.Id === container.Id && other.State?.StartedAt === container.State?.StartedAt
  const listed = await listContainers(holder.way, search)
  if (listed === undefined || listed.some(isSame)) return undefined
  const why = `the server in ${named.way.name} is not a member: its myid is ${entry.id}, but server.${entry.id} is another host, ${entry.host}`
  return { kind: 'copy', why, memberAddress: addressOfServer(entry.host, null) }
}

function listStanding(members: readonly FoundMember[], named: NamedServer, address: SshAddress): Promise<Standing> {
  const peerLists = members.flatMap(({ reach }) =>
    reach.kind === 'confirmed' && reach !== named ? listOf(reach.server) : [],
  )
  return judgeStanding({ ...named, id: named.id!, place: placeOf(address) }, peerLists, async () => 'unknown')
}
