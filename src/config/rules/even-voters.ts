import { votersOf } from '../ensemble.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E02',
    code: 'config.even-voters',
    level: 'MEDIUM',
    summary: 'The number of voters is even.',
    cause: 'The extra voter adds load but no fault tolerance: four voters tolerate one failure, the same as three.',
    evidence: 'The number of voters.',
    remedy: 'Remove a voter, add a voter, or make one an observer.',
    source: 'QuorumMaj',
  },
  function* (member) {
    const voters = votersOf(member.ensemble)
    if (voters.length > 2 && voters.length % 2 === 0 && member.ensemble.groups.size === 0) {
      const toleratedFailures = voters.length / 2 - 1
      yield {
        message: `${voters.length} voters tolerate ${toleratedFailures} ${toleratedFailures === 1 ? 'failure' : 'failures'}, the same as ${voters.length - 1} voters`,
        evidence: { voters: voters.length, canLose: toleratedFailures },
      }
    }
  },
)
