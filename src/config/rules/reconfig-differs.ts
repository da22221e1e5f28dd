import { findMismatches } from './differing.ts'
import { ensembleRule } from './rule.ts'

export const rule = ensembleRule(
  {
    id: 'L-E08',
    code: 'config.reconfig-differs',
    level: 'MEDIUM',
    summary: 'reconfigEnabled differs between members.',
    cause: "The leader's value applies, so an election can enable or disable reconfiguration.",
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member.',
    source: 'PrepRequestProcessor',
  },
  ({ members, release }) => (release.minor < 5 ? [] : findMismatches(members, 'reconfigEnabled', release)),
)
