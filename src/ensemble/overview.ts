/* The state of the whole ensemble at one point in time, and the names by which messages refer to its members. */

import { epochOf } from '../formats/zxid.ts'
import type { ObservedEnsemble } from '../net/observe/ensemble.ts'
import type { Membership } from '../net/observe/membership.ts'
import { idOf, type ObservedMember, stateOf } from '../net/observe/model.ts'
import { listDifferences, listGroups } from '../net/observe/server-lists.ts'
import { hostText } from '../support/host-port.ts'
import { hasEnsembleState, type QuorumView, type Votes, votesOf } from './votes.ts'

export interface Overview extends Votes {
  readonly at: Date
  readonly members: readonly ObservedMember[]
  readonly membership: Membership | null
  /** If several members claim to lead, the one with the highest epoch. */
  readonly leader: ObservedMember | null
  /** Whether the serving voters form a quorum. */
  readonly hasQuorum: boolean
  /** More than one member is specified or reported, or a server is in a state that only ensemble members have. */
  readonly isEnsemble: boolean
  /** Groups and weights are unknown, so `quorum` describes a simple majority. */
  readonly majorityAssumed?: boolean
  /** No member serves or shows its server list, so `quorum` counts the servers in the inventory. */
  readonly votersAssumed?: boolean
}

export function overviewOf({ at, members, membership }: ObservedEnsemble): Overview {
  const votes = votesOf(members, membership)
  const leaders = members.filter((member) => stateOf(member) === 'leading')
  const leader = leaders.sort((a, b) => (epochOrZero(a) < epochOrZero(b) ? 1 : -1))[0] ?? null
  return {
    at,
    members,
    membership,
    leader,
    ...votes,
    hasQuorum: votes.quorum.serving >= votes.quorum.needed,
    isEnsemble: members.length > 1 || (membership?.servers.size ?? 0) > 1 || members.some(hasEnsembleState),
  }
}

const epochOrZero = ({ answer }: ObservedMember): bigint => epochOf(answer?.zxid ?? 0n)

/** `server 3`, or the queried address if the member has no id. */
export function memberName(member: ObservedMember): string {
  const id = idOf(member)
  const { host, clientPort, securePort } = member.address
  return id === null ? hostText(host, clientPort ?? securePort) : serverName(id)
}

const serverName = (id: number | string): string => `server ${id}`

/** A message whose subject is a member. `startsWithMember` recognizes it even if the member has no id. */
export const memberStateText = (name: string, state: string): string => `${name} is ${state}`

/** Whether a message begins with the name of the member that has this `memberKey`. */
export function startsWithMember(message: string, key: string): boolean {
  return message.startsWith(`${serverName(key)} `) || message.startsWith(memberStateText(key, ''))
}

/** Like memberName, but without the prefix `server`, which findings add themselves. */
export function memberKey(member: ObservedMember): string {
  const id = idOf(member)
  return id === null ? memberName(member) : String(id)
}

export const isStandalone = ({ members }: Overview): boolean =>
  members.length === 1 && stateOf(members[0]!) === 'standalone'

/** An unresponsive server that a dynamic configuration does not list: it was removed, or has not been added yet. */
export function isFormerMember(member: ObservedMember, membership: Membership | null): boolean {
  const id = idOf(member)
  if (member.answer !== null || id === null || !membership?.version) return false
  return !membership.servers.has(BigInt(id))
}

/** Describes the members whose server list differs from the most common one, and how. Undefined if all agree. */
export function differingLists(members: readonly ObservedMember[]): string | undefined {
  const [common, ...others] = listGroups(members)
  if (common === undefined || others.length === 0) return undefined
  const names = (group: readonly ObservedMember[]): string => group.map(memberName).join(' and ')
  const sentences = others.map(({ list, members: divergent }) => {
    const entries = listDifferences(list, common.list).join(', ')
    return `${names(divergent)} ${divergent.length === 1 ? 'has' : 'have'} a different server list than ${names(common.members)} (${entries})`
  })
  return sentences.join('; ')
}

/** Returns text such as `2 are needed`, to follow the number of serving voters in a message. */
export function neededText({ needed, weightless = 0 }: QuorumView): string {
  const text = `${needed - weightless} ${needed - weightless === 1 ? 'is' : 'are'} needed`
  return weightless === 0 ? text : `${text}, not counting the ${weightless} with weight 0`
}

/** The highest epoch among the members' zxids, or 0 if none reports one. */
export const highestEpoch = (members: readonly Pick<ObservedMember, 'answer'>[]): number =>
  Math.max(0, ...members.map(({ answer }) => Number(epochOf(answer?.zxid ?? 0n))))
