import { votersOf } from '../ensemble.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E04',
    code: 'config.many-voters',
    level: 'LOW',
    summary: 'The ensemble has more than seven voters.',
    cause: 'Every write must be sent to every voter.',
    evidence: 'The number of voters.',
    remedy: 'Make some of the voters observers.',
    source: 'observers guide',
  },
  function* (member) {
    const voters = votersOf(member.ensemble)
    if (voters.length > 7)
      yield {
        message: `${voters.length} voters slow down every write; observers can also serve reads`,
        evidence: { voters: voters.length },
      }
  },
)
