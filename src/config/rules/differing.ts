/* Shared by the rules that require a key to have the same value on all members. */

import { groupBy } from '../../support/group.ts'
import { normalizeSettingValue } from '../keys/meaning.ts'
import { displaySettingValue, effectiveOf, type Member, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import { type Issue, majority, minorities } from './rule.ts'

const NOT_SET = 'not set'

/** Reports the members whose effective value for a key differs from the most common one. */
export function* findMismatches(members: readonly Member[], key: string, release: Release): Generator<Issue> {
  const groups = groupBy(members, (member) => {
    const value = effectiveOf(member, key, release)
    return value === null ? NOT_SET : normalizeSettingValue(key, value)
  })
  if (groups.size < 2) return
  const majorityValue = displaySettingValue(key, majority(groups))
  for (const [normalizedValue, member] of minorities(groups)) {
    const value = displaySettingValue(key, normalizedValue)
    const message =
      value === majorityValue
        ? `${key} differs from most members`
        : `${key} is ${value} here and ${majorityValue} on most members`
    yield { member, setting: settingOf(member, key), key, message, evidence: { value, others: majorityValue } }
  }
}
