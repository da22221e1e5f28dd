/*
 * A new member copies the settings of an existing one, the base. That is refused if the members' files disagree with
 * each other, or if the base's file differs from what the running servers report.
 */

import { type Refusal, refusal } from '../../support/change.ts'
import { normalizeSettingValue } from '../keys/meaning.ts'
import { effectiveOf, type Member } from '../member.ts'
import type { Release } from '../release.ts'
import { RULES } from '../rules/index.ts'
import { findMismatches } from '../rules/mismatches.ts'
import { NO_FACTS } from '../rules/rule.ts'
import { CRITICAL_KEYS, SHARED_KEYS } from '../rules/shared-keys.ts'

/** A setting that a running member reports. */
export interface LiveSetting {
  readonly member: string
  readonly key: string
  readonly value: string
}

/** If the members disagree on a shared setting, there is no value to copy. */
export function membersDisagreeRefusal(members: readonly Member[], release: Release): Refusal | undefined {
  const context = { release, exactRelease: false, members, verdicts: new Map(), facts: NO_FACTS }
  const issues = [...CRITICAL_KEYS, ...SHARED_KEYS].flatMap((key) => findMismatches(members, key, release))
  issues.push(...RULES.find(({ code }) => code === 'config.server-lists-differ')!.check(context))
  if (issues.length === 0) return undefined
  const differences = issues.map(({ member, message }) => `${member.file}: ${message}`)
  const reason = `the members' files disagree on shared settings, so the settings for the new member are ambiguous: ${differences[0]}`
  return refusal('members-differ', reason, { differences })
}

export function liveDiffersRefusal(
  base: Member,
  liveSettings: readonly LiveSetting[],
  release: Release,
): Refusal | undefined {
  const differences = liveSettings.flatMap(({ member, key, value }) => {
    const fileValue = effectiveOf(base, key, release)
    const isSame = fileValue === null || normalizeSettingValue(key, fileValue) === normalizeSettingValue(key, value)
    return isSame ? [] : [{ member, key, running: value, file: fileValue }]
  })
  const [first] = differences
  if (first === undefined) return undefined
  const reason = `${base.file} differs from the running configuration: ${first.key} is ${first.running} on ${first.member} and ${first.file} in the file`
  return refusal('static-differs', reason, { differences })
}
