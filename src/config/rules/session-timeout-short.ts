import { numberOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-T07',
    code: 'config.session-timeout-short',
    level: 'LOW',
    summary: 'Sessions can expire after one missed ping.',
    cause:
      'minSessionTimeout or maxSessionTimeout is below two ticks; expiry is rounded to ticks. Both are in milliseconds.',
    evidence: 'Both values.',
    remedy: 'Set minSessionTimeout to two ticks or more.',
    source: 'SessionTrackerImpl',
  },
  function* (member, { release }) {
    const [tick, min] = [numberOf(member, 'tickTime', release), numberOf(member, 'minSessionTimeout', release)]
    const max = numberOf(member, 'maxSessionTimeout', release)
    if (tick !== null && max !== null && max >= 0 && max < Math.min(2 * tick, 1000))
      yield {
        setting: member.settings.get('maxSessionTimeout'),
        level: 'HIGH',
        message: `maxSessionTimeout=${max} limits every session to ${max} ms, so clients reconnect constantly`,
        evidence: { maxMs: max, tickMs: tick },
        remedy: `Specify minSessionTimeout and maxSessionTimeout in milliseconds: ${max} seconds are ${max * 1000}.`,
      }
    else if (tick !== null && min !== null && min >= 0 && min < 2 * tick)
      yield {
        setting: member.settings.get('minSessionTimeout'),
        message: `minSessionTimeout=${min} is below two ticks (${2 * tick})`,
        evidence: { minMs: min, tickMs: tick },
      }
  },
)
