/* Finds the member that an address names, or that runs on this host. It is the default of --member. */

import type { TargetBase } from '../config/inventory/build-target.ts'
import type { Selector, TargetHosts, TargetServer } from '../config/inventory/target.ts'
import { hostKind } from '../config/topology.ts'
import { entersContainer } from '../ensemble/command-routes.ts'
import { peekAtLocalBase } from '../ensemble/discovery/discover.ts'
import { unknownIdError } from '../ensemble/discovery/members.ts'
import { findInventory } from '../ensemble/inventory/find.ts'
import { isThisMachine } from '../hosts/member-host.ts'
import { ignoreKinds, ZkopsError } from '../support/errors.ts'
import type { DefaultInput } from './default-input.ts'
import type { Resolver } from './resolver.ts'

/** The target must have been found from an address. Throws `input.unreadable` if the id is unknown. */
export function addressedMember({ source }: TargetHosts): number {
  if (source.kind !== 'host') throw new Error('the target has no address')
  if (source.ownId === undefined) throw source.ambiguity ?? unknownIdError(source.address)
  return source.ownId
}

/** This host's server as a member. Throws `usage`, `input.*` and `server.refused`. */
export async function localMember(localSelector: Selector, targets: Resolver): Promise<DefaultInput> {
  const localTarget = await targets.hosts(localSelector)
  const member = addressedMember(localTarget)
  if (findInventory(targets.search) === undefined) return { kind: 'member', id: member }

  // An inventory that lists this server has its credentials and commands, so the id alone is returned. With any other
  // inventory, the id would select a server of another ensemble, so the address is kept.
  const inventoryTarget = localSelector.sudo ? undefined : await targets.listed({}).catch(ignoreKinds('usage'))
  const localServer = localTarget.servers.find(({ id }) => id === member)!
  const isListed = inventoryTarget != null && (await listsServer(inventoryTarget, localServer))
  return { kind: 'member', id: member, connect: isListed ? undefined : localSelector.connect }
}

/** The id of the member that the target's address names, or else of its member on this host. Throws `usage`. */
export async function localMemberId(target: TargetHosts, targetText: string): Promise<number> {
  if (target.source.kind === 'host' && target.source.ownId !== undefined) return target.source.ownId

  const localTarget = await peekAtLocalBase().catch(ignoreKinds('usage', 'input', 'server'))
  const localServer = localTarget?.servers.find(
    ({ id }) => localTarget.source.kind === 'host' && id === localTarget.source.ownId,
  )
  if (localServer !== undefined && (await listsServer(target, localServer))) return localServer.id
  throw new ZkopsError('usage', 'cannot tell which member of the ensemble runs on this host', {
    hint: `The ensemble is ${targetText}. Name the members, as in "zkops restart 2", or pass --all.`,
  })
}

/** Whether the target lists this host's server: an entry with the same id and client port that is on this machine. */
async function listsServer({ servers }: Pick<TargetBase, 'servers'>, localServer: TargetServer): Promise<boolean> {
  const listedServer = servers.find(({ id }) => id === localServer.id)
  if (listedServer === undefined || listedServer.via === 'exec' || entersContainer(listedServer.exec)) return false

  const hasSamePort =
    localServer.ports.client === null
      ? listedServer.ports.secure === localServer.ports.secure
      : listedServer.ports.client === localServer.ports.client
  // A loopback address may be a tunnel to another host if the entry has an exec that differs from the local server's.
  const mayBeTunnel =
    hostKind(listedServer.host) === 'loopback' && ![null, localServer.exec].includes(listedServer.exec)
  return hasSamePort && !mayBeTunnel && isThisMachine(listedServer.host)
}
