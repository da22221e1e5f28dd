import { settingOf } from '../member.ts'
import { domainsOf } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-T10',
    code: 'config.epoch-wait',
    level: 'LOW',
    summary: 'A new leader in a remote domain can wait a long time for a quorum.',
    cause: 'Voters are in several failure domains, and leader.maxTimeToWaitForEpoch is not set.',
    evidence: 'The domains.',
    remedy: 'Set leader.maxTimeToWaitForEpoch=2000.',
    source: 'Leader.getEpochToPropose',
  },
  function* (member, { release, facts }) {
    const domains = new Set(domainsOf(member, facts).values())
    if (release.minor < 6 || domains.size < 2 || settingOf(member, 'leader.maxTimeToWaitForEpoch') !== undefined) return
    yield {
      key: 'leader.maxTimeToWaitForEpoch',
      message: `voters are in ${domains.size} domains, and a new leader waits up to initLimit for them`,
      evidence: { domains: [...domains] },
    }
  },
)
