/* Lint rules about the number and placement of voters. */

import { groupDefinedBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { votersOf } from '../ensemble.ts'
import type { Member } from '../member.ts'
import { isSince } from '../release.ts'
import { domainsOf, hostKind } from '../topology.ts'
import { type MemberIssue, membershipRule, type Rule } from './rule.ts'

const MAX_RECOMMENDED_VOTERS = 7

const isMinority = (count: number, total: number): boolean => count < total / 2

/**
 * Reports each host that runs at least half of the voters. Ensembles with groups are skipped, because their quorum is
 * not a simple majority.
 */
function* sharedHostIssues({ ensemble }: Member): Iterable<MemberIssue> {
  const voters = votersOf(ensemble)
  if (voters.length < 3 || ensemble.groups.size > 0) return
  for (const [host, hostVoters] of groupDefinedBy(voters, ({ addresses }) => addresses[0]?.host.toLowerCase())) {
    // A loopback address marks a test ensemble, and a wildcard names no machine, so only other hosts count.
    if (hostKind(host) !== 'other' || isMinority(hostVoters.length, voters.length)) continue
    yield {
      // The second entry is the first that repeats the host.
      setting: hostVoters[1]!.setting,
      message: `the host ${host} has ${hostVoters.length} of ${voters.length} voters: losing it breaks the quorum`,
      evidence: { domain: host, voters: hostVoters.map(({ id }) => String(id)) },
      remedy: 'Run each voter on its own host.',
    }
  }
}

export const VOTER_RULES: readonly Rule[] = [
  membershipRule({
    code: 'config.two-voters',
    level: 'HIGH',
    summary: 'Two voters tolerate no failure.',
    cause: 'The quorum requires both voters, so the ensemble is unavailable when either is down.',
    evidence: 'The ids of the voters.',
    remedy: 'Add a third voter. Two voters are less available than one.',
    source: 'QuorumMaj',
    *check(member, { release }) {
      const voters = votersOf(member.ensemble)
      const hasOracle = isSince(release, '3.8.0') && member.settings.has('oraclePath')
      if (voters.length === 2 && !hasOracle && member.ensemble.groups.size === 0) {
        yield {
          message: 'two voters: when either is down there is no quorum',
          evidence: { voters: voters.map(({ id }) => String(id)) },
        }
      }
    },
  }),
  membershipRule({
    code: 'config.even-voters',
    level: 'MEDIUM',
    summary: 'The number of voters is even.',
    cause: 'The extra voter adds load but no fault tolerance: four voters tolerate one failure, the same as three.',
    evidence: 'The number of voters.',
    remedy: 'Remove a voter, add a voter, or make one an observer.',
    source: 'QuorumMaj',
    *check(member) {
      const voters = votersOf(member.ensemble)
      if (voters.length > 2 && voters.length % 2 === 0 && member.ensemble.groups.size === 0) {
        const toleratedFailures = voters.length / 2 - 1
        yield {
          message: `${voters.length} voters tolerate ${plural(toleratedFailures, 'failure')}, the same as ${voters.length - 1} voters`,
          evidence: { voters: voters.length, canLose: toleratedFailures },
        }
      }
    },
  }),
  membershipRule({
    code: 'config.one-voter',
    level: 'HIGH',
    summary: 'An ensemble of one voter has no redundancy.',
    cause: 'The server list has a single voter.',
    evidence: 'The server entry.',
    remedy: 'Use at least three voters in production.',
    source: 'deployment guide',
    *check(member) {
      const voters = votersOf(member.ensemble)
      if (voters.length === 1) {
        yield {
          setting: voters[0]!.setting,
          message: `server.${voters[0]!.id} is the only voter: the ensemble is unavailable when it is down`,
        }
      }
    },
  }),
  membershipRule({
    code: 'config.many-voters',
    level: 'LOW',
    summary: 'The ensemble has more than seven voters.',
    cause: 'Every write must be sent to every voter.',
    evidence: 'The number of voters.',
    remedy: 'Make some of the voters observers.',
    source: 'observers guide',
    *check(member) {
      const voters = votersOf(member.ensemble)
      if (voters.length > MAX_RECOMMENDED_VOTERS) {
        yield {
          message: `${voters.length} voters slow down every write; observers can also serve reads`,
          evidence: { voters: voters.length },
        }
      }
    },
  }),
  membershipRule({
    code: 'config.domain-majority',
    level: 'HIGH',
    summary: 'One failure domain contains a majority of the voters.',
    cause: 'Members were placed without regard to host, rack, zone or site. Losing that domain breaks the quorum.',
    evidence: 'The domain and its voters.',
    remedy: 'Spread the voters over three domains.',
    source: 'deployment guide',
    *check(member, { facts }) {
      yield* sharedHostIssues(member)

      if (facts.zones.size === 0) return
      const domainByVoter = domainsOf(member, facts)
      const votersByDomain = groupDefinedBy(domainByVoter.keys(), (id) => domainByVoter.get(id))
      for (const [domain, domainVoters] of votersByDomain) {
        // This check needs three domains or more. config.two-domains reports voters that are in exactly two.
        if (votersByDomain.size <= 2 || isMinority(domainVoters.length, domainByVoter.size)) continue
        yield {
          message: `${domain} contains ${domainVoters.length} of ${domainByVoter.size} voters: losing it breaks the quorum`,
          evidence: { domain, voters: domainVoters.map(String) },
        }
      }
    },
  }),
  membershipRule({
    code: 'config.two-domains',
    level: 'HIGH',
    summary: 'Voters are in exactly two failure domains.',
    cause: 'One of the two always holds the majority, or both are needed.',
    evidence: 'Both domains.',
    remedy: 'Put one voter into a third domain, or observers into the second.',
    source: 'observers guide',
    *check(member, { facts }) {
      const domains = new Set(domainsOf(member, facts).values())
      if (domains.size === 2) {
        yield {
          message: `all voters are in ${[...domains].join(' and ')}: losing one of these domains can break the quorum`,
          evidence: { domains: [...domains] },
        }
      }
    },
  }),
]
