import { aliasOf, keySpec } from '../keys/table.ts'
import { displaySettingValue } from '../member.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S03',
    code: 'config.ineffective-key',
    level: 'HIGH',
    summary: 'The key has no effect in a configuration file.',
    cause:
      'The documented name is not read by any server, or the key works only as a JVM flag. In the file, it becomes the unused system property zookeeper.<key>.',
    evidence: 'The key and its replacement.',
    remedy: 'Replace the key with the setting or JVM flag that the finding names.',
    source: 'QuorumPeerConfig.parseProperties; the classes that read the properties',
  },
  function* (member) {
    for (const setting of member.settings.values()) {
      const { key } = setting
      const value = displaySettingValue(key, setting.value)
      const intended = key.startsWith('zookeeper.') ? keySpec(key.slice(10)) : aliasOf(key)
      if (intended !== undefined) {
        const write =
          intended.place === 'flag' ? `-D${intended.name}=${value} as a JVM flag` : `${intended.name}=${value}`
        yield {
          setting,
          message: `${key} has no effect here: no server reads it`,
          remedy: `Use ${write} instead.`,
          evidence: { write, didYouMean: intended.name },
        }
      } else if (key.startsWith('zookeeper.')) {
        yield {
          setting,
          message: `${key} has no effect here: the server adds the "zookeeper." prefix again`,
          remedy: `Use ${key.slice(10)} instead, if that key exists.`,
        }
      } else if (keySpec(key)?.place === 'flag' && key !== 'jute.maxbuffer') {
        const flag = `-D${key}=${value}`
        yield {
          setting,
          message: `${key} has no effect here: it works only as a JVM flag`,
          remedy: flagRemedy(member, flag),
          evidence: { write: flag },
        }
      }
    }
  },
)
