import { rule } from '../rule.ts'

export const evenVoters = rule(
  {
    code: 'health.even-voters',
    summary: 'The ensemble has an even number of voters.',
    cause:
      'The extra voter adds load but no fault tolerance: four voters tolerate one failure, as do three; two tolerate none.',
    evidence: 'The number of voters.',
    remedy: 'Add or remove a voter, or demote one to an observer.',
    source: 'QuorumMaj',
  },
  function* ({ isEnsemble, quorum, membership, moreVoters, votersAssumed }) {
    if (votersAssumed) return
    const { voters } = quorum
    if (!isEnsemble || moreVoters || voters === 0 || voters % 2 !== 0 || (membership?.groups.size ?? 0) > 0) return
    const message = `${voters} voters tolerate ${voters / 2 - 1} failure${voters === 4 ? '' : 's'}, the same as ${voters - 1}`
    yield { severity: 'warning', message, evidence: { voters } }
  },
)
