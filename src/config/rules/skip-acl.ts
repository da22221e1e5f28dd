import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X01',
    code: 'config.skip-acl',
    level: 'ERROR',
    summary: 'ACL checks are disabled.',
    cause: 'With skipACL=yes, any client can read, change and delete any znode.',
    evidence: 'The line.',
    remedy: 'Remove skipACL. To regain access to protected znodes, use the superuser.',
    source: 'ZooKeeperServer.skipACL',
  },
  function* (member) {
    const setting = settingOf(member, 'skipACL')
    if (setting?.value === 'yes') yield { setting, message: 'skipACL=yes: every client has unrestricted access' }
  },
)
