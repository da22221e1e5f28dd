import { type Member, settingOf } from '../../config/member.ts'
import { purgeIntervalOf } from '../../config/purge-interval.ts'
import { HOUR_MS } from '../../support/duration.ts'

/** Returns null if autopurge is off. A server keeps at least three snapshots. */
export function autopurgeOf(member: Member): { readonly hours: number; readonly keep: number } | null {
  const interval = settingOf(member, 'autopurge.purgeInterval')?.value ?? '0'
  const hours = (purgeIntervalOf(interval)?.writtenMs ?? 0) / HOUR_MS
  if (!(hours > 0)) return null
  return { hours, keep: Math.max(3, Number(settingOf(member, 'autopurge.snapRetainCount')?.value ?? 3)) }
}
