import { votersOf } from '../ensemble.ts'
import { effectiveOf } from '../member.ts'
import { isMembershipUnknown } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E07',
    code: 'config.standalone-enabled',
    level: 'MEDIUM',
    summary: 'standaloneEnabled is not false.',
    cause:
      'By default, a single server runs standalone: it cannot grow into an ensemble at run time, and an ensemble cannot shrink below two members.',
    evidence: 'The value.',
    remedy: 'Set standaloneEnabled=false. This requires initLimit, syncLimit, a server entry and myid.',
    source: 'dynamic reconfiguration guide',
  },
  function* (member, { release }) {
    if (release.minor < 5 || effectiveOf(member, 'standaloneEnabled', release)?.toLowerCase() === 'false') return
    const voters = votersOf(member.ensemble).length
    const isSingle = voters < 2 && !isMembershipUnknown(member)
    yield {
      setting: member.settings.get('standaloneEnabled'),
      key: 'standaloneEnabled',
      level: isSingle || voters === 2 ? undefined : 'LOW',
      message: `standaloneEnabled is not false: ${isSingle ? 'a single server cannot grow into an ensemble' : 'reconfig cannot shrink the ensemble to one voter'}`,
      remedy: isSingle
        ? 'If the server is to stay single, change nothing and pass --ignore config.standalone-enabled. To grow it, set standaloneEnabled=false, initLimit, syncLimit, a server entry and myid, and then add two voters.'
        : undefined,
    }
  },
)
