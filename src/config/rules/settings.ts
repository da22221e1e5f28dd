/* Lint rules about mistakes that can affect any known key. */

import { integerProperty } from '../java/values.ts'
import { listItems } from '../keys/meaning.ts'
import { isReadBy, keySpec } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import { configuredKeys, displaySettingValue, settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { allMismatches } from './mismatches.ts'
import { ensembleRule, type MemberIssue, memberRule, type Rule } from './rule.ts'

/** Keys whose range is checked by a separate rule. */
const CHECKED_BY_OTHER_RULES = new Set([
  'tickTime',
  'snapCount',
  'preAllocSize',
  'jute.maxbuffer',
  'fsync.warningthresholdms',
  'autopurge.purgeInterval',
  'autopurge.snapRetainCount',
])

/** The entries that FourLetterCommands knows. It ignores all others. */
const WHITELIST_ENTRY = /^(\*|conf|cons|crst|dirs|dump|envi|gtmk|hash|isro|mntr|ruok|srst|srvr|stat|stmk|wch[cps])$/

/** Checks a value against the type and range of its key. Returns undefined if the value is acceptable. */
function findValueProblem(definition: KeySpec, value: string): MemberIssue | undefined {
  const { name, type } = definition
  if (name === '4lw.commands.whitelist') return whitelistProblem(name, value)
  if (/ssl\.(quorum\.)?(protocol|enabledProtocols)$/.test(name)) return protocolProblem(name, value)
  if (type === 'boolean') {
    if (/^(true|false)$/i.test(value)) return undefined
    return { message: `${name}=${value} is neither true nor false`, evidence: { value }, level: 'HIGH' }
  }
  if (name.startsWith('jute.maxbuffer')) {
    if (integerProperty(value) !== undefined) return undefined
    const message = `${name}=${value} is not a 32-bit number of bytes, so the server uses the default`
    return { message, evidence: { value }, level: 'HIGH' }
  }
  return ['int', 'long', 'port', 'decimal'].includes(type) ? numberProblem(definition, value) : undefined
}

function whitelistProblem(name: string, value: string): MemberIssue | undefined {
  const unknownEntries = listItems(value).filter((entry) => !WHITELIST_ENTRY.test(entry))
  if (unknownEntries.length === 0) return undefined
  const message = `${name} has entries that are not commands and allow nothing: '${unknownEntries.join("', '")}'`
  const remedy = 'List lower-case commands with commas and without quotes, such as srvr,mntr,ruok,conf.'
  return { message, remedy, evidence: { value, entries: unknownEntries } }
}

function protocolProblem(name: string, value: string): MemberIssue | undefined {
  const obsoleteProtocols = listItems(value).filter((protocol) => /^(SSLv[23]|TLSv1(\.[01])?)$/.test(protocol))
  if (obsoleteProtocols.length === 0) return undefined
  const message = `${name} allows obsolete protocols, which current Java releases disable: ${obsoleteProtocols.join(', ')}`
  return { message, remedy: 'Use only TLSv1.2 or TLSv1.3.', evidence: { value } }
}

function numberProblem({ name, place, min, max }: KeySpec, value: string): MemberIssue | undefined {
  if (!/^[+-]?\d+(\.\d+)?$/.test(value)) {
    // The server's parser reads `own` keys itself and rejects the file, so the value is not reported a second time.
    if (place === 'own') return undefined
    return { message: `${name}=${value} is not a number`, evidence: { value }, level: 'HIGH' }
  }
  const number = Number(value)
  const isInRange = number >= (min ?? -Infinity) && number <= (max ?? Infinity)
  if (CHECKED_BY_OTHER_RULES.has(name) || isInRange) return undefined
  return { message: `${name}=${value} is out of range: expected ${rangeText(min, max)}`, evidence: { value, min, max } }
}

function rangeText(min: number | null, max: number | null): string {
  if (min === null) return `at most ${max}`
  return max === null ? `at least ${min}` : `${min} to ${max}`
}

export const SETTING_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.key-not-in-release',
    level: 'MEDIUM',
    summary: 'This release does not support the key.',
    cause: 'The file or the documentation used is for another release. The key becomes an unused system property.',
    evidence: 'The releases that support the key.',
    remedy: 'Upgrade first, or remove the line.',
    source: 'the sources of all releases',
    *check(member, { release }) {
      for (const setting of member.settings.values()) {
        const definition = keySpec(setting.key)
        // The place `member` marks the server, group and weight entries, which this rule does not cover.
        if (definition === undefined || definition.place === 'member' || isReadBy(definition, release)) continue
        // The release behaves as the line says, and the line keeps that behavior after an upgrade.
        if (setting.value === definition.implied) continue
        // `since` lists the first release of each release line that reads the key, separated by spaces.
        const { since, until } = definition
        const availability = isSince(release, since)
          ? `was removed after ${until}`
          : `was added in ${since.split(' ').join(' or ')}`
        const message = `${setting.key} ${availability}; ${release.name} ignores it`
        yield { setting, message, evidence: { since: since.split(' '), until } }
      }
    },
  }),
  ensembleRule({
    code: 'config.members-differ',
    level: 'MEDIUM',
    summary: 'A setting that should be the same on all members differs.',
    cause:
      'Only some of the files were changed. Behavior then depends on which member leads or which member a client connects to.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member; change one member at a time.',
    source: "Administrator's Guide: Configuration Parameters; zkops help reconfig",
    check: allMismatches,
  }),
  memberRule({
    code: 'config.comment-in-value',
    level: 'MEDIUM',
    summary: 'A trailing comment is read as part of a value.',
    cause: 'Comments must be on their own line. Any text after a value is part of the value.',
    evidence: 'The value as the server reads it.',
    remedy: 'Put the comment on a line of its own.',
    source: 'java.util.Properties',
    *check(member) {
      for (const setting of member.settings.values()) {
        const { key, value } = setting
        if (keySpec(key) === undefined || !/\s(#|\/\/)(\s|$)/.test(value)) continue
        yield { setting, message: `${key} is read as ${JSON.stringify(displaySettingValue(key, value))}` }
      }
    },
  }),
  memberRule({
    code: 'config.wrong-value',
    level: 'MEDIUM',
    summary: 'A value has the wrong type or is outside the reasonable range.',
    cause:
      'A number has a unit or other suffix or is negative, or a boolean is "yes" instead of "true". Servers validate few values at startup: they use the default, assume false, or fail later.',
    evidence: 'The value and the expected range.',
    remedy: 'Use a value that "zkops config explain KEY" describes.',
    source: 'QuorumPeerConfig; the classes that read the properties',
    *check(member) {
      for (const key of configuredKeys(member)) {
        const definition = keySpec(key)
        const setting = settingOf(member, key)
        if (definition === undefined || setting === undefined || definition.place === 'member') continue
        const problem = findValueProblem(definition, setting.value)
        if (problem !== undefined) yield { setting, ...problem }
      }
    },
  }),
]
