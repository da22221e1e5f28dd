/*
 * The addresses of a connect string are seeds: each may be a member, a name with several addresses, or a load balancer.
 * They are only needed to find the membership. If that fails, the members of an earlier run are tried.
 */

import { isIP } from 'node:net'
import { groupDefinedBy } from '../../support/group.ts'
import { MAX_PORT } from '../../support/host-address.ts'
import { fourLetterCommand } from '../admin/four-letter.ts'
import { resolveName } from '../reach.ts'
import { type Identified, identify } from './identify.ts'
import { srvrFields, stateFrom, versionFrom } from './keys.ts'
import { observeMember } from './member.ts'
import {
  addressKey,
  GUESSED_ADMIN_PORT,
  type MemberAddress,
  type ObservedMember,
  type ObserveOptions,
  seedAddress,
} from './model.ts'
import { clientEndpoint } from './source.ts'

/** A single name with several addresses is queried at each of them, as ZooKeeper's clients do. */
export async function querySeeds(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<ObservedMember[]> {
  const { query = observeMember, tls, timeoutMs } = options
  const [firstSeed] = addresses
  // A certificate is verified against the name, so TLS connections keep it.
  const mayExpand = firstSeed !== undefined && addresses.length === 1 && tls === null
  const hosts = mayExpand ? await addressesOf(firstSeed.host, timeoutMs) : []
  if (hosts.length < 2) return Promise.all(addresses.map((address) => query(address, options)))
  const members = await Promise.all(
    hosts.map((host) =>
      query({ ...firstSeed!, host, admin: { host, port: GUESSED_ADMIN_PORT }, expanded: true }, options),
    ),
  )
  // A standalone server has no peers, so it is reported once, under the name that the user specified.
  const standalone = members.find(({ answer }) => answer?.state === 'standalone')
  return standalone === undefined ? members : [{ ...standalone, address: firstSeed! }]
}

/** Resolves a host to addresses of a single family, so that a dual-stack host counts once. */
export async function addressesOf(host: string, timeoutMs: number): Promise<readonly string[]> {
  const addresses = isIP(host) === 0 ? await resolveName(host, timeoutMs / 3) : [host]
  return addresses === 'timeout'
    ? []
    : [...new Set(addresses.filter((address) => isIP(address) === isIP(addresses[0]!)))]
}

export async function identifySeeds(seeds: readonly ObservedMember[], options: ObserveOptions): Promise<Identified> {
  const { knownMembers = {} } = options
  const seedResult = await identify(seeds, options)
  if (seedResult.membership !== null) return seedResult

  const addresses = rememberedAddresses(seeds, knownMembers)
  if (addresses.length === 0) {
    const backend = seeds.length === 1 ? await servingBackend(seeds[0]!, options) : undefined
    return backend === undefined ? withoutDuplicates(seedResult) : identify([backend], options)
  }

  return identifyWithRemembered(seeds, seedResult, addresses, options)
}

/** Tries the members of an earlier run, after the seeds alone have yielded no membership. */
async function identifyWithRemembered(
  seeds: readonly ObservedMember[],
  seedResult: Identified,
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<Identified> {
  const { query = observeMember, knownMembers = {} } = options
  const rememberedMembers = await Promise.all(addresses.map((address) => query(address, options)))
  const rememberedSeeds = seedResult.known.filter(({ address }) => addressKey(address) in knownMembers)
  const unresponsiveSeeds = seedResult.known.filter(
    (seed) => !rememberedSeeds.includes(seed) && seed.answer === null && !seed.address.expanded,
  )
  // A server from an earlier run that does not respond may have been removed. It is retried only if it is a member.
  const answeringMembers = rememberedMembers.filter(({ answer }) => answer !== null)
  if (answeringMembers.length > 0) {
    const result = await identify([...answeringMembers, ...rememberedSeeds, ...unresponsiveSeeds], options)
    if (result.membership !== null) return result
  }

  // The membership is still unknown. The remembered members replace the seeds, unless only a new seed responds.
  const known = [...rememberedSeeds, ...rememberedMembers]
  const usesRemembered = known.some(({ answer }) => answer !== null) || seeds.every(({ answer }) => answer === null)
  return usesRemembered ? { ...seedResult, known } : seedResult
}

/** The latest address of each server that an earlier run found, except the seeds. */
function rememberedAddresses(
  seeds: readonly ObservedMember[],
  knownMembers: NonNullable<ObserveOptions['knownMembers']>,
): MemberAddress[] {
  const seedIds = new Set(seeds.map(({ address }) => knownMembers[addressKey(address)]?.id))
  const secure = seeds[0]?.address.clientPort === null
  const byId = groupDefinedBy(Object.entries(knownMembers), ([, member]) => member?.id ?? undefined)
  return [...byId].flatMap(([id, entries]): MemberAddress[] => {
    const [latestAddressKey] = entries.at(-1)!
    const [, host, digits] = /^(.+):(\d{1,5})$/.exec(latestAddressKey) ?? []
    const port = Number(digits)
    if (host === undefined || port > MAX_PORT || seedIds.has(id)) return []
    return [seedAddress(host, port, secure)]
  })
}

/** Without a membership, addresses that all report one role may be the interfaces of one server. */
function withoutDuplicates(identified: Identified): Identified {
  const [first] = identified.known
  const state = first?.answer?.state
  const isSameServer = ({ address, answer }: ObservedMember): boolean =>
    address.expanded === true && answer?.state === state
  return state !== undefined && state !== 'looking' && identified.known.every(isSameServer)
    ? { ...identified, known: [first!] }
    : identified
}

const BACKEND_ATTEMPTS = 5

/** A load balancer may have chosen a non-serving member. Further connections can then reach a serving one. */
async function servingBackend(
  { address, answer, failures }: ObservedMember,
  { tls, timeoutMs, routes, signal }: ObserveOptions,
): Promise<ObservedMember | undefined> {
  const client = clientEndpoint({ address, tls })
  if (answer?.state !== 'looking' || client === null) return undefined
  const options = { timeoutMs: timeoutMs / BACKEND_ATTEMPTS, tls: client.tls, routes, signal }
  for (let i = 0; i < BACKEND_ATTEMPTS; i++) {
    const reply = await fourLetterCommand(address.host, client.port, 'srvr', options).catch(() => undefined)
    if (reply === undefined) break
    const fields = srvrFields(reply)
    const state = stateFrom(fields?.get('Mode'))
    const version = versionFrom(fields?.get('Zookeeper version'))
    if (state !== undefined) return { address, failures, answer: { ...answer, state, version } }
  }
  return undefined
}
