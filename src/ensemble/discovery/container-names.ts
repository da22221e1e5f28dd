/*
 * Finds the container that a name refers to, in the output of `container inspect`. The name comes from the user, or
 * from the server list of the container that the user named (the origin). Pure.
 */

import type { MissingContainer } from '../../config/inventory/inventory.ts'
import { composeLabel } from '../../net/platform/compose-project.ts'
import type { Container } from '../../net/platform/container.ts'
import { type InspectedContainer, recreationRemedy } from '../../net/platform/container-state.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type ContainerAddress, hostAddressText } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { isPlainHost } from '../network/script.ts'
import { firstLabel } from './member-id.ts'

interface Attachment {
  readonly IPAddress?: string
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null
  readonly Aliases?: readonly string[] | null
}

/** The ports of the host for each port of a container, such as `2181/tcp`. */
type PortMap = Readonly<Record<string, readonly { readonly HostPort?: string }[] | null>> | null

export interface ListedContainer extends InspectedContainer {
  readonly Name?: string
  readonly HostConfig?: InspectedContainer['HostConfig'] & {
    readonly ExtraHosts?: readonly string[] | null
    readonly NetworkMode?: string
    readonly PortBindings?: PortMap
  }
  readonly NetworkSettings?: {
    readonly Networks?: Readonly<Record<string, Attachment>> | null
    readonly Ports?: PortMap
  }
}

export const nameOf = ({ Name = '' }: ListedContainer): string => Name.replace(/^\//, '')

/** The containers of `docker compose run` and of a hook have the labels of their service, but are not members. */
const isOneOff = (container: ListedContainer): boolean =>
  composeLabel(container, 'oneoff') === 'True' || composeLabel(container, 'hook') !== undefined

/** Podman lists no network for a container on that of the host. */
const networksOf = ({ HostConfig, NetworkSettings }: ListedContainer): readonly string[] =>
  HostConfig?.NetworkMode === 'host' ? ['host'] : Object.keys(NetworkSettings?.Networks ?? {})

/** The container of that name or id, or else the only one of a Compose service of that name. Throws `usage` for several. */
export function containerNamed(
  address: ContainerAddress,
  containers: readonly ListedContainer[],
): ListedContainer | undefined {
  const { name } = address
  const matches = firstNonEmpty([
    containers.filter((container) => nameOf(container) === name),
    containers.filter(({ Id }) => Id?.startsWith(name)),
    containers.filter((container) => composeLabel(container, 'service') === name && !isOneOff(container)),
  ])
  if (matches.length < 2) return matches[0]

  const lines = matches.map((match) => `  --connect ${quoted(hostAddressText({ ...address, name: nameOf(match) }))}`)
  throw new ZkopsError('usage', `the name ${name} matches ${matches.length} containers`, {
    hint: ['Pass one of these:', ...lines.sort()].join('\n'),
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
  const ownNetworks = networksOf(origin)
  const hasName = (container: ListedContainer): boolean => isKnownAs(container, host, ownNetworks)

  const others = containers.filter((container) => container !== origin && !isOneOff(container))
  const inProject = others.filter((container) => composeLabel(container, 'project') === composeLabel(origin, 'project'))
  const sameImage = inProject.filter(({ Image }) => Image === origin.Image)
  const sharesNetwork = (container: ListedContainer): boolean =>
    networksOf(container).some((network) => ownNetworks.includes(network))
  const matches = firstNonEmpty([inProject.filter(hasName), others.filter(hasName), sameImage.filter(sharesNetwork)])
  return runningFirst(matches).map(nameOf).filter(isPlainHost)
}

/** The containers that have the name or address `host` on a network of `origin`. */
export const namesakesOf = (
  host: string,
  origin: ListedContainer,
  containers: readonly ListedContainer[],
): readonly ListedContainer[] => containers.filter((container) => isKnownAs(container, host, ownNetworksOf(origin)))

/** On these networks, the engine does not resolve the names of containers. */
const NAMELESS_NETWORKS = ['host', 'bridge', 'podman', 'none']

const ownNetworksOf = (container: ListedContainer): readonly string[] =>
  networksOf(container).filter((name) => !NAMELESS_NETWORKS.includes(name))

/** Whether `origin` may mean another machine by `host`, even if that name does not resolve here. */
export function mayResolveElsewhere(host: string, origin: ListedContainer): boolean {
  const { Config, HostConfig } = origin
  const hasOwnNames = ownNetworksOf(origin).length > 0
  const isSwarmTask = Config?.Labels?.['com.docker.swarm.task.id'] !== undefined
  const isExtraHost = (HostConfig?.ExtraHosts ?? []).some((entry) => entry.split(/[:=]/)[0] === host)
  return !hasOwnNames || isSwarmTask || isExtraHost || host.includes('.')
}

/**
 * The engine's verdict on a member whose entry names this engine's host or network, but that no container has confirmed.
 * `unasked` are the candidates that did not respond. Undefined if one of them may be running the member.
 */
export function missingMember(
  id: number,
  host: string,
  unasked: readonly ListedContainer[],
  engine: Container,
  upCommand?: string,
): MissingContainer | undefined {
  if (!unasked.every(isPaused)) return undefined
  const subject = `the container of server ${id} (${host})`
  const [paused] = unasked.map(nameOf)
  if (paused === undefined) {
    const general = `Create it again with its volumes. If a systemd unit runs it, the cause is in the journal of that unit. To list the containers, run: ${engine.command('ps', '-a').text}`
    return {
      state: 'missing',
      reason: `${subject} does not exist`,
      remedy: upCommand ? recreationRemedy(upCommand) : general,
    }
  }
  const reason = `${subject} does not run, and container ${paused} is paused`
  return { state: 'missing', reason, remedy: `Resume it: ${engine.command('unpause', paused).text}` }
}

/** The other containers that are made from any release of the image of `origin`. */
export function siblingsOf(
  origin: ListedContainer,
  containers: readonly ListedContainer[],
): readonly ListedContainer[] {
  const repositoryOf = ({ Config }: ListedContainer) => Config?.Image?.replace(/^.*\/|[:@].*/g, '')
  return containers.filter((container) => container !== origin && repositoryOf(container) === repositoryOf(origin))
}

const SERVER_PROGRAM = /zookeeper|zkServer|QuorumPeerMain/i
const SERVER_VARIABLE = /^ZOO(?:KEEPER)?_(?:MY_ID|SERVER_ID|SERVERS)=/

/** Whether a container is worth asking for a server. One without a network, such as zkops's own, cannot be a member. */
export function mayHaveServer(container: ListedContainer): boolean {
  const { Config, HostConfig, State, Args = [] } = container
  const isUnused = isOneOff(container) || HostConfig?.NetworkMode === 'none' || State?.Status === 'created'
  const namesProgram = SERVER_PROGRAM.test([Config?.Image, ...Args].join(' '))
  return !isUnused && (namesProgram || (Config?.Env ?? []).some((entry) => SERVER_VARIABLE.test(entry)))
}

export function mounts({ Mounts = [] }: ListedContainer, hostPath: string): boolean {
  return Mounts.some(({ Source }) => Source && Source !== '/' && `${hostPath}/`.startsWith(`${Source}/`))
}

export const isPaused = ({ State }: ListedContainer): boolean => State?.Status === 'paused'

/** Whether `host` is a name or an address of the container on one of `networks`. A domain after the name is ignored. */
function isKnownAs(container: ListedContainer, host: string, networks: readonly string[]): boolean {
  const attachments = Object.entries(container.NetworkSettings?.Networks ?? {})
  return attachments.some(([network, { Aliases, IPAddress, IPAMConfig }]) => {
    if (!networks.includes(network)) return false
    const names = [
      nameOf(container),
      container.Config?.Hostname,
      composeLabel(container, 'service'),
      ...(Aliases ?? []),
    ]
    const addresses = [IPAddress, IPAMConfig?.IPv4Address]
    return names.includes(host) || names.includes(firstLabel(host)) || addresses.includes(host)
  })
}

function firstNonEmpty<T>(lists: readonly (readonly T[])[]): readonly T[] {
  return lists.find((list) => list.length > 0) ?? []
}

export function runningFirst(containers: readonly ListedContainer[]): readonly ListedContainer[] {
  const isRunning = ({ State }: ListedContainer): boolean => State?.Status === 'running'
  return [...containers.filter(isRunning), ...containers.filter((container) => !isRunning(container))]
}
