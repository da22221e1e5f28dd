/* Lint rules about lines that the parser rejects, ignores or overrides. */

import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { didYouMean } from '../../support/did-you-mean.ts'
import { quoted } from '../../support/shell-words.ts'
import { isEntryKey } from '../ensemble.ts'
import { integerProperty, JavaError } from '../java/values.ts'
import { isFlagKnown } from '../jvm-env.ts'
import { aliasOf, isKnownKey, KEYS, keySpec } from '../keys/table.ts'
import { displaySettingValue, type Member, type Setting, settingOf, settingsOf } from '../member.ts'
import { DEFAULT_PROMETHEUS_PORT, NO_PROMETHEUS_PORT } from '../prometheus.ts'
import type { Release } from '../release.ts'
import { consumedAs, readStatic } from '../verdict/static-keys.ts'
import { flagRemedy } from './flag-remedy.ts'
import { filesRule, type MemberIssue, memberRule, type Rule } from './rule.ts'

/** Returns a remedy for causes that are not obvious from the server's error message. */
function remedyFor(member: Member, serverError: string): string | undefined {
  const settings = [...member.settings.values(), ...(member.dynamic?.settings ?? [])]
  const servers = settings.filter(({ key }) => key.startsWith('server.'))
  // If trailing whitespace breaks an entry, the error quotes its last field.
  const lastField = (value: string): string => value.split(/[:;]/).at(-1)!
  const paddedEntry = servers.find((server) => server.padded && serverError.includes(lastField(server.value)))
  if (paddedEntry !== undefined) {
    const fix = paddedEntry.file === '-' ? 'Remove it.' : `Remove it with: zkops config fmt ${quoted(paddedEntry.file)}`
    return `${paddedEntry.key} on line ${paddedEntry.line} has trailing whitespace. ${fix}`
  }
  if (serverError === NO_PROMETHEUS_PORT) {
    return `Set metricsProvider.httpPort=${DEFAULT_PROMETHEUS_PORT}, which was the default up to 3.9.`
  }
  if (/multiAddress/i.test(serverError)) return flagRemedy(member, '-Dzookeeper.multiAddress.enabled=true')
  const isDnsFailure = /Name or service not known|name resolution/.test(serverError)
  if (!isDnsFailure) return undefined
  return 'The name does not resolve on this machine. Correct it, or run lint where it resolves.'
}

/** The setting whose value gives this error. A message such as `For input string: "60s"` does not name it. */
function rejectedSetting({ settings, ensemble }: Member, serverError: string, release: Release): Setting | undefined {
  const givesError = ({ key, value }: Setting): boolean => {
    try {
      readStatic(key, value, consumedAs(key, release) ?? 'text', release)
      return false
    } catch (error) {
      return error instanceof JavaError && error.message === serverError
    }
  }
  const input = /^For input string: "(.+)"/.exec(serverError)?.[1]
  const containsInput = ({ key, value }: Setting): boolean => input !== undefined && `${key}=${value}`.includes(input)
  return [...settings.values()].find(givesError) ?? ensemble.unreadable.find(containsInput)
}

/** Limits the spelling suggestions. A file with more unknown keys than this is not a configuration. */
const MAX_SUGGESTIONS = 100

/** Many guides recommend requireClientAuthScheme, which no release has read. */
const REQUIRE_SASL =
  'Clients can connect without a login. To require one, replace the key with sessionRequireClientSASLAuth=true (3.6 and later).'

const KEY_NAMES = KEYS.map(({ name }) => name)

const PROPERTY_PREFIX = 'zookeeper.'
const MISSPELLED_SERVER_KEY = /^servers?\.?\d+$/i

function* unknownKeys({ settings }: Member): Generator<MemberIssue> {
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

function ineffectiveKey(member: Member, setting: Setting): MemberIssue | undefined {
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

function* duplicateKeys(settings: readonly Setting[]): Generator<MemberIssue> {
  const lastByKey = new Map<string, Setting>()
  for (const setting of settings) {
    const previous = lastByKey.get(setting.key)
    lastByKey.set(setting.key, setting)
    if (previous === undefined || previous.value === setting.value) continue

    const values = [previous, setting].map(({ key, value }) => displaySettingValue(key, value))
    const message = `${setting.key} is set to ${values[0]} on line ${previous.line} and to ${values[1]} on line ${setting.line}; the last value applies`
    yield { setting, message, evidence: { lines: [previous.line, setting.line], values } }
  }
}

export const PARSING_RULES: readonly Rule[] = [
  filesRule({
    id: 'L-S01',
    code: 'config.rejected',
    level: 'ERROR',
    summary: 'A server of this release does not start with this file.',
    cause: 'The configuration parser rejects a value, a line or a combination of settings.',
    evidence: "The server's error message. --json shows the verdict of every release line.",
    remedy: 'Fix the reported error and run lint again: a server reports only the first error.',
    source: 'QuorumPeerConfig.parse',
    *check({ release, verdicts }) {
      for (const [member, { accepted, serverError }] of verdicts) {
        if (accepted) continue
        const isDirectoryWithoutConfig = serverError?.endsWith('(Is a directory)') && member.settings.size === 0
        if (isDirectoryWithoutConfig) {
          yield {
            member,
            message: `no configuration in ${member.file}: found no zoo.cfg, zookeeper.properties or zookeeper.conf`,
            remedy: 'Pass the configuration file, or a directory that contains it.',
            evidence: { serverError, zookeeper: release.name, noConfiguration: true },
          }
          continue
        }
        const message = `ZooKeeper ${release.name} rejects this file: ${serverError}`
        const setting = rejectedSetting(member, serverError ?? '', release)
        const remedy = remedyFor(member, serverError ?? '')
        yield { member, setting, message, remedy, evidence: { serverError, zookeeper: release.name } }
      }
    },
  }),
  memberRule({
    id: 'L-S02',
    code: 'config.unknown-key',
    level: 'MEDIUM',
    summary: 'No server reads this key.',
    cause:
      'The key is misspelled, has the wrong case (keys are case-sensitive), or belongs to other software. The server still starts, and the key becomes an unused system property.',
    evidence: 'The key, and the nearest one that exists.',
    remedy: 'Correct or remove the key.',
    source: 'QuorumPeerConfig.parseProperties',
    check: unknownKeys,
  }),
  memberRule({
    id: 'L-S03',
    code: 'config.ineffective-key',
    level: 'HIGH',
    summary: 'The key has no effect in a configuration file.',
    cause:
      'The documented name is not read by any server, or the key works only as a JVM flag. In the file, it becomes the unused system property zookeeper.<key>.',
    evidence: 'The key and its replacement.',
    remedy: 'Replace the key with the setting or JVM flag that the finding names.',
    source: 'QuorumPeerConfig.parseProperties; the classes that read the properties',
    *check(member) {
      for (const setting of member.settings.values()) {
        const issue = ineffectiveKey(member, setting)
        if (issue !== undefined) yield issue
      }
    },
  }),
  memberRule({
    id: 'L-S04',
    code: 'config.jute-maxbuffer-in-file',
    level: 'HIGH',
    summary: 'jute.maxbuffer in a configuration file has no effect.',
    cause: 'The server reads the property jute.maxbuffer, but a key in the file becomes zookeeper.jute.maxbuffer.',
    evidence: 'The ignored value.',
    remedy:
      'Pass -Djute.maxbuffer=BYTES to the JVM of every member and of every client that needs it, and remove the line.',
    source: 'BinaryInputArchive',
    *check(member) {
      const setting = member.settings.get('jute.maxbuffer')
      if (setting === undefined) return
      const limit = settingOf(member, 'jute.maxbuffer')?.value ?? DEFAULT_JUTE_MAXBUFFER
      const caveat = isFlagKnown(member.jvm, '-Djute.maxbuffer=') ? '' : ' unless a JVM flag sets it'
      const bytes = integerProperty(setting.value)
      yield {
        setting,
        message: `jute.maxbuffer=${setting.value} has no effect here; records stay limited to ${limit} bytes${caveat}`,
        remedy:
          bytes === undefined
            ? undefined
            : `Remove the setting, and use the same limit on all members and clients. ${flagRemedy(member, `-Djute.maxbuffer=${bytes}`)}`,
      }
    },
  }),
  memberRule({
    id: 'L-S05',
    code: 'config.duplicate-key',
    level: 'MEDIUM',
    summary: 'A key is set twice with different values.',
    cause: 'A line was added instead of edited. The last value applies, and the server logs no warning.',
    evidence: 'Both lines.',
    remedy: 'Remove the unwanted line.',
    source: 'java.util.Properties',
    *check(member) {
      yield* duplicateKeys(settingsOf(member.file, member.properties))
      yield* duplicateKeys(member.dynamic?.settings ?? [])
    },
  }),
  memberRule({
    id: 'L-S06',
    code: 'config.flag-overridden',
    level: 'MEDIUM',
    summary: 'A JVM flag conflicts with the configuration file.',
    cause: 'The parser sets the system property after the JVM has started, so the file overrides the flag.',
    evidence: 'Both values.',
    remedy: 'Remove either the flag or the line in the file.',
    source: 'QuorumPeerConfig.parseProperties, System.setProperty',
    *check(member) {
      for (const setting of member.settings.values()) {
        const flag = member.flags.get(`zookeeper.${setting.key}`)
        if (flag === undefined || flag.value === setting.value) continue
        const inFile = displaySettingValue(setting.key, setting.value)
        const inFlag = displaySettingValue(setting.key, flag.value)
        const message = `${setting.key}=${inFile} in the file overrides ${inFlag} in ${flag.file}`
        yield { setting, message, evidence: { file: inFile, flag: inFlag } }
      }
    },
  }),
]
