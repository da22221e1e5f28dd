import { votersOf } from '../ensemble.ts'
import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M13',
    code: 'config.leader-serves',
    level: 'INFO',
    summary: 'With three servers, a leader that serves no clients wastes a third of the capacity.',
    cause: 'leaderServes=no with up to three voters.',
    evidence: 'The number of voters.',
    remedy: 'Remove leaderServes=no. It helps only with more servers and a high write rate.',
    source: 'Leader',
  },
  function* (member) {
    const setting = settingOf(member, 'leaderServes')
    const voters = votersOf(member.ensemble).length
    if (setting?.value === 'no' && voters > 0 && voters <= 3)
      yield { setting, message: `leaderServes=no with ${voters} voters`, evidence: { voters } }
  },
)
