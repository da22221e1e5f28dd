/* A loopback client address that appears in several `server.N` entries reaches at most one of those members. */
import { hostKind } from '../../config/topology.ts'
import { groupBy } from '../../support/group.ts'
import { hasConfigZnode, readConfig } from './identify.ts'
import { observeMember } from './member.ts'
import type { ClientAddress } from './membership.ts'
import { addressKey, type MemberAddress, type ObserveOptions } from './model.ts'

/** `all` lists the client address of every member, including this one. */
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
  const groups = groupBy(addresses, (address) => (address.peerHost === undefined ? undefined : addressKey(address)))
  const resolved = await Promise.all([...groups.values()].map((group) => resolveGroup(group, options)))
  return [...addresses.filter(({ peerHost }) => peerHost === undefined), ...resolved.flat()]
}

async function resolveGroup(
  group: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly MemberAddress[]> {
  const { query = observeMember, knownMembers } = options
  const local: MemberAddress = { ...group[0]!, id: null, role: null, peerHost: undefined }
  const member = await query(local, options)
  const session = member.answer?.id === null && hasConfigZnode(member) ? await readConfig(member, options) : null
  const id =
    member.answer?.id ?? (session !== null && 'id' in session ? session.id : knownMembers?.[addressKey(local)]?.id)
  const owner = group.find((address) => address.id === id)
  const others = group.filter((address) => address !== owner).map((address) => atPeerHost(address, address.peerHost!))
  return [{ ...(owner ?? local), peerHost: undefined }, ...others]
}
