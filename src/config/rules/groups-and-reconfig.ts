import { isOn } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E11',
    code: 'config.groups-and-reconfig',
    level: 'LOW',
    summary: 'Groups prevent adding and removing individual members.',
    cause: 'With groups and weights the server refuses incremental reconfiguration (BadArguments).',
    evidence: 'The groups.',
    remedy: 'Specify the complete new membership, or use majority quorums.',
    source: 'PrepRequestProcessor.pRequest2Txn',
  },
  function* (member, { release }) {
    if (release.minor >= 5 && member.ensemble.groups.size > 0 && isOn(member, 'reconfigEnabled', release)) {
      yield {
        message: 'with groups, the membership can only be replaced as a whole: incremental reconfiguration is rejected',
      }
    }
  },
)
