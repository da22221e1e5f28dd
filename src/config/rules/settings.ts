/* Lint rules about mistakes that can affect any known key. */

import { integerProperty } from '../java/values.ts'
import { isReadBy, keySpec } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import { displaySettingValue, type Setting } from '../member.ts'
import { isSince } from '../release.ts'
import { ensembleRule, findMismatches, memberRule, type Rule } from './rule.ts'

/** tickTime, reconfigEnabled and jute.maxbuffer have separate rules. */
const SHARED_KEYS = [
  ...['initLimit', 'syncLimit', 'minSessionTimeout', 'maxSessionTimeout', 'maxClientCnxns', 'globalOutstandingLimit'],
  ...['standaloneEnabled', 'sslQuorum', 'portUnification', 'quorum.auth.enableSasl', 'quorum.auth.learnerRequireSasl'],
  ...['quorum.auth.serverRequireSasl', 'ssl.quorum.protocol', 'ssl.quorum.hostnameVerification', 'ssl.clientAuth'],
  ...['skipACL', 'digest.enabled', 'forceSync', 'snapCount', 'preAllocSize', 'multiAddress.enabled', 'fips-mode'],
  ...['extendedTypesEnabled', 'enforce.auth.enabled', 'enforce.auth.schemes', 'enforceQuota', 'electionAlg'],
  ...['DigestAuthenticationProvider.superDigest', 'DigestAuthenticationProvider.digestAlg', 'ensembleAuthName'],
  ...['serverCnxnFactory', 'localSessionsEnabled', 'jute.maxbuffer.extrasize', '4lw.commands.whitelist'],
]

/** Keys whose range is checked by a separate rule. */
const CHECKED_BY_OTHER_RULES = new Set([
  ...['tickTime', 'snapCount', 'preAllocSize', 'jute.maxbuffer', 'fsync.warningthresholdms'],
  ...['autopurge.purgeInterval', 'autopurge.snapRetainCount'],
])

/** Returns the spec that applies to a setting, which depends on whether it is a JVM flag or a file entry. */
function specOf(setting: Setting, flags: ReadonlyMap<string, Setting>): KeySpec | undefined {
  if (flags.get(setting.key) !== setting) {
    const spec = keySpec(setting.key)
    return spec?.place === 'flag' || spec?.place === 'member' ? undefined : spec
  }
  const spec = keySpec(setting.key.replace(/^zookeeper\./, ''))
  const property = spec?.place === 'passed' ? `zookeeper.${spec.name}` : spec?.name
  return property === setting.key ? spec : undefined
}

function problemWith(spec: KeySpec, value: string) {
  const { name, type, place, min, max } = spec
  if (type === 'boolean') {
    if (/^(true|false)$/i.test(value)) return undefined
    return { message: `${name}=${value} is neither true nor false`, evidence: { value }, level: 'HIGH' } as const
  }
  if (name.startsWith('jute.maxbuffer')) {
    if (integerProperty(value) !== undefined) return undefined
    const message = `${name}=${value} is not a 32-bit number of bytes, so the server uses the default`
    return { message, evidence: { value }, level: 'HIGH' } as const
  }
  if (!['int', 'long', 'port', 'decimal'].includes(type)) return undefined
  if (!/^[+-]?\d+(\.\d+)?$/.test(value)) {
    // The parser already rejects the file if one of its own keys is not a number.
    if (place === 'own') return undefined
    return { message: `${name}=${value} is not a number`, evidence: { value }, level: 'HIGH' } as const
  }
  const number = Number(value)
  if (CHECKED_BY_OTHER_RULES.has(name) || (number >= (min ?? number) && number <= (max ?? number))) return undefined
  const expectedRange = min === null ? `at most ${max}` : max === null ? `at least ${min}` : `${min} to ${max}`
  return { message: `${name}=${value} is out of range: expected ${expectedRange}`, evidence: { value, min, max } }
}

export const SETTING_RULES: readonly Rule[] = [
  memberRule({
    id: 'E10',
    code: 'config.key-not-in-release',
    level: 'MEDIUM',
    summary: 'This release does not support the key.',
    cause: 'The file or the documentation used is for another release. The key becomes an unused system property.',
    evidence: 'The releases that support the key.',
    remedy: 'Upgrade first, or remove the line.',
    source: 'the sources of all releases',
    *check(member, { release }) {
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
  }),
  ensembleRule({
    id: 'E6',
    code: 'config.members-differ',
    level: 'MEDIUM',
    summary: 'A setting that should be the same on all members differs.',
    cause:
      'Only some of the files were changed. Behavior then depends on which member leads or which member a client connects to.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member; change one member at a time.',
    source: "Administrator's Guide: Configuration Parameters; zkops help reconfig",
    *check({ members, release }) {
      for (const key of SHARED_KEYS) yield* findMismatches(members, key, release)
    },
  }),
  memberRule({
    id: 'E5',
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
    id: 'E4',
    code: 'config.wrong-value',
    level: 'MEDIUM',
    summary: 'A value has the wrong type or is outside the reasonable range.',
    cause:
      'A number has a unit or other suffix or is negative, or a boolean is "yes" instead of "true". Servers validate few values at startup: they use the default, assume false, or fail later.',
    evidence: 'The value and the expected range.',
    remedy: 'Use a value that "zkops config explain KEY" describes.',
    source: 'QuorumPeerConfig; the classes that read the properties',
    *check(member) {
      for (const setting of [...member.settings.values(), ...member.flags.values()]) {
        const spec = specOf(setting, member.flags)
        const problem = spec === undefined ? undefined : problemWith(spec, setting.value)
        if (problem !== undefined) yield { setting, ...problem }
      }
    },
  }),
]
