import { settingOf } from '../member.ts'
import { adminSettings, isAdminOptIn } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X18',
    code: 'config.admin-off',
    level: 'MEDIUM',
    summary: 'The AdminServer is configured but does not start.',
    cause: 'Since 3.10, the AdminServer starts only with admin.enableServer=true. The server logs nothing about it.',
    evidence: 'The AdminServer settings that have no effect.',
    remedy: 'Set admin.enableServer=true, or admin.enableServer=false if nothing uses the AdminServer.',
    source: 'AdminServerFactory',
  },
  function* (member, { release }) {
    if (!isAdminOptIn(release) || settingOf(member, 'admin.enableServer') !== undefined) return
    const keys = adminSettings(member)
    if (keys.length === 0) return
    yield {
      key: 'admin.enableServer',
      message: `the AdminServer is off despite ${keys.join(' and ')}: ${release.name} requires admin.enableServer=true`,
      evidence: { keys },
    }
  },
)
