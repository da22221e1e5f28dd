import { displaySettingValue } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S06',
    code: 'config.flag-overridden',
    level: 'MEDIUM',
    summary: 'A JVM flag conflicts with the configuration file.',
    cause: 'The parser sets the system property after the JVM has started, so the file overrides the flag.',
    evidence: 'Both values.',
    remedy: 'Remove either the flag or the line in the file.',
    source: 'QuorumPeerConfig.parseProperties, System.setProperty',
  },
  function* (member) {
    for (const setting of member.settings.values()) {
      const flag = member.flags.get(`zookeeper.${setting.key}`)
      if (flag === undefined || flag.value === setting.value) continue
      const [inFile, inFlag] = [
        displaySettingValue(setting.key, setting.value),
        displaySettingValue(setting.key, flag.value),
      ]
      const message = `${setting.key}=${inFile} in the file overrides ${inFlag} in ${flag.file}`
      yield { setting, message, evidence: { file: inFile, flag: inFlag } }
    }
  },
)
