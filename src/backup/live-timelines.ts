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
  const lastLoggedZxid = logs.reduce((highest, { last }) => maxOf(highest, last.zxid), 0n)
  return snapshots.reduce((highest, { endZxid }) => maxOf(highest, endZxid), lastLoggedZxid)
}

/** The successions whose superseded timeline has not grown since they were recorded. */
export function validSuccessions(catalog: Catalog): Succession[] {
  const successions = [...legacySuccessions(catalog), ...catalog.facts.successions]
  return successions.filter(({ timeline, zxid }) => endOf(catalog, timeline) <= zxid)
}

/** The timelines that have data and no successor. If all have a successor, none is ruled out. */
export function liveTimelines(catalog: Catalog): number[] {
  const idsWithData = catalog.idsWithData()
  if (idsWithData.length < 2) return idsWithData
  const successions = validSuccessions(catalog)
  const liveIds = idsWithData.filter((id) => !successions.some(({ timeline }) => timeline === id))
  return liveIds.length > 0 ? liveIds : idsWithData
}

const MAX_NAMED_SOURCES = 3

/**
 * Lists the members that have reached the end of each timeline, for example `1 (zk1:/data) and 2 (test:/data)`.
 * A clone can have the same member names as its original, in which case the last transactions are added.
 */
export function timelinesText(catalog: Catalog, ids: readonly number[]): string {
  const sources = ids.map((id) => sourcesAtEnd(catalog, id))
  const names = sources.flatMap((timelineSources) => [...new Set(timelineSources)])
  const timelinesShareName = new Set(names).size < names.length
  const labelOf = (id: number, i: number): string => {
    const details = [...sources[i]!]
    if (timelinesShareName) details.push(endText(catalog, id))
    return details.length === 0 ? String(id) : `${id} (${details.join(', ')})`
  }
  return ids.map(labelOf).join(' and ')
}

function sourcesAtEnd(catalog: Catalog, timeline: number): string[] {
  const { positions } = catalog.content(timeline)
  const endZxid = positions.map(({ zxid }) => zxid).reduce(maxOf, 0n)
  const sources = positions.filter(({ zxid }) => zxid === endZxid).map(({ source }) => source)
  return sources.sort().slice(0, MAX_NAMED_SOURCES)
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
