/*
 * Finds the keys of zoo.cfg that no server reads. An unknown key is misspelled or belongs to other software. An
 * ineffective key is a real setting in a form that the file does not support, such as the name of its JVM flag.
 */

import { didYouMean } from '../../support/did-you-mean.ts'
import { isEntryKey } from '../ensemble.ts'
import { aliasOf, isKnownKey, KEYS, keySpec } from '../keys/table.ts'
import { displaySettingValue, type Member, type Setting } from '../member.ts'
import { flagRemedy } from './flag-remedy.ts'
import type { MemberIssue } from './rule.ts'

/** Limits the spelling suggestions. A file with more unknown keys than this is not a configuration. */
const MAX_SUGGESTIONS = 100

/** Many guides recommend requireClientAuthScheme, which no release has read. */
const REQUIRE_SASL =
  'Clients can connect without a login. To require one, replace the key with sessionRequireClientSASLAuth=true (3.6 and later).'

const KEY_NAMES = KEYS.map(({ name }) => name)

const PROPERTY_PREFIX = 'zookeeper.'
const MISSPELLED_SERVER_KEY = /^servers?\.?\d+$/i

export function* unknownKeys({ settings }: Member): Generator<MemberIssue> {
  let remainingSuggestions = MAX_SUGGESTIONS
  for (const setting of settings.values()) {
    const { key } = setting
    if (!mayBeMisspelled(key)) continue
    if (MISSPELLED_SERVER_KEY.test(key)) {
      yield misspelledServer(setting)
      continue
    }
    const suggestion = remainingSuggestions > 0 ? didYouMean(key, KEY_NAMES) : undefined
    remainingSuggestions--
    if (suggestion !== undefined || !isKnownKey(key)) yield unreadKey(setting, suggestion)
  }
}

function mayBeMisspelled(key: string): boolean {
  if (keySpec(key) !== undefined || isEntryKey(key)) return false
  // config.ineffective-key reports these keys.
  if (aliasOf(key) !== undefined || key.startsWith(PROPERTY_PREFIX)) return false
  // Providers define their own keys, but TLS keys are still checked for typos.
  return !isKnownKey(key) || key.startsWith('ssl.')
}

function misspelledServer(setting: Setting): MemberIssue {
  const intendedKey = `server.${setting.key.replace(/\D/g, '')}`
  return {
    setting,
    message: `${setting.key} is not read as a member: expected ${intendedKey}`,
    level: 'HIGH',
    remedy: `Rename the key to ${intendedKey}.`,
    evidence: { didYouMean: intendedKey },
  }
}

function unreadKey(setting: Setting, suggestion: string | undefined): MemberIssue {
  const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`
  const rename = suggestion === undefined ? undefined : `Rename the key to ${suggestion}, or remove the line.`
  return {
    setting,
    message: `no server reads ${setting.key}${hint}`,
    remedy: setting.key === 'requireClientAuthScheme' ? REQUIRE_SASL : rename,
    evidence: { didYouMean: suggestion ?? null },
  }
}

export function ineffectiveKey(member: Member, setting: Setting): MemberIssue | undefined {
  const { key } = setting
  const value = displaySettingValue(key, setting.value)
  const hasPrefix = key.startsWith(PROPERTY_PREFIX)
  const intendedSpec = hasPrefix ? keySpec(key.slice(PROPERTY_PREFIX.length)) : aliasOf(key)
  if (intendedSpec !== undefined) {
    const { name, place } = intendedSpec
    const replacement = place === 'flag' ? `-D${name}=${value} as a JVM flag` : `${name}=${value}`
    const message = `${key} has no effect here: no server reads it`
    return {
      setting,
      message,
      remedy: `Use ${replacement} instead.`,
      evidence: { write: replacement, didYouMean: name },
    }
  }
  if (hasPrefix) {
    const message = `${key} has no effect here: the server adds the "zookeeper." prefix again`
    return { setting, message, remedy: `Use ${key.slice(PROPERTY_PREFIX.length)} instead, if that key exists.` }
  }

  // jute.maxbuffer has a rule of its own.
  if (keySpec(key)?.place !== 'flag' || key === 'jute.maxbuffer') return undefined
  const flag = `-D${key}=${value}`
  const message = `${key} has no effect here: it works only as a JVM flag`
  return { setting, message, remedy: flagRemedy(member, flag), evidence: { write: flag } }
}
