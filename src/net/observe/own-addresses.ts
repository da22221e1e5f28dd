/*
 * Replaces aliases, such as a load balancer's address, with the members' own addresses. A direct member is one that has
 * already responded at its own address. An alias is kept only for a member whose own address fails.
 */

import { MAX_PORT } from '../../support/host-address.ts'
import { queryDiscoveredMembers } from './discover.ts'
import type { Identified } from './identify.ts'
import { entryClientAddress, type Membership } from './membership.ts'
import { idOf, isInQuorum, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { unqueriedMembers } from './unqueried.ts'

const DEFAULT_CLIENT_PORT = 2181

type IdentifiedEnsemble = Identified & { readonly membership: Membership }

const hasAnswer = ({ answer }: ObservedMember): boolean => answer !== null

/** Queries every member that is not in `known` at its own address, falling back to the alias that reached it. */
export async function queryAtOwnAddresses(
  aliases: readonly ObservedMember[],
  identified: IdentifiedEnsemble,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const discoveredMembers = await queryAtLikelyPorts(aliases, identified, options)

  // If a quorum serves behind the aliases although no member responds directly, the members are not down: their
  // addresses cannot be reached from this host.
  const unroutable = ![...identified.known, ...discoveredMembers].some(hasAnswer) && aliases.some(isInQuorum)
  return discoveredMembers.map((member) => {
    if (hasAnswer(member)) return member
    const memberAliases = aliases.filter((alias) => idOf(alias) === idOf(member))
    const answeringAlias = memberAliases.find(hasAnswer)
    if (answeringAlias !== undefined) return answeringAlias
    if (!unroutable) return member
    return memberAliases[0] ?? { ...member, address: { ...member.address, unroutable } }
  })
}

/** For entries without a client port, tries the port of the members reached so far, and then the default port. */
async function queryAtLikelyPorts(
  aliases: readonly ObservedMember[],
  { known, membership, unassignedIds }: IdentifiedEnsemble,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const queryWithPortsOf = (templates: readonly MemberAddress[]): Promise<readonly ObservedMember[]> =>
    queryDiscoveredMembers(unqueriedMembers(known, membership, unassignedIds, templates), known, membership, options)

  const directMembers = known.filter(hasAnswer)
  const reachedMembers = directMembers.length > 0 ? directMembers : aliases
  const atGuessedPort = await queryWithPortsOf(reachedMembers.map(listeningAddress))
  if (!mayUseDefaultPort(atGuessedPort, membership)) return atGuessedPort

  const atDefaultPort = await queryWithPortsOf([{ ...aliases[0]!.address, clientPort: DEFAULT_CLIENT_PORT }])
  return atDefaultPort.some(hasAnswer) ? atDefaultPort : atGuessedPort
}

/** The port of a load balancer may differ from those of the members, so the reported port is preferred. */
function listeningAddress({ address, answer }: ObservedMember): MemberAddress {
  const reportedPort = Number(answer?.settings.get('clientPort'))
  const isValidPort = reportedPort > 0 && reportedPort <= MAX_PORT
  return address.clientPort !== null && isValidPort ? { ...address, clientPort: reportedPort } : address
}

/** Whether every member is on a separate host, and each host refused a guessed port. */
function mayUseDefaultPort(members: readonly ObservedMember[], { servers }: Membership): boolean {
  const hosts = new Set([...servers.values()].map((line) => entryClientAddress(line).host))
  const isWrongGuess = ({ address, answer, failures }: ObservedMember): boolean =>
    address.guessed === true &&
    ![null, DEFAULT_CLIENT_PORT].includes(address.clientPort) &&
    answer === null &&
    failures.at(-1)?.unreached !== true
  return hosts.size === servers.size && members.every(isWrongGuess)
}
