import { numberOf } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-T04',
    code: 'config.sync-too-short',
    level: 'HIGH',
    summary: 'Followers are dropped after short pauses.',
    cause: 'tickTime times syncLimit is less than 4 s. A garbage collection or a slow fsync can take that long.',
    evidence: 'The product of tickTime and syncLimit.',
    remedy: 'Raise syncLimit to 5 or more.',
    source: "LearnerHandler; Administrator's Guide: tickTime, syncLimit",
  },
  function* (member, { release }) {
    const [tick, sync] = [numberOf(member, 'tickTime', release), numberOf(member, 'syncLimit', release)]
    if (tick === null || sync === null || !isEnsembleMember(member) || tick * sync >= 4000) return
    yield {
      setting: member.settings.get('syncLimit'),
      message: `a follower is dropped after ${tick * sync} ms`,
      evidence: { limitMs: tick * sync },
    }
  },
)
