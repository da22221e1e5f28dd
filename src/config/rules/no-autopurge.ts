import { effectiveOf, numberOf } from '../member.ts'
import { HOUR_MS, purgeIntervalOf } from '../purge-interval.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-D02',
    code: 'config.no-autopurge',
    level: 'HIGH',
    summary: 'Old snapshots and logs are never deleted.',
    cause:
      'autopurge.purgeInterval is not set, or not above 0. In 3.10, intervals above 596 hours overflow. The disk fills up.',
    evidence: 'The value.',
    remedy: 'Set autopurge.purgeInterval=1, or purge from a timer and ignore this finding.',
    source: 'DatadirCleanupManager',
  },
  function* (member, { release }) {
    const key = 'autopurge.purgeInterval'
    const value = effectiveOf(member, key, release)!
    const interval = release.minor >= 10 ? purgeIntervalOf(value) : undefined
    const hours = interval === undefined ? numberOf(member, key, release) : interval.effectiveMs / HOUR_MS
    if (hours === null || hours > 0) return
    const overflows = interval !== undefined && interval.writtenMs > 0
    const problem = overflows ? `${key}=${value} overflows in ${release.name}` : `${key} is ${hours}`
    yield {
      setting: member.settings.get(key),
      key,
      message: `${problem}: snapshots and logs are never deleted`,
      evidence: { hours },
    }
  },
)
