import { groupBy } from '../../support/group.ts'
import { canonicalServer, type Ensemble, votersOf } from '../ensemble.ts'
import { type Member, memberId } from '../member.ts'
import { advertisedHosts, hostKind } from '../topology.ts'
import { ensembleRule, majority, minorities } from './rule.ts'

/** Replaces the wildcard in a member's own entry with the host that the other members use for it. */
function withOwnHost(member: Member, hosts: ReadonlyMap<bigint, string>): Ensemble {
  const servers = new Map(member.ensemble.servers)
  for (const [id, server] of servers) {
    const host = hosts.get(id)
    if (host === undefined || (memberId(member) ?? id) !== id) continue
    const addresses = server.addresses.map((one) => (hostKind(one.host) === 'wildcard' ? { ...one, host } : one))
    servers.set(id, { ...server, addresses })
  }
  return { ...member.ensemble, servers }
}

/** Client addresses are omitted, because they may differ between the members' files. */
function linesOf({ servers, groups, weights }: Ensemble): readonly string[] {
  return [
    ...[...servers.values()].map((server) => `server.${server.id}=${canonicalServer({ ...server, client: null })}`),
    ...[...groups].map(([id, ids]) => `group.${id}=${ids.map(String).sort().join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ].sort()
}

/** The maximum number of differences that are listed individually. */
const MAX_DIFFERENCES = 20

function differencesOf(majorityList: Ensemble, own: Ensemble): readonly string[] {
  const [majorityEntries, ownEntries] = [new Set(linesOf(majorityList)), new Set(linesOf(own))]
  const all = [
    ...[...majorityEntries].filter((line) => !ownEntries.has(line)).map((line) => `missing here: ${line}`),
    ...[...ownEntries].filter((line) => !majorityEntries.has(line)).map((line) => `only here: ${line}`),
  ]
  return all.length <= MAX_DIFFERENCES
    ? all
    : [...all.slice(0, MAX_DIFFERENCES), `and ${all.length - MAX_DIFFERENCES} more`]
}

/** True if the two memberships can form quorums that have no member in common. */
function disjoint(a: Ensemble, b: Ensemble): boolean {
  const [x, y] = [votersOf(a), votersOf(b)].map((voters) => new Set(voters.map(({ id }) => id)))
  if (x!.size === 0 || y!.size === 0) return false
  const shared = [...x!].filter((id) => y!.has(id)).length
  const needed = (size: number) => Math.max(0, Math.floor(size / 2) + 1 - (size - shared))
  return needed(x!.size) + needed(y!.size) <= shared
}

export const rule = ensembleRule(
  {
    id: 'L-S09',
    code: 'config.server-lists-differ',
    level: 'HIGH',
    summary: 'Members have different server lists.',
    cause:
      'A rolling change is unfinished or missed a member. Members that disagree on the quorum can elect two leaders.',
    evidence: 'The differences, and whether disjoint quorums are possible.',
    remedy: 'Make the lists identical, one member at a time, and wait until all members are in sync after each.',
    source: 'zkops help quorum; zkops help preflight',
  },
  function* ({ members }) {
    const hosts = advertisedHosts(members)
    // A dynamic file that could not be read is reported by another finding.
    const known = members.filter(({ dynamic }) => dynamic?.settings.length !== 0)
    const lists = groupBy(known, (member) => linesOf(withOwnHost(member, hosts)).join('\n'))
    const majorityList = lists.get(majority(lists))?.[0]
    for (const [, member] of minorities(lists)) {
      const split = disjoint(majorityList!.ensemble, member.ensemble)
      const differences = differencesOf(withOwnHost(majorityList!, hosts), withOwnHost(member, hosts))
      const message = `the server list differs from that of ${majorityList!.file}: ${differences.join('; ')}`
      const riskNote = split ? '; two leaders at once are possible' : ''
      yield {
        member,
        message: `${message}${riskNote}`,
        level: split ? 'ERROR' : 'HIGH',
        evidence: { differences, disjointQuorums: split },
      }
    }
  },
)
