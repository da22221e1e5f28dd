/*
 * Compares the server lists of members by content. Without reconfig, each member computes quorums from the list in its
 * own zoo.cfg, and nothing keeps the lists consistent.
 */
import { canonicalServer, type ServerLine } from '../../config/ensemble.ts'
import { groupBy } from '../../support/group.ts'
import type { Membership } from './membership.ts'
import type { ObservedMember } from './model.ts'

/**
 * The entries that only one of two lists has. Client addresses are ignored, because a member may report only its own.
 * Hosts are ignored too, because members may use different names for the same host, which only a probe can detect.
 * A voting view contains only the voters.
 */
export function listDifferences(own: Membership, other: Membership): readonly string[] {
  const partial = own.from === 'voting-view' || other.from === 'voting-view'
  const entriesOf = (list: Membership): ReadonlyMap<string, string> =>
    new Map([
      ...[...list.servers.values()].filter(({ role }) => !partial || role === 'participant').map(entryOf),
      ...list.text
        .split('\n')
        .flatMap((line) => (partial || line.startsWith('server.') ? [] : [[line, line] as const])),
    ])
  const [ownEntries, otherEntries] = [entriesOf(own), entriesOf(other)]
  return [
    ...[...otherEntries].filter(([key]) => !ownEntries.has(key)).map(([, entry]) => `missing: ${entry}`),
    ...[...ownEntries].filter(([key]) => !otherEntries.has(key)).map(([, entry]) => `extra: ${entry}`),
  ]
}

function entryOf(server: ServerLine): readonly [compared: string, shown: string] {
  const ports = server.addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`).sort()
  const shown = `server.${server.id}=${canonicalServer({ ...server, client: null, secureClient: null })}`
  return [`${server.id} ${server.role} ${ports}`, shown]
}

export interface ListGroup {
  readonly list: Membership
  readonly members: readonly ObservedMember[]
}

/** Groups members by the server list they report. The largest group comes first; the leader's group wins a tie. */
export function listGroups(members: readonly ObservedMember[]): readonly ListGroup[] {
  const listOf = ({ answer }: ObservedMember): Membership => answer!.membership!
  const isPartial = (member: ObservedMember): number => Number(listOf(member).from === 'voting-view')
  const reporting = members.filter(({ answer }) => answer?.membership != null)
  // Most lists are equal as text, so only the distinct ones are compared entry by entry.
  const distinct = groupBy(
    reporting.toSorted((a, b) => isPartial(a) - isPartial(b)),
    (member) => `${isPartial(member)} ${listOf(member).text.replaceAll(/;.*/g, '')}`,
  )
  const merged: (readonly ObservedMember[])[][] = []
  for (const equal of distinct.values()) {
    const agrees = ([one]: readonly ObservedMember[]): boolean =>
      listDifferences(listOf(equal[0]!), listOf(one!)).length === 0
    const same = merged.find((group) => group.every(agrees))
    if (same === undefined) merged.push([equal])
    else same.push(equal)
  }
  const leads = (group: readonly ObservedMember[]): number =>
    Number(group.some(({ answer }) => answer!.state === 'leading'))
  return merged
    .map((group) => group.flat())
    .sort((a, b) => b.length - a.length || leads(b) - leads(a))
    .map((group) => ({ list: listOf(group[0]!), members: members.filter((member) => group.includes(member)) }))
}
