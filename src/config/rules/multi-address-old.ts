import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-E14',
    code: 'config.multi-address-old',
    level: 'MEDIUM',
    summary: 'multiAddress.enabled requires 3.6 on every member.',
    cause: 'The setting changes the protocol between servers.',
    evidence: 'The location of the setting.',
    remedy: 'Keep it off until all members run 3.6 or later, then enable it in a second rolling restart.',
    source: 'QuorumCnxManager; ZOOKEEPER-3188',
  },
  function* (member, { release }) {
    const setting = settingOf(member, 'multiAddress.enabled') ?? member.flags.get('zookeeper.multiAddress.enabled')
    const on = setting?.value.toLowerCase() === 'true'
    if (on && release.minor < 6)
      yield { setting, message: 'multiAddress.enabled=true before all members run 3.6', evidence: { old: [] } }
  },
)
