/* Compares the server lists that the members of an ensemble report. */

import type { ServerLine } from '../../config/ensemble.ts'
import { isStatic, type Membership, peerEntry } from './membership.ts'
import type { ObservedMember } from './model.ts'

/**
 * The entries that only one of two server lists has. Without reconfig, each member computes quorums from the list in
 * its own zoo.cfg, and nothing keeps the lists consistent. Client addresses are ignored, because a member may report
 * only its own. Hosts are ignored too, because members may use different names for the same host, which only a probe
 * can detect. A voting view contains only the voters.
 */
export function listDifferences(ownList: Membership, other: Membership): readonly string[] {
  const votersOnly = ownList.from === 'voting-view' || other.from === 'voting-view'
  const ownEntries = entriesOf(ownList, votersOnly)
  const otherEntries = entriesOf(other, votersOnly)
  return [
    ...[...otherEntries].filter(([key]) => !ownEntries.has(key)).map(([, entry]) => `missing: ${entry}`),
    ...[...ownEntries].filter(([key]) => !otherEntries.has(key)).map(([, entry]) => `extra: ${entry}`),
  ]
}

/** Maps the form in which each entry is compared to the form in which it is shown. */
function entriesOf({ servers, text }: Membership, votersOnly: boolean): ReadonlyMap<string, string> {
  const entries = [...servers.values()]
  if (votersOnly) return new Map(entries.filter(({ role }) => role === 'participant').map(entryOf))
  const groupsAndWeights = text.split('\n').filter((line) => !line.startsWith('server.'))
  return new Map([...entries.map(entryOf), ...groupsAndWeights.map((line) => [line, line] as const)])
}

function entryOf(server: ServerLine): readonly [compared: string, shown: string] {
  const ports = server.addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`).sort()
  return [`${server.id} ${server.role} ${ports}`, peerEntry(server)]
}

export interface ListGroup {
  readonly list: Membership
  readonly members: readonly ObservedMember[]
}

/** Groups members by the server list they report. The largest group comes first; the leader's group wins a tie. */
export function listGroups(members: readonly ObservedMember[]): readonly ListGroup[] {
  const groups = mergeAgreeing(groupByListText(members))
  groups.sort((a, b) => b.length - a.length || Number(hasLeader(b)) - Number(hasLeader(a)))
  return groups.map((group) => ({
    list: listOf(group[0]!),
    members: members.filter((member) => group.includes(member)),
  }))
}

/**
 * Without reconfig, a server writes its list to /zookeeper/config only when it follows. A leader may therefore show that of
 * an old snapshot, so its list is unknown if it differs from `common`. Rolls must not use this: the leader restarts last,
 * so its old list may be the only sign of an unfinished change.
 */
export function withoutDoubtfulList(member: ObservedMember, common: Membership | null): ObservedMember {
  const { answer } = member
  const list = answer?.membership
  const isStaticZnode = list?.from === 'config-znode' && isStatic(list)
  if (answer?.state !== 'leading' || !isStaticZnode || common === null) return member
  return listDifferences(list, common).length === 0 ? member : { ...member, answer: { ...answer, membership: null } }
}

/** At least one member, each of which reports a list. */
type MemberGroup = readonly ObservedMember[]

const CLIENT_ADDRESSES = /;.*/g

const listOf = ({ answer }: ObservedMember): Membership => answer!.membership!
const listsOnlyVoters = (member: ObservedMember): boolean => listOf(member).from === 'voting-view'
const hasLeader = (group: MemberGroup): boolean => group.some(({ answer }) => answer?.state === 'leading')

/** Most lists are equal as text, which is cheap to compare. Complete lists come first, to represent a merged group. */
function groupByListText(members: readonly ObservedMember[]): MemberGroup[] {
  const membersWithList = members.filter(({ answer }) => answer?.membership != null)
  membersWithList.sort((a, b) => Number(listsOnlyVoters(a)) - Number(listsOnlyVoters(b)))
  const keyOf = (member: ObservedMember): string =>
    `${listsOnlyVoters(member)} ${listOf(member).text.replaceAll(CLIENT_ADDRESSES, '')}`
  return [...Map.groupBy(membersWithList, keyOf).values()]
}

/** Merges the groups whose lists all agree entry by entry. */
function mergeAgreeing(groups: readonly MemberGroup[]): MemberGroup[] {
  const clusters: MemberGroup[][] = []
  for (const group of groups) {
    const agrees = (other: MemberGroup): boolean => listDifferences(listOf(group[0]!), listOf(other[0]!)).length === 0
    const agreeingCluster = clusters.find((cluster) => cluster.every(agrees))
    if (agreeingCluster === undefined) clusters.push([group])
    else agreeingCluster.push(group)
  }
  return clusters.map((cluster) => cluster.flat())
}
