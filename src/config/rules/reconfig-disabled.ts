import { isOn } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E09',
    code: 'config.reconfig-disabled',
    level: 'INFO',
    summary: 'The membership cannot be changed at run time.',
    cause: 'reconfigEnabled is not true.',
    evidence: 'The value; whether the dynamic file was written by a reconfiguration.',
    remedy:
      'Use "zkops reconfig enable" to set reconfigEnabled and a superuser, or change the membership with rolling restarts.',
    source: 'QuorumPeerConfig; ZOOKEEPER-2014',
  },
  function* (member, { release }) {
    if (release.minor < 5 || !isEnsembleMember(member) || isOn(member, 'reconfigEnabled', release)) return
    const used = /\.dynamic\.[0-9a-f]+$/.test(member.settings.get('dynamicConfigFile')?.value ?? '')
    const message = used
      ? 'the dynamic file was written by a reconfiguration, but reconfigEnabled is off'
      : 'reconfigEnabled is off: membership changes require file edits and restarts'
    yield {
      setting: member.settings.get('reconfigEnabled'),
      key: 'reconfigEnabled',
      message,
      level: used ? 'MEDIUM' : 'INFO',
    }
  },
)
