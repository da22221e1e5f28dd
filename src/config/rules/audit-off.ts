import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X16',
    code: 'config.audit-off',
    level: 'LOW',
    summary: 'The audit log is disabled.',
    cause: 'audit.enable is set to false.',
    evidence: 'The line.',
    remedy: 'If changes must be audited, set audit.enable=true and configure the audit logger.',
    source: 'ZKAuditProvider',
  },
  function* (member, { release }) {
    const setting = settingOf(member, 'audit.enable')
    if (release.minor >= 6 && setting?.value.toLowerCase() === 'false')
      yield { setting, message: 'audit.enable=false: changes are not audited' }
  },
)
