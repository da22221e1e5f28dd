import { keySpec } from '../keys/table.ts'
import { displaySettingValue } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'E5',
    code: 'config.comment-in-value',
    level: 'MEDIUM',
    summary: 'A trailing comment is read as part of a value.',
    cause: 'Comments must be on their own line. Any text after a value is part of the value.',
    evidence: 'The value as the server reads it.',
    remedy: 'Put the comment on a line of its own.',
    source: 'java.util.Properties',
  },
  function* (member) {
    for (const setting of member.settings.values()) {
      const { key, value } = setting
      if (keySpec(key) === undefined || !/\s(#|\/\/)(\s|$)/.test(value)) continue
      yield { setting, message: `${key} is read as ${JSON.stringify(displaySettingValue(key, value))}` }
    }
  },
)
