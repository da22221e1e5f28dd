/* Finds the member that an address names, which is the default of --member. */

import type { Selector } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { entersContainer } from '../../ensemble/command-routes.ts'
import { unknownIdError } from '../../ensemble/discovery/members.ts'
import { findInventory } from '../../ensemble/inventory/find.ts'
import { searchContext } from '../../ensemble/inventory/search-context.ts'
import { findListedTarget, findServers, type Target } from '../../ensemble/inventory/target.ts'
import { isThisMachine } from '../../ensemble/member-host.ts'
import { ignoreKinds, ZkopsError } from '../../support/errors.ts'
import { THIS_HOST } from '../../support/host-address.ts'
import type { DefaultInput } from '../default.ts'

/**
 * Returns the flags that select the addressed server as a member, or none if the selector is not a host address.
 * `isImplicit` says that the user has named no address. Throws `usage`, `input.*` and `server.refused`.
 */
export async function ownMember(selector: Selector, isImplicit: boolean): Promise<DefaultInput> {
  const { source, servers } = await findServers(selector)
  if (source.kind !== 'host') return {}
  const memberId = source.ownId
  if (memberId === undefined) throw unknownIdError(source.address)
  if (!isImplicit) return { ...selector, member: memberId }
  if (findInventory(searchContext()) === undefined) return { sudo: selector.sudo, member: memberId }

  // An inventory that lists this server has its credentials and commands, so the id alone is returned. With any other
  // inventory, the id would select a server of another ensemble, so the address is kept.
  const inventoryTarget = selector.sudo ? undefined : await findListedTarget({}).catch(ignoreKinds('usage'))
  const isListed =
    inventoryTarget != null && (await listsServer(inventoryTarget, servers.find(({ id }) => id === memberId)!))
  return isListed ? { member: memberId } : { ...selector, member: memberId }
}

/**
 * The id of the member that the selector's address names, or else of the member on this host. Throws like `ownMember`.
 */
export async function memberHere(selector: Selector): Promise<number> {
  const target = await findServers(selector)
  if (target.source.kind === 'host' && target.source.ownId !== undefined) return target.source.ownId

  const localTarget = await findServers({ connect: THIS_HOST }).catch(ignoreKinds('usage', 'input', 'server'))
  const localServer = localTarget?.servers.find(
    ({ id }) => localTarget.source.kind === 'host' && id === localTarget.source.ownId,
  )
  if (localServer !== undefined && (await listsServer(target, localServer))) return localServer.id
  throw new ZkopsError('usage', 'cannot tell which member of the ensemble runs on this host', {
    hint: 'Name the members, as in "zkops restart 2", or pass --all.',
  })
}

/** Whether the target lists this host's server: an entry with the same id and client port that is on this machine. */
async function listsServer(
  { servers }: Pick<Target, 'servers'>,
  localServer: Target['servers'][number],
): Promise<boolean> {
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
