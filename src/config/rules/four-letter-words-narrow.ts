import { settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { adminAddress, isAdminOptIn } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X05',
    code: 'config.four-letter-words-narrow',
    level: 'LOW',
    summary: 'The server does not report its metrics.',
    cause: 'The whitelist lacks mntr and the AdminServer is disabled, as it is by default since 3.10.',
    evidence: 'The missing command.',
    remedy: 'Add mntr to 4lw.commands.whitelist.',
    source: 'FourLetterCommands',
  },
  function* (member, { release }) {
    const setting = settingOf(member, '4lw.commands.whitelist')
    if (!isSince(release, '3.4.10 3.5.3') || (setting === undefined && release.minor === 4)) return
    const words = setting?.value.split(',').map((word) => word.trim()) ?? []
    if (words.includes('*') || words.includes('mntr') || adminAddress(member, release) !== null) return
    const isOffByDefault = isAdminOptIn(release) && settingOf(member, 'admin.enableServer') === undefined
    yield {
      setting,
      key: '4lw.commands.whitelist',
      message: `the whitelist does not include mntr${isOffByDefault ? `, and the AdminServer of ${release.name} is off by default` : ''}`,
      remedy: isOffByDefault ? 'Add mntr to 4lw.commands.whitelist, or set admin.enableServer=true.' : undefined,
      evidence: { missing: ['mntr'] },
    }
  },
)
