/*
 * A repository as the input of a command that reads snapshots and logs. The objects that the command needs are fetched
 * into a temporary data directory, which is deleted when the process exits.
 */

import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { SelectionFlags } from '../datadir/read/log-selection.ts'
import type { DataInput } from '../datadir/resolve/input.ts'
import { earliestMs, latestMs } from '../support/ambiguity.ts'
import { registerTemporaryName } from '../support/extracted-archives.ts'
import type { Finding } from '../support/finding.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import type { ParsedTime } from '../support/time.ts'
import { Catalog } from './catalog.ts'
import { type FetchedPointInTime, fetchPointInTime } from './fetch.ts'
import { type FetchedRange, fetchRange } from './fetch-range.ts'
import { backupFinding } from './findings.ts'
import { interpretPointInTime } from './interpret-point.ts'
import { lossAfter } from './loss.ts'
import { errorForPath, findingForPath } from './path-hints.ts'
import { behindReason } from './point-findings.ts'
import { withRepository } from './repository.ts'
import { backupSettings, type RepositoryOptions } from './settings.ts'

export interface RepositorySource extends RepositoryOptions {
  readonly timeline?: number | undefined
  readonly juteMaxbuffer: number
  /** The repository as the user wrote it, if it is a path and not the value of --repo. */
  readonly path?: string | undefined
}

export interface FetchedSource extends Pick<DataInput, 'point'> {
  /** The temporary data directory. Its latest tree is the requested one. */
  readonly location: string
  readonly juteMaxbuffer: number
  readonly findings: readonly Finding[]
}

export interface TreeRequest {
  readonly at: PointInTime | undefined
  /** Also fetches the transactions that lead to the tree: all of them, or those since this time. */
  readonly history?: { readonly since?: ParsedTime | undefined } | undefined
}

/** Fetches the logs that overlap a window. The caller still filters the records. Throws as `fetchRange` does. */
export function fetchLogs(
  source: RepositorySource,
  window: SelectionFlags,
  context: TaskContext,
): Promise<FetchedSource> {
  const { 'from-zxid': from, 'to-zxid': to, since, until } = window
  const request = { ...context, timeline: source.timeline }
  // The range covers both interpretations of an ambiguous bound, so that the command can detect the ambiguity.
  const zxids = { fromZxid: from?.value, toZxid: to?.hexReading ?? to?.value }
  const times = { sinceMs: since && earliestMs(since), untilMs: until && latestMs(until) }
  return fetchFromRepository(source, context, async (catalog) => {
    const range = await fetchRange(catalog, { ...request, ...zxids, ...times })
    if (range.objects.length > 0) return range
    await range.remove()
    // A window without transactions must give an empty result. The last log is fetched for that, because a directory
    // without logs would be an error.
    const fromZxid = catalog.history(range.timeline).pieces.at(-1)?.fromZxid
    return fetchRange(catalog, { ...context, timeline: range.timeline, fromZxid })
  })
}

/** Fetches the snapshot and logs of a point in time. Throws as `fetchPointInTime` does. */
export function fetchTree(
  source: RepositorySource,
  request: TreeRequest,
  context: TaskContext,
): Promise<FetchedSource> {
  return fetchFromRepository(source, context, async (catalog) => {
    const at = await interpretPointInTime(catalog, { ...context, at: request.at ?? {}, timeline: source.timeline })
    const fetchedPoint = await fetchPointInTime(catalog, { ...context, at, timeline: source.timeline })
    const { history } = request
    const files =
      history === undefined ? fetchedPoint : await withEarlierLogs(catalog, fetchedPoint, history.since, context)
    return {
      ...files,
      point: {
        text: fetchedPoint.text,
        timeMs: at.timeMs,
        behind: behindReason(fetchedPoint.findings),
        deletion: fetchedPoint.deletion,
        hosts: sourceHosts(catalog),
        loses: lossAfter(fetchedPoint.history, fetchedPoint.zxid),
      },
    }
  })
}

/** A source is labelled `HOST:DIRECTORY`, or `HOST:PORT` if it is an AdminServer. */
function sourceHosts({ facts }: Catalog): readonly string[] {
  const hosts = facts.positions.map(({ source }) => /^\[?(.+?)\]?:(?:\/|\d+$)/.exec(source)?.[1])
  return [...new Set(hosts.filter((host) => host !== undefined))]
}

/**
 * Extends a fetched point with the logs since a time, or with all logs. If that needs more objects, they are fetched
 * into a new directory, and the original one is removed.
 */
async function withEarlierLogs(
  catalog: Catalog,
  fetchedPoint: FetchedPointInTime,
  since: ParsedTime | undefined,
  context: TaskContext,
): Promise<FetchedRange> {
  const { timeline, history, base, zxid } = fetchedPoint
  const fromZxid = history.pieces.find(({ log }) => since === undefined || log.maxMs >= earliestMs(since))?.fromZxid
  if (fromZxid === undefined || fromZxid > base.afterZxid) return fetchedPoint
  const range = await fetchRange(catalog, { ...context, timeline, fromZxid, toZxid: zxid, snapshot: true })
  // The earlier logs may have gaps, so the point's own snapshot is moved over to keep the requested tree loadable.
  const sourceDirectory = join(fetchedPoint.directory, 'version-2')
  const targetDirectory = join(range.directory, 'version-2')
  for (const name of await readdir(sourceDirectory)) {
    if (name.startsWith('snapshot.')) await rename(join(sourceDirectory, name), join(targetDirectory, name))
  }
  await fetchedPoint.remove()
  const isNew = ({ message }: Finding): boolean => fetchedPoint.findings.every((finding) => finding.message !== message)
  return {
    ...range,
    juteMaxbuffer: Math.max(range.juteMaxbuffer, fetchedPoint.juteMaxbuffer),
    findings: [...fetchedPoint.findings, ...range.findings.filter(isNew)],
  }
}

function unreadTimelineFindings(catalog: Catalog, timeline: number): Finding[] {
  const others = catalog.idsWithData().filter((id) => id !== timeline)
  if (others.length === 0) return []
  const noun = others.length === 1 ? 'timeline' : 'timelines'
  const flags = others.map((id) => `--timeline ${id}`).join(' or ')
  const message = `only timeline ${timeline} was read, and not ${noun} ${others.join(', ')}`
  const remedy = `For changes on the other side of a restore or rollback, pass ${flags}.`
  return [backupFinding('backup.other-timelines', 'info', message, { evidence: { timeline, others }, remedy })]
}

/** Opens the repository and runs `fetch`. If the user gave a path instead of --repo, the hints use that syntax too. */
async function fetchFromRepository(
  source: RepositorySource,
  context: TaskContext,
  fetch: (catalog: Catalog) => Promise<FetchedRange & Pick<DataInput, 'point'>>,
): Promise<FetchedSource> {
  const pendingSource = withRepository(backupSettings(source), context, async (repository) => {
    const catalog = await new Catalog(repository).refresh()
    const { directory, timeline, juteMaxbuffer, findings: fetchFindings, point } = await fetch(catalog)
    const findings =
      source.timeline === undefined ? [...fetchFindings, ...unreadTimelineFindings(catalog, timeline)] : fetchFindings
    registerTemporaryName(directory, `${repository.store.location}@timeline-${timeline}`)
    return {
      location: directory,
      juteMaxbuffer: Math.max(juteMaxbuffer, source.juteMaxbuffer),
      findings,
      point,
    }
  })
  const { path } = source
  if (path === undefined) return pendingSource
  const result = await pendingSource.catch((error) => Promise.reject(errorForPath(error, path)))
  return { ...result, findings: result.findings.map((finding) => findingForPath(finding, path)) }
}
