import { isReadBy, keySpec } from '../keys/table.ts'
import { isSince } from '../release.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'E10',
    code: 'config.key-not-in-release',
    level: 'MEDIUM',
    summary: 'This release does not support the key.',
    cause: 'The file or the documentation used is for another release. The key becomes an unused system property.',
    evidence: 'The releases that support the key.',
    remedy: 'Upgrade first, or remove the line.',
    source: 'the sources of all releases',
  },
  function* (member, { release }) {
    for (const setting of member.settings.values()) {
      const spec = keySpec(setting.key)
      if (spec === undefined || spec.place === 'member' || isReadBy(spec, release)) continue
      const { since, until } = spec
      const availability = isSince(release, since)
        ? `was removed after ${until}`
        : `was added in ${since.split(' ').join(' or ')}`
      const message = `${setting.key} ${availability}; ${release.name} ignores it`
      yield { setting, message, evidence: { since: since.split(' '), until } }
    }
  },
)
