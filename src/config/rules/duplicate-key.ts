import { displaySettingValue, type Setting, settingsOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S05',
    code: 'config.duplicate-key',
    level: 'MEDIUM',
    summary: 'A key is set twice with different values.',
    cause: 'A line was added instead of edited. The last value applies, and the server logs no warning.',
    evidence: 'Both lines.',
    remedy: 'Remove the unwanted line.',
    source: 'java.util.Properties',
  },
  function* (member) {
    const lists = [settingsOf(member.file, member.properties), member.dynamic?.settings ?? []]
    for (const settings of lists) {
      const seen = new Map<string, Setting>()
      for (const setting of settings) {
        const first = seen.get(setting.key)
        if (first !== undefined && first.value !== setting.value) {
          const values = [first, setting].map(({ key, value }) => displaySettingValue(key, value))
          const message = `${setting.key} is set to ${values[0]} on line ${first.line} and to ${values[1]} on line ${setting.line}; the last value applies`
          yield {
            setting,
            message,
            evidence: { lines: [first.line, setting.line], values },
          }
        }
        seen.set(setting.key, setting)
      }
    }
  },
)
