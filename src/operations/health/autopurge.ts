import { type Member, settingOf } from '../../config/member.ts'
import { MIN_RETAINED_SNAPSHOTS } from '../../config/profiles/space.ts'
import { purgeIntervalOf } from '../../config/purge-interval.ts'
import { HOUR_MS } from '../../support/duration.ts'

/** Returns null if autopurge is off. */
export function autopurgeOf(member: Member): { readonly hours: number; readonly keep: number } | null {
  const interval = settingOf(member, 'autopurge.purgeInterval')?.value ?? '0'
  const hours = (purgeIntervalOf(interval)?.writtenMs ?? 0) / HOUR_MS
  if (!(hours > 0)) return null
  const retained = Number(settingOf(member, 'autopurge.snapRetainCount')?.value ?? MIN_RETAINED_SNAPSHOTS)
  return { hours, keep: Math.max(MIN_RETAINED_SNAPSHOTS, retained) }
}
