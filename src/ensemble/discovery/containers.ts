/* Finds an ensemble from a docker:// or podman:// address. The peers are other containers of the same engine. */
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { runWithin } from '../../net/platform/ask.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { InspectedContainer } from '../../net/platform/container-state.ts'
import { utf8 } from '../../net/remote/frame.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { attempt } from '../../support/errors.ts'
import type { ContainerAddress } from '../../support/host-address.ts'
import { isThisMachine } from '../member-host.ts'
import { isPlainHost } from '../network/script.ts'
import { askNamed, askPeer, executorOf } from './ask.ts'
import { firstLabel } from './choose.ts'
import { findMembers, namedServer } from './members.ts'
import type { Discovery, Reach, Search, Way } from './model.ts'

interface Attachment {
  readonly IPAddress?: string
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null
  readonly Aliases?: readonly string[] | null
}

export interface ListedContainer extends InspectedContainer {
  readonly Name?: string
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, Attachment>> | null }
}

/** The output for this many containers stays within the size limit of a query. */
const INSPECTED_AT_ONCE = 100

const CONTAINER_IDS = /^[0-9a-f]{12,64}$/gm

const nameOf = ({ Name = '' }: ListedContainer): string => Name.replace(/^\//, '')
const labelOf = ({ Config }: ListedContainer, key: string): string | undefined =>
  Config?.Labels?.[`com.docker.compose.${key}`]

/** A container of `docker compose run` has the labels of its service, but is not a member. */
const isOneOff = (container: ListedContainer): boolean => labelOf(container, 'oneoff') === 'True'

/** Whether `host` is a name or an address of the container on one of `networks`. A domain after the name is ignored. */
function isKnownAs(container: ListedContainer, host: string, networks: readonly string[]): boolean {
  const attachments = Object.entries(container.NetworkSettings?.Networks ?? {})
  return attachments.some(([network, { Aliases, IPAddress, IPAMConfig }]) => {
    if (!networks.includes(network)) return false
    const names = [nameOf(container), container.Config?.Hostname, labelOf(container, 'service'), ...(Aliases ?? [])]
    const addresses = [IPAddress, IPAMConfig?.IPv4Address]
    return names.includes(host) || names.includes(firstLabel(host)) || addresses.includes(host)
  })
}

/**
 * The containers that `origin` may mean by `host`, the likeliest first. Two Compose projects can use the same names, so a
 * name counts only on a common network. Members that use published ports are found by their project and image.
 */
export function containersFor(
  host: string,
  origin: ListedContainer,
  containers: readonly ListedContainer[],
): readonly string[] {
  const ownNetworks = Object.keys(origin.NetworkSettings?.Networks ?? {})
  const hasName = (container: ListedContainer): boolean => isKnownAs(container, host, ownNetworks)

  const others = containers.filter((container) => container !== origin && !isOneOff(container))
  const inProject = others.filter((container) => labelOf(container, 'project') === labelOf(origin, 'project'))
  const sameImage = inProject.filter(({ Image }) => Image === origin.Image)
  const sharesNetwork = ({ NetworkSettings }: ListedContainer): boolean =>
    ownNetworks.some((network) => network in (NetworkSettings?.Networks ?? {}))
  const preferences = [inProject.filter(hasName), others.filter(hasName), sameImage.filter(sharesNetwork)]
  const runningRank = ({ State }: ListedContainer): number => Number(State?.Status === 'running')
  return (preferences.find(({ length }) => length > 0) ?? [])
    .toSorted((a, b) => runningRank(b) - runningRank(a))
    .map(nameOf)
    .filter(isPlainHost)
}

/** The container of that name or id, or else the only one of a Compose service of that name. */
export function containerNamed(name: string, containers: readonly ListedContainer[]): ListedContainer | undefined {
  const matches = [
    containers.filter((container) => nameOf(container) === name),
    containers.filter(({ Id }) => Id?.startsWith(name)),
    containers.filter((container) => labelOf(container, 'service') === name && !isOneOff(container)),
  ].find(({ length }) => length > 0)
  return matches?.length === 1 ? matches[0] : undefined
}

/** Empty if the engine does not list them. */
async function listContainers(way: Way, { timeoutMs, signal }: Search): Promise<readonly ListedContainer[]> {
  const { engineCommand } = containerOf(executorOf(way))!
  const run = runWithin({ timeoutMs: execTimeoutMs(timeoutMs), signal })
  const ids = (await run(engineCommand('ps', '-a', '-q'))).text.match(CONTAINER_IDS) ?? []
  const containers: ListedContainer[] = []
  for (let start = 0; start < ids.length; start += INSPECTED_AT_ONCE) {
    const { text } = await run(engineCommand('container', 'inspect', ...ids.slice(start, start + INSPECTED_AT_ONCE)))
    containers.push(...(attempt(() => [...JSON.parse(utf8(text))]) ?? []))
  }
  return containers
}

export async function discoverContainers(address: ContainerAddress, search: Search): Promise<Discovery> {
  const wayTo = (name: string): Way => ({
    name: `${address.scheme}://${name}`,
    exec: `${search.sudo ? 'sudo -n ' : ''}${address.scheme} exec -i ${name} sh -c`,
    host: name,
  })
  const containers = await listContainers(wayTo(address.name), search)
  const origin = containerNamed(address.name, containers)
  const inspectedName = origin === undefined ? '' : nameOf(origin)
  const way = wayTo(inspectedName || address.name)
  const named = namedServer(address, way, await askNamed(way, search))

  async function reachPeer({ id, host }: TargetServer): Promise<Reach> {
    const isRemoteName = hostKind(host) === 'other'
    // If the engine did not list the named container, the peer's host name is tried as the name of its container.
    const guessedNames = isRemoteName ? [host] : []
    const names = origin === undefined ? guessedNames : containersFor(host, origin, containers)
    const reaches = await Promise.all(names.map((name) => askPeer(id, wayTo(name), named.server, search)))
    const confirmed = reaches.find(({ kind }) => kind === 'confirmed')
    if (confirmed !== undefined) return confirmed
    // With one container on each host, the peers are reached through their client ports.
    const mayBeElsewhere = names.length === 0 || origin === undefined
    if (mayBeElsewhere && isRemoteName && !(await isThisMachine(host))) return { kind: 'direct' }
    if (reaches.length === 1) return reaches[0]!
    return { kind: 'refuted', why: `server ${id} is not confirmed: no container beside ${way.host} has its myid` }
  }

  return { ownId: named.id, members: await findMembers(named, reachPeer), via: 'exec' }
}
