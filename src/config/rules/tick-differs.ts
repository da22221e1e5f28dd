import { findMismatches } from './differing.ts'
import { ensembleRule } from './rule.ts'

export const rule = ensembleRule(
  {
    id: 'L-T08',
    code: 'config.tick-differs',
    level: 'MEDIUM',
    summary: 'tickTime differs between members.',
    cause: 'Session and election timeouts then depend on which member leads.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member.',
    source: "Administrator's Guide: tickTime",
  },
  ({ members, release }) => findMismatches(members, 'tickTime', release),
)
