import { integerProperty } from '../java/values.ts'
import { isFlagKnown } from '../jvm-env.ts'
import { settingOf } from '../member.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S04',
    code: 'config.jute-maxbuffer-in-file',
    level: 'HIGH',
    summary: 'jute.maxbuffer in a configuration file has no effect.',
    cause: 'The server reads the property jute.maxbuffer, but a key in the file becomes zookeeper.jute.maxbuffer.',
    evidence: 'The ignored value.',
    remedy:
      'Pass -Djute.maxbuffer=BYTES to the JVM of every member and of every client that needs it, and remove the line.',
    source: 'BinaryInputArchive',
  },
  function* (member) {
    const setting = member.settings.get('jute.maxbuffer')
    if (setting === undefined) return
    const limit = settingOf(member, 'jute.maxbuffer')?.value ?? 1_048_575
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
)
