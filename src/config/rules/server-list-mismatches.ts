/*
 * Finds the members whose server list differs from that of most members. A difference is most severe if the two lists
 * allow separate quorums, because each of them can elect a leader.
 */

import { canonicalEntries, type Ensemble, votersOf } from '../ensemble.ts'
import { type Member, memberId } from '../member.ts'
import { hostKind } from '../topology.ts'
import { advertisedHosts } from '../wildcard-hosts.ts'
import { outliers } from './mismatches.ts'
import type { Issue } from './rule.ts'

/** The maximum number of differences that are listed individually. */
const MAX_DIFFERENCES = 20

export function* serverListMismatches(members: readonly Member[]): Generator<Issue> {
  const hosts = advertisedHosts(members)
  // An unreadable dynamic file has no settings. Another finding reports it, so its member is skipped here.
  const readableMembers = members.filter(({ dynamic }) => dynamic?.settings.length !== 0)
  const listText = (member: Member): string => comparableEntries(withOwnHost(member, hosts)).join('\n')
  for (const [member, majorityMember] of outliers(readableMembers, listText)) {
    const maySplitBrain = haveDisjointQuorums(majorityMember.ensemble, member.ensemble)
    const differences = listDifferences(withOwnHost(majorityMember, hosts), withOwnHost(member, hosts))
    const message = `the server list differs from that of ${majorityMember.file}: ${differences.join('; ')}`
    const riskNote = maySplitBrain ? '; two leaders at once are possible' : ''
    yield {
      member,
      message: `${message}${riskNote}`,
      level: maySplitBrain ? 'ERROR' : 'HIGH',
      evidence: { differences, disjointQuorums: maySplitBrain },
    }
  }
}

/** Replaces the wildcard in a member's own entry with the host that the other members use for it. */
function withOwnHost(member: Member, hosts: ReadonlyMap<bigint, string>): Ensemble {
  const servers = new Map(member.ensemble.servers)
  for (const [id, server] of servers) {
    const host = hosts.get(id)
    // A null id is unknown, so any entry may be the member's own.
    const mayBeOwnEntry = memberId(member) === null || memberId(member) === id
    if (host === undefined || !mayBeOwnEntry) continue
    const addresses = server.addresses.map((address) =>
      hostKind(address.host) === 'wildcard' ? { ...address, host } : address,
    )
    servers.set(id, { ...server, addresses })
  }
  return { ...member.ensemble, servers }
}

/** Returns the entries without their client addresses, which may differ between the members' files. */
const comparableEntries = (ensemble: Ensemble): readonly string[] =>
  canonicalEntries(ensemble).map((entry) => entry.split(';')[0]!)

function listDifferences(majorityList: Ensemble, ownList: Ensemble): readonly string[] {
  const majorityEntries = new Set(comparableEntries(majorityList))
  const ownEntries = new Set(comparableEntries(ownList))
  const differences = [
    ...[...majorityEntries].filter((line) => !ownEntries.has(line)).map((line) => `missing here: ${line}`),
    ...[...ownEntries].filter((line) => !majorityEntries.has(line)).map((line) => `only here: ${line}`),
  ]
  if (differences.length <= MAX_DIFFERENCES) return differences
  return [...differences.slice(0, MAX_DIFFERENCES), `and ${differences.length - MAX_DIFFERENCES} more`]
}

/** True if the two memberships can form quorums that have no member in common. */
function haveDisjointQuorums(a: Ensemble, b: Ensemble): boolean {
  const votersOfA = new Set(votersOf(a).map(({ id }) => id))
  const votersOfB = new Set(votersOf(b).map(({ id }) => id))
  if (votersOfA.size === 0 || votersOfB.size === 0) return false

  // Each majority uses all voters that only its own list has, and takes the rest from the shared voters.
  const sharedCount = [...votersOfA].filter((id) => votersOfB.has(id)).length
  const sharedNeeded = (voterCount: number) => {
    const majority = Math.floor(voterCount / 2) + 1
    const exclusiveCount = voterCount - sharedCount
    return Math.max(0, majority - exclusiveCount)
  }
  return sharedNeeded(votersOfA.size) + sharedNeeded(votersOfB.size) <= sharedCount
}
