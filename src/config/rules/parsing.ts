/* Lint rules about lines that the parser rejects, ignores or overrides. */

import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { isPublicSetting } from '../disclosure.ts'
import { integerProperty } from '../java/values.ts'
import { isFlagKnown } from '../jvm-env.ts'
import { displaySettingValue, type Setting, settingOf, settingsOf } from '../member.ts'
import { flagRemedy } from './flag-remedy.ts'
import { rejectionIssue } from './rejection.ts'
import { filesRule, type MemberIssue, memberRule, type Rule } from './rule.ts'
import { ineffectiveKey, unknownKeys } from './unread-keys.ts'

function* duplicateKeys(settings: readonly Setting[]): Generator<MemberIssue> {
  const lastByKey = new Map<string, Setting>()
  for (const setting of settings) {
    const previous = lastByKey.get(setting.key)
    lastByKey.set(setting.key, setting)
    if (previous === undefined || previous.value === setting.value) continue

    const { key } = setting
    const lines = [previous.line, setting.line]
    if (!isPublicSetting(key)) {
      const message = `${key} has different values on lines ${lines.join(' and ')}; the last value applies`
      yield { setting, message, evidence: { lines } }
      continue
    }
    const values = [previous.value, setting.value]
    const message = `${key} is set to ${values[0]} on line ${lines[0]} and to ${values[1]} on line ${lines[1]}; the last value applies`
    yield { setting, message, evidence: { lines, values } }
  }
}

export const PARSING_RULES: readonly Rule[] = [
  filesRule({
    code: 'config.rejected',
    level: 'ERROR',
    summary: 'A server of this release does not start with this file.',
    cause: 'The configuration parser rejects a value, a line or a combination of settings.',
    evidence: "The server's error message. --json shows the verdict of every release line.",
    remedy: 'Fix the reported error and run lint again: a server reports only the first error.',
    source: 'QuorumPeerConfig.parse',
    *check({ release, verdicts }) {
      for (const [member, { accepted, serverError }] of verdicts) {
        if (!accepted) yield rejectionIssue(member, serverError, release)
      }
    },
  }),
  memberRule({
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
    code: 'config.ineffective-key',
    level: 'HIGH',
    summary: 'The key has no effect in a configuration file.',
    cause:
      'The documented name is not read by any server, or the key works only as a JVM flag. In the file, it becomes the unused system property zookeeper.<key>.',
    evidence: 'The key and its replacement.',
    remedy: 'Replace the key with the setting or JVM flag that the finding names.',
    source: 'QuorumPeerConfig.parseProperties; the classes that read the properties',
    check: (member) => [...member.settings.values()].flatMap((setting) => ineffectiveKey(member, setting) ?? []),
  }),
  memberRule({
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
