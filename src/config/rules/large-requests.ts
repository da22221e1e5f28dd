import { defaultOf, keySpec } from '../keys/table.ts'
import { numberOf, settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M06',
    code: 'config.large-requests',
    level: 'LOW',
    summary: 'Requests of the maximum size do not fit in the heap.',
    cause:
      'A limit was raised, and globalOutstandingLimit or a cache size times jute.maxbuffer exceeds a quarter of the heap.',
    evidence: 'The limit, jute.maxbuffer and the heap size.',
    remedy: 'Set largeRequestThreshold and reduce the cache sizes, or increase the heap.',
    source: 'ZooKeeperServer, ResponseCache',
  },
  function* (member, { release }) {
    const heap = member.jvm?.heapBytes
    const buffer = numberOf(member, 'jute.maxbuffer', release)
    if (heap == null || buffer === null || (numberOf(member, 'largeRequestThreshold', release) ?? -1) > 0) return
    const isRaised = (key: string): boolean =>
      (numberOf(member, key, release) ?? 0) > Number(defaultOf(keySpec(key)!, release))
    for (const key of ['globalOutstandingLimit', 'maxResponseCacheSize', 'maxGetChildrenResponseCacheSize']) {
      if (!isRaised(key) && !isRaised('jute.maxbuffer')) continue
      const count = numberOf(member, key, release)
      if (count === null || count * buffer <= heap / 4 || (key !== 'globalOutstandingLimit' && release.minor < 6))
        continue
      yield {
        setting: settingOf(member, key),
        key,
        message: `${key} (${count}) times jute.maxbuffer (${buffer}) is more than a quarter of the heap`,
        evidence: { count, juteMaxbuffer: buffer, heapBytes: heap },
      }
      return
    }
  },
)
