import { numberOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-T03',
    code: 'config.init-below-sync',
    level: 'LOW',
    summary: 'initLimit is below syncLimit.',
    cause: 'The initial sync of a follower needs more time than staying in sync.',
    evidence: 'Both values.',
    remedy: 'Use at least initLimit=10, syncLimit=5.',
    source: "Administrator's Guide: initLimit, syncLimit",
  },
  function* (member, { release }) {
    const [init, sync] = [numberOf(member, 'initLimit', release), numberOf(member, 'syncLimit', release)]
    if (init !== null && sync !== null && init < sync)
      yield {
        setting: member.settings.get('initLimit'),
        message: `initLimit=${init} is below syncLimit=${sync}`,
        evidence: { initLimit: init, syncLimit: sync },
      }
  },
)
