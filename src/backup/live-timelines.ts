/* Finds the timelines that the ensemble may be on. Only a recorded succession rules one out; timestamps do not. */
import { hex64, maxOf } from '../support/bigint.ts'
import type { Finding } from '../support/finding.ts'
import { isoTime } from '../support/time.ts'
import type { Catalog } from './catalog.ts'
import { backupFinding } from './findings.ts'
import type { Succession } from './format.ts'
import { legacySuccessions } from './legacy/successions.ts'

/** The highest stored zxid of a timeline, including discarded proposals. */
export function endOf(catalog: Catalog, timeline: number): bigint {
  const { logs, snapshots } = catalog.content(timeline)
  const logged = logs.reduce((highest, { last }) => maxOf(highest, last.zxid), 0n)
  return snapshots.reduce((highest, { endZxid }) => maxOf(highest, endZxid), logged)
}

/** The successions whose superseded timeline has not grown since they were recorded. */
export function validSuccessions(catalog: Catalog): Succession[] {
  const all = [...legacySuccessions(catalog), ...catalog.facts.successions]
  return all.filter(({ timeline, zxid }) => endOf(catalog, timeline) <= zxid)
}

/** The timelines that have data and no successor. If all have a successor, none is ruled out. */
export function liveTimelines(catalog: Catalog): number[] {
  const stored = catalog.timelines.map(({ id }) => id).filter((id) => catalog.history(id).headZxid !== undefined)
  if (stored.length < 2) return stored
  const successions = validSuccessions(catalog)
  const live = stored.filter((id) => !successions.some(({ timeline }) => timeline === id))
  return live.length > 0 ? live : stored
}

const MAX_NAMED_SOURCES = 3

/**
 * Lists the members that have reached the end of each timeline, for example `1 (zk1:/data) and 2 (test:/data)`.
 * A clone can have the same member names as its original, in which case the last transactions are added.
 */
export function timelinesText(catalog: Catalog, ids: readonly number[]): string {
  const sources = ids.map((id) => {
    const { positions } = catalog.content(id)
    const end = positions.map(({ zxid }) => zxid).reduce(maxOf, 0n)
    return positions
      .flatMap(({ zxid, source }) => (zxid === end ? [source] : []))
      .sort()
      .slice(0, MAX_NAMED_SOURCES)
  })
  const isAmbiguous = new Set(sources.flat()).size < sources.flatMap((names) => [...new Set(names)]).length
  const labelOf = (id: number, i: number): string => {
    const details = [...sources[i]!, ...(isAmbiguous ? [endText(catalog, id)] : [])]
    return details.length === 0 ? String(id) : `${id} (${details.join(', ')})`
  }
  return ids.map(labelOf).join(' and ')
}

function endText(catalog: Catalog, timeline: number): string {
  const zxid = endOf(catalog, timeline)
  const timeMs = catalog.history(timeline).timeOf(zxid)
  return `up to ${hex64(zxid)}${timeMs === null ? '' : ` at ${isoTime(timeMs)}`}`
}

export function multipleTimelineFindings(catalog: Catalog): Finding[] {
  const timelines = liveTimelines(catalog)
  if (timelines.length < 2) return []
  const message = `timelines ${timelinesText(catalog, timelines)} could each be that of the ensemble`
  return [backupFinding('backup.several-timelines', 'warning', message, { evidence: { timelines } })]
}
