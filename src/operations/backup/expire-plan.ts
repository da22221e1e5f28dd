/* Describes an expiry for the user: its steps, what it loses, and what stays restorable. */

import type { Catalog } from '../../backup/catalog.ts'
import { isLogEntry, type Succession, type TimelineState } from '../../backup/format.ts'
import { liveTimelines, timelinesText } from '../../backup/live-timelines.ts'
import { spanText } from '../../backup/restorable.ts'
import { countTransactions, spanOf, union } from '../../backup/spans.ts'
import { isS3Url } from '../../backup/store/s3-location.ts'
import { ascending, hex64, maxOf } from '../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, type PlanStep } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { isoTime } from '../../support/time.ts'
import type { Expiry } from './expire-selection.ts'

const VERSIONS_NOTE = 'a versioned bucket frees the space only when a lifecycle rule deletes the noncurrent versions'

type Step = Pick<PlanStep, 'action' | 'target' | 'detail' | 'reversible'>

const step = (action: string, target: string, detail: string): Step => ({ action, target, detail, reversible: false })

export function planSteps(catalog: Catalog, expiry: Expiry): Step[] {
  return [
    ...expiry.retiring.toReversed().map(({ timeline }) => retirementStep(catalog, timeline)),
    ...expiry.retiredWrites.map(({ timeline, afterZxid, toZxid }) => {
      const writes = spanText({ fromZxid: afterZxid + 1n, toZxid })
      return step(
        'retire',
        `timeline ${timeline}`,
        `only ${writes}, which may be lost, and now expire like other writes`,
      )
    }),
    ...expiry.states.flatMap((state) => deletionSteps(state, expiry)),
    ...cleanupSteps(expiry),
  ]
}

function retirementStep(catalog: Catalog, timeline: number): Step {
  const effect = liveTimelines(catalog).includes(timeline)
    ? 'no longer counts as "latest"'
    : 'is no longer reported as rolled back'
  const detail = `${timelinesText(catalog, [timeline])} ${effect}, and expires once it has been inactive for the window`
  return step('retire', `timeline ${timeline}`, detail)
}

function deletionSteps({ timeline, closed, floorZxid }: TimelineState, { expired }: Expiry): Step[] {
  const entries = expired.filter((entry) => entry.timeline === timeline)
  if (entries.length === 0) return []
  const logCount = entries.filter(isLogEntry).length
  const counts = `${plural(entries.length - logCount, 'snapshot')} and ${plural(logCount, 'log')}`
  const scope = closed
    ? 'the whole timeline ended before the window'
    : `the points from snapshot ${hex64(floorZxid)} on remain`
  return [step('delete', `timeline ${timeline}`, `${counts}; ${scope}`)]
}

function cleanupSteps({ expired, data, metadata }: Expiry): Step[] {
  const expiredKeys = new Set(expired.map(({ key }) => key))
  const leftoverCount = data.filter(({ key }) => !expiredKeys.has(key)).length
  const steps: Step[] = []
  if (leftoverCount > 0) {
    steps.push(step('delete', 'unused objects', `${plural(leftoverCount, 'object')} of interrupted runs`))
  }
  if (metadata.length > 0) steps.push(step('delete', 'metadata', `${plural(metadata.length, 'superseded document')}`))
  return steps
}

export function expiryNotes({ cutoffMs, data }: Expiry, location: string, keepForMs: number | undefined): string[] {
  const retentionNote =
    keepForMs === undefined
      ? 'every point stays restorable'
      : `every restorable point from ${isoTime(Math.max(0, cutoffMs))} on stays restorable, and so does the latest backup`
  return isS3Url(location) && data.length > 0 ? [retentionNote, VERSIONS_NOTE] : [retentionNote]
}

export function lossOf({ states, expired, data }: Expiry): Loss {
  const bytes = data.reduce((sum, { size }) => sum + size, 0)
  const expiredLogs = expired.filter(isLogEntry)
  const spans = states
    .flatMap(({ timeline }) => union(expiredLogs.filter((log) => log.timeline === timeline).map(spanOf)))
    .sort((a, b) => ascending(a.fromZxid, b.fromZxid))
  if (spans.length === 0) return { ...LOSES_NOTHING, bytes }

  const lastZxid = spans.map(({ toZxid }) => toZxid).reduce(maxOf)
  return { ...LOSES_NOTHING, txns: countTransactions(spans), firstZxid: spans[0]!.fromZxid, lastZxid, bytes }
}

export function undoText(steps: readonly Step[], retiring: readonly Succession[]): string {
  const hasDeletions = steps.some(({ action }) => action === 'delete')
  const text = hasDeletions ? 'Deleted objects cannot be recovered.' : 'No backup is deleted.'
  return retiring.length > 0 ? `A retired timeline is live again once a backup extends it. ${text}` : text
}
