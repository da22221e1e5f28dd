import { isQuorum } from '../ensemble.ts'
import { memberRule } from './rule.ts'

/** Limits the size of the ensemble, because the rule simulates every failure. */
const MAX_VOTERS = 255

export const rule = memberRule(
  {
    id: 'L-E12',
    code: 'config.blocking-group',
    level: 'MEDIUM',
    summary: 'Losing one group or one server breaks the quorum.',
    cause: 'The weights or the number of groups leave no fault tolerance.',
    evidence: 'The groups and servers that the quorum depends on.',
    remedy: 'Use three or more groups of similar weight, each with more than one server.',
    source: 'QuorumHierarchical.containsQuorum',
  },
  function* (member) {
    const { groups } = member.ensemble
    const all = new Set([...groups.values()].flat())
    if (groups.size === 0 || all.size > MAX_VOTERS) return
    const without = (lost: readonly bigint[]) => new Set([...all].filter((id) => !lost.includes(id)))
    const blockingGroups = [...groups]
      .filter(([, ids]) => !isQuorum(member.ensemble, without(ids)))
      .map(([id]) => `group.${id}`)
    const blockingServers = [...all]
      .filter((id) => !isQuorum(member.ensemble, without([id])))
      .map((id) => `server.${id}`)
    const blocking = [...blockingGroups, ...blockingServers]
    if (blocking.length > 0)
      yield { message: `there is no quorum without ${blocking.join(', or without ')}`, evidence: { blocking } }
  },
)
