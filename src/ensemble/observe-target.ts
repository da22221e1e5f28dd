/* Queries the members of a target. */

import { observeEnsemble } from '../net/observe/ensemble.ts'
import type { Membership } from '../net/observe/membership.ts'
import {
  addressKey,
  GUESSED_ADMIN_PORT,
  type MemberAddress,
  type ObserveOptions,
  seedAddress,
} from '../net/observe/model.ts'
import { isSharedLoopback } from '../net/observe/shared-loopback.ts'
import { distinctBy } from '../support/group.ts'
import { hostPort } from '../support/host-port.ts'
import { type Access, accessOf } from './access.ts'
import type { FoundTarget, Target } from './inventory/target.ts'
import { type Overview, overviewOf } from './overview.ts'

export interface ObservedTarget extends FoundTarget {
  /** The name in the inventory, or else the addresses that were queried. */
  readonly name: string
  readonly overview: Overview
  readonly tookMs: number
  /** Why no session may be opened. */
  readonly writeHazard?: string | undefined
}

export interface FoundOptions extends Omit<ObserveOptions, keyof Access | 'discover'> {
  /** Query only this server, if its address is known in advance. */
  readonly server?: number | undefined
  /** False queries only the addresses of the target. */
  readonly discover?: boolean
  /** The members from an earlier sample. Only these are queried. */
  readonly known?: Pick<Overview, 'members' | 'membership'> | undefined
  /** The target's credentials, if the caller has already loaded them. */
  readonly access?: Access
  readonly signal: AbortSignal
}

/** Queries one selected server, or the members of an earlier sample, or else all members that can be discovered. */
export async function observeFound(foundTarget: FoundTarget, request: FoundOptions): Promise<ObservedTarget> {
  const { target } = foundTarget
  const { addresses, discover } = queryScope(target, request)
  const access = request.access ?? (await accessOf(target))
  const observed = await observeEnsemble(addresses, {
    ...access,
    knownMembers: request.knownMembers,
    query: request.query,
    observers: request.observers,
    ownLists: request.ownLists,
    keeper: request.keeper,
    signal: request.signal,
    thorough: request.thorough,
    login: request.login,
    writeHazard: request.writeHazard,
    discover,
  })

  const membership = preferredMembership(observed.membership, request.known)
  const overview = overviewOf({ ...observed, membership })
  const listedHosts = [...(membership?.servers.values() ?? [])].map(({ addresses }) => addresses[0]?.host ?? '')
  foundTarget.onHosts?.([...overview.members.map(({ address }) => address.host), ...listedHosts])
  return {
    ...foundTarget,
    name: targetName(target),
    overview,
    tookMs: observed.tookMs,
    writeHazard: observed.writeHazard,
  }
}

interface QueryScope {
  readonly addresses: readonly MemberAddress[]
  /** Whether to look for further members. */
  readonly discover: boolean
}

function queryScope(target: Target, request: FoundOptions): QueryScope {
  const earlierSample = request.known
  const addresses = earlierSample?.members.map(({ address }) => address) ?? memberAddressesOf(target)
  const selectedAddress = addresses.find((address) => isSelected(address, request))
  if (selectedAddress !== undefined) return { addresses: [selectedAddress], discover: false }
  return { addresses, discover: request.discover ?? earlierSample === undefined }
}

function isSelected(address: MemberAddress, { server: selectedId, knownMembers }: FoundOptions): boolean {
  if (selectedId === undefined) return false
  // An address with `peerHost` is a loopback address that several members share, so it cannot select one server.
  if (address.peerHost !== undefined) return false
  const id = address.id ?? knownMembers?.[addressKey(address)]?.id
  return id === selectedId
}

/** A voting view omits observers, so the membership of an earlier sample is preferred to it. */
function preferredMembership(reported: Membership | null, earlierSample: FoundOptions['known']): Membership | null {
  if (reported && reported.from !== 'voting-view') return reported
  return earlierSample?.membership ?? reported
}

export function targetName({ ensemble, name, connect }: Target): string {
  return ensemble ?? name ?? connect.map(hostPort).join(',')
}

/** The specified members and their ports. A connect string provides only the client addresses. */
export function memberAddressesOf(target: Target): readonly MemberAddress[] {
  const usesTls = target.tls !== null
  if (target.servers.length === 0) {
    return distinctBy(target.connect, hostPort).map(({ host, port }) => seedAddress(host, port, usesTls))
  }
  const clientAddresses = target.servers.map(({ clientHost, ports }) => ({ host: clientHost, port: ports.client }))
  // Members on different hosts may each bind the same loopback address, and `peerHost` then tells them apart. If all
  // inventory entries are on one host, a duplicate address is a mistake instead, which health.wrong-id reports.
  const mayShareLoopback = target.source.kind === 'config' || new Set(target.servers.map(({ host }) => host)).size > 1
  return target.servers.map(({ id, clientHost: host, host: peerHost, ports, role }, i) => ({
    ...(mayShareLoopback && isSharedLoopback(clientAddresses[i]!, clientAddresses) ? { peerHost } : {}),
    id,
    host,
    role,
    // The TLS port is queried only if there is no plaintext port, so a target with TLS settings omits the latter.
    clientPort: usesTls && ports.secure !== null ? null : ports.client,
    securePort: ports.secure,
    quorumPort: ports.quorum,
    guessed: target.guessed?.has(id) === true,
    // The port is null if the AdminServer is disabled, and undefined if it was not specified.
    admin: ports.admin === null ? null : { host, port: ports.admin ?? GUESSED_ADMIN_PORT },
  }))
}
