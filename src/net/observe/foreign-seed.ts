/* Detects a connect string that mixes the addresses of two ensembles. A seed is one of its addresses. */

import { hostKind } from '../../config/topology.ts'
import { ZkopsError } from '../../support/errors.ts'
import { hasConfigZnode, readConfig } from './config-reader.ts'
import type { Membership } from './membership.ts'
import { addressKey, type ObservedMember, type ObserveOptions } from './model.ts'
import { addressesOf } from './seeds.ts'

/** Throws `usage` if the hosts in the seed's own list all resolve to other addresses than those of the members. */
export async function refuseForeign(
  seed: ObservedMember,
  membership: Membership,
  options: ObserveOptions,
): Promise<void> {
  const seedList = await serverListOf(seed, options)
  if (seedList === null) return
  const seedHosts = routableHosts(seedList)
  const memberHosts = routableHosts(membership)
  if (seedHosts.length === 0 || memberHosts.length === 0 || seedHosts.some((host) => memberHosts.includes(host))) return

  const resolve = (hosts: readonly string[]) => Promise.all(hosts.map((host) => addressesOf(host, options.timeoutMs)))
  const [seedAddresses, memberAddresses] = await Promise.all([resolve(seedHosts), resolve(memberHosts)])
  const hasUnresolvedHost = [...seedAddresses, ...memberAddresses].some(({ length }) => length === 0)
  const shareAddress = seedAddresses.flat().some((address) => memberAddresses.flat().includes(address))
  if (hasUnresolvedHost || shareAddress) return

  const message = `the addresses belong to two ensembles: ${addressKey(seed.address)} is one of ${seedHosts.join(', ')}, and not of ${memberHosts.join(', ')}`
  throw new ZkopsError('usage', message, { hint: 'Correct the connect string, also in the clients that use it.' })
}

async function serverListOf(member: ObservedMember, options: ObserveOptions): Promise<Membership | null> {
  const reportedList = member.answer?.membership ?? null
  if (reportedList !== null || !hasConfigZnode(member)) return reportedList
  const config = await readConfig(member, options)
  return config?.membership ?? null
}

/** The first host of each entry, except loopback and wildcard addresses. */
function routableHosts({ servers }: Membership): readonly string[] {
  const firstAddresses = [...servers.values()].flatMap(({ addresses }) => addresses.slice(0, 1))
  return firstAddresses.map(({ host }) => host).filter((host) => hostKind(host) === 'other')
}
