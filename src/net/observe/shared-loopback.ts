/*
 * Several members on different hosts may list the same loopback client address. From here it reaches at most one of
 * them, its owner. The others are queried at their peer host, which is the host of their quorum port.
 */

import { hostKind } from '../../config/topology.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { hasConfigZnode, readConfig } from './config-reader.ts'
import { observeMember } from './member.ts'
import type { ClientAddress } from './membership.ts'
import { addressKey, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'

/**
 * Whether several entries have the same loopback client address, such as 127.0.0.1:2181, which then means another host
 * in each. `all` lists the client address of every member, including this one.
 */
export function isSharedLoopback({ host, port }: ClientAddress, all: readonly ClientAddress[]): boolean {
  if (port === null || hostKind(host) !== 'loopback') return false
  return all.filter((other) => other.host === host && other.port === port).length > 1
}

/** Switches a member's address to the host in its `server.N` entry, where its AdminServer or TLS port may respond. */
export function atPeerHost(address: MemberAddress, host: string): MemberAddress {
  const admin = address.admin === null ? null : { host, port: address.admin.port }
  return { ...address, host, admin, peerHost: undefined, loopbackOnly: true }
}

/** Assigns each shared address to the server that responds there. If its id is unknown, its entry has no id. */
export async function resolveSharedLoopback(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly MemberAddress[]> {
  const groups = groupDefinedBy(addresses, (address) =>
    address.peerHost === undefined ? undefined : addressKey(address),
  )
  const resolvedGroups = await Promise.all([...groups.values()].map((group) => resolveGroup(group, options)))
  return [...addresses.filter(({ peerHost }) => peerHost === undefined), ...resolvedGroups.flat()]
}

async function resolveGroup(
  group: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly MemberAddress[]> {
  const { query = observeMember } = options
  const loopbackAddress: MemberAddress = { ...group[0]!, id: null, role: null, peerHost: undefined }
  const member = await query(loopbackAddress, options)
  const id = member.answer?.id ?? (await unreportedId(member, loopbackAddress, options))
  const owner = group.find((address) => address.id === id)
  const others = group.filter((address) => address !== owner).map((address) => atPeerHost(address, address.peerHost!))
  return [{ ...(owner ?? loopbackAddress), peerHost: undefined }, ...others]
}

/** The id of a server that reports none. It comes from a session, or else from an earlier run. */
async function unreportedId(
  member: ObservedMember,
  address: MemberAddress,
  options: ObserveOptions,
): Promise<number | null | undefined> {
  const config = hasConfigZnode(member) ? await readConfig(member, options) : null
  if (config !== null) return config.id
  return options.knownMembers?.[addressKey(address)]?.id
}
