import { settingOf } from '../member.ts'
import { isAdminOptIn } from '../topology.ts'
import { memberRule } from './rule.ts'

const LITERALS: Readonly<Record<string, { readonly words: readonly string[]; readonly effect: string }>> = {
  leaderServes: { words: ['yes', 'no'], effect: 'the leader serves clients' },
  forceSync: { words: ['yes', 'no'], effect: 'writes are synced' },
  skipACL: { words: ['yes', 'no'], effect: 'ACLs are checked' },
  'admin.enableServer': { words: ['true', 'false'], effect: 'the AdminServer runs' },
}

export const rule = memberRule(
  {
    id: 'L-LIT',
    code: 'config.literal',
    level: 'HIGH',
    summary: 'A switch has an unrecognized value.',
    cause:
      'leaderServes and forceSync recognize only "no", skipACL only "yes", and admin.enableServer (up to 3.9) only "false". Any other value leaves the default in effect.',
    evidence: 'The value and its effect.',
    remedy: 'Use yes, no, true or false, as the key requires.',
    source: 'Leader, FileTxnLog, ZooKeeperServer, AdminServerFactory',
  },
  function* (member, { release }) {
    for (const [key, { words, effect }] of Object.entries(LITERALS)) {
      const setting = settingOf(member, key)
      if (setting === undefined || words.includes(setting.value)) continue
      if (key === 'admin.enableServer' && isAdminOptIn(release)) continue
      yield {
        setting,
        message: `${key}=${setting.value} is neither ${words.join(' nor ')}: ${effect}`,
        evidence: { value: setting.value, words },
        remedy: `Use ${words.join(' or ')}.`,
      }
    }
  },
)
