import { groupBy } from '../../support/group.ts'
import { votersOf } from '../ensemble.ts'
import type { Member } from '../member.ts'
import { domainsOf, hostKind } from '../topology.ts'
import { type Issue, memberRule } from './rule.ts'

/** A host is a failure domain too. Loopback addresses mark a test ensemble, and groups have their own quorum rule. */
function* sharedHosts({ ensemble }: Member): Iterable<Omit<Issue, 'member'>> {
  const voters = votersOf(ensemble)
  if (voters.length < 3 || ensemble.groups.size > 0) return
  for (const [host, inside] of groupBy(voters, ({ addresses }) => addresses[0]?.host.toLowerCase())) {
    if (hostKind(host) !== 'other' || 2 * inside.length < voters.length) continue
    yield {
      setting: inside[1]!.setting,
      message: `the host ${host} has ${inside.length} of ${voters.length} voters: losing it breaks the quorum`,
      evidence: { domain: host, voters: inside.map(({ id }) => String(id)) },
      remedy: 'Run each voter on its own host.',
    }
  }
}

export const rule = memberRule(
  {
    id: 'L-E05',
    code: 'config.domain-majority',
    level: 'HIGH',
    summary: 'One failure domain contains a majority of the voters.',
    cause: 'Members were placed without regard to host, rack, zone or site. Losing that domain breaks the quorum.',
    evidence: 'The domain and its voters.',
    remedy: 'Spread the voters over three domains.',
    source: 'deployment guide',
  },
  function* (member, { facts }) {
    yield* sharedHosts(member)
    if (facts.zones.size === 0) return
    const domains = domainsOf(member, facts)
    for (const domain of new Set(domains.values())) {
      const inside = [...domains].filter(([, name]) => name === domain).map(([id]) => id)
      if (new Set(domains.values()).size > 2 && 2 * inside.length >= domains.size) {
        yield {
          message: `${domain} contains ${inside.length} of ${domains.size} voters: losing it breaks the quorum`,
          evidence: { domain, voters: inside.map(String) },
        }
      }
    }
  },
)
