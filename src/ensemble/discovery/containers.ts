/* Finds an ensemble from a docker:// or podman:// address. The peers are other containers of the same engine. */

import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { isThisMachine } from '../../hosts/member-host.ts'
import { addressesOf } from '../../net/lookup.ts'
import { inspectAll, inspectContainer, type Run, runWithin } from '../../net/platform/ask.ts'
import { findUpCommand } from '../../net/platform/compose-project.ts'
import { containerOf } from '../../net/platform/container.ts'
import { optionsOfEngine } from '../../net/platform/engine-scope.ts'
import { readScope, scopedTool } from '../../net/platform/read-scope.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import type { ContainerAddress } from '../../support/host-address.ts'
import { call } from '../../support/shell-words.ts'
import { isPlainHost } from '../network/script.ts'
import { askNamed, askPeer, executorOf } from './ask.ts'
import {
  containerNamed,
  containersFor,
  isPaused,
  type ListedContainer,
  mayResolveElsewhere,
  missingMember,
  nameOf,
  siblingsOf,
} from './container-names.ts'
import { failedContainerError } from './failed-container.ts'
import { findMembers, namedServer } from './members.ts'
import type { Confirmed, Discovery, Pinned, Reach, Search, Way } from './model.ts'
import type { HostReport } from './report.ts'

const runIn = ({ timeoutMs, signal }: Search): Run => runWithin({ timeoutMs: execTimeoutMs(timeoutMs), signal })

/** Undefined if the engine does not list them. */
export const listContainers = (way: Way, search: Search): Promise<readonly ListedContainer[] | undefined> =>
  inspectAll(containerOf(executorOf(way))!, runIn(search))

function wayOf(address: ContainerAddress, { sudo }: Search): Way {
  const { scheme, name } = address
  const execWith = (options: readonly string[]): string =>
    `${sudo ? 'sudo -n ' : ''}${call(scheme, ...options)} exec -i ${name} sh -c`
  const exec = execWith(optionsOfEngine(scheme, address))
  return { name: `${scheme}://${name}`, exec, unpinnedExec: execWith([]), host: name }
}

/** A process shows only the id of its container. Replaces each such address in `text` whose engine tells the name. */
export async function withContainerNames(text: string, search: Search): Promise<string> {
  let named = text
  for (const [address, scheme, id] of text.matchAll(/(docker|podman):\/\/([\da-f]{12,64})/g)) {
    const way = wayOf({ scheme, name: id } as ContainerAddress, search)
    const inspected = await inspectContainer(containerOf(executorOf(way))!, runIn(search))
    const name = typeof inspected === 'object' ? nameOf(inspected) : ''
    if (isPlainHost(name)) named = named.replace(address, `${scheme}://${name}`)
  }
  return named
}

/** Adds the current engine to an address that names none. */
async function pinEngine(address: ContainerAddress, search: Search): Promise<Pinned<ContainerAddress> | undefined> {
  const container = containerOf(executorOf(wayOf(address, search)))!
  if (scopedTool(container) === undefined) return undefined
  const { scope, engine } = await readScope(container, runIn(search))
  return { address: engine === undefined ? address : { scheme: address.scheme, name: address.name, ...engine }, scope }
}

/** Whether only the engine's own network could have given `host` an address. */
export async function isContainerName(host: string, origin: ListedContainer): Promise<boolean> {
  if (mayResolveElsewhere(host, origin)) return false
  return (await addressesOf(host).catch(() => [])).length === 0
}

export async function discoverContainers(typedAddress: ContainerAddress, search: Search): Promise<Discovery> {
  const pinned = await pinEngine(typedAddress, search)
  const address = pinned?.address ?? typedAddress
  const wayTo = (name: string): Way => wayOf({ ...address, name }, search)
  const engine = await containersAround(typedAddress, wayTo, search)
  const inspectedName = engine.origin === undefined ? '' : nameOf(engine.origin)
  const way = wayTo(inspectedName || address.name)
  const report = await askNamedContainer(way, engine.origin, search)
  const named = namedServer(address, way, report, search.onChosen)
  return {
    ownId: named.id,
    members: await findMembers(named, peersInEngine(engine, named, search)),
    via: 'exec',
    pinned,
  }
}

/** Like `askNamed`, but also throws `server.refused` for a container that has failed before it had a configuration. */
export async function askNamedContainer(
  way: Way,
  inspected: ListedContainer | undefined,
  search: Search,
): Promise<HostReport> {
  const report = await askNamed(way, search)
  if (inspected === undefined || report.servers.length > 0) return report
  const failure = await failedContainerError(inspected, containerOf(executorOf(way))!, runIn(search))
  if (failure !== undefined) throw failure
  return report
}

export interface Engine {
  readonly containers: readonly ListedContainer[]
  /** The container of the server whose peers are sought. Undefined if the engine does not list it. */
  readonly origin: ListedContainer | undefined
  wayTo(name: string): Way
}

/** Throws `usage` if the name matches several containers. */
export async function containersAround(
  address: ContainerAddress,
  wayTo: Engine['wayTo'],
  search: Search,
): Promise<Engine> {
  const containers = (await listContainers(wayTo(address.name), search)) ?? []
  return { containers, origin: containerNamed(address, containers), wayTo }
}

/** Returns the function that finds the container of a peer of `named`. */
export function peersInEngine(
  { containers, origin, wayTo }: Engine,
  named: Confirmed,
  search: Search,
): (entry: TargetServer) => Promise<Reach> {
  const { way } = named

  function candidateNames(host: string): readonly string[] {
    if (origin !== undefined) return containersFor(host, origin, containers)
    // If the engine did not list the named container, the peer's host name is tried as the name of its container.
    return hostKind(host) === 'other' ? [host] : []
  }

  /** Undefined if the member may run elsewhere. The containers in `asked` were candidates, and `silent` did not respond. */
  async function absenceOf(
    { id, host }: TargetServer,
    asked: readonly string[],
    silent: readonly ListedContainer[],
  ): Promise<Reach | undefined> {
    if (origin === undefined) return undefined
    const isOnHost = await isThisMachine(host)
    if (!isOnHost && !(await isContainerName(host, origin))) return undefined
    // An address of the host names no container, so one of another project or release may be the member.
    const unasked = isOnHost ? siblingsOf(origin, containers).filter((other) => !asked.includes(nameOf(other))) : []
    const engine = containerOf(executorOf(way))!
    const upCommand = await findUpCommand({ name: host, isHost: true }, [origin], engine, runIn(search))
    const platform = missingMember(id, host, [...silent, ...unasked], engine, upCommand)
    return platform && { kind: 'absent', why: platform.reason, platform }
  }

  async function reachPeer(entry: TargetServer): Promise<Reach> {
    const { id, host } = entry
    const isRemoteName = hostKind(host) === 'other'
    const names = candidateNames(host)
    const reaches = await Promise.all(names.map((name) => askPeer(id, wayTo(name), named.server, search)))
    const confirmed = reaches.find(({ kind }) => kind === 'confirmed')
    if (confirmed !== undefined) return confirmed

    const silent = containers.filter((container) => reaches[names.indexOf(nameOf(container))]?.kind === 'silent')
    // A paused container runs no command, so its name has to vouch for it.
    if (names.length === 1 && silent.some(isPaused)) return { kind: 'assumed', way: wayTo(names[0]!) }
    const absence = await absenceOf(entry, names, silent)
    if (absence !== undefined) return absence
    // With one container on each host, the peers are reached through their client ports.
    const mayBeElsewhere = names.length === 0 || origin === undefined
    if (mayBeElsewhere && isRemoteName && !(await isThisMachine(host))) return { kind: 'direct' }
    if (reaches.length === 1) return reaches[0]!
    return { kind: 'refuted', why: `server ${id} is not confirmed: no container beside ${way.host} has its myid` }
  }

  return reachPeer
}
