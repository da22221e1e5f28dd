/* Forecasts from a data directory. The rates come from the logs, and from the growth since the oldest snapshot. */

import { loadMember } from '../../../config/files/load.ts'
import { storesOf } from '../../../config/files/member-store.ts'
import { type Member, numberOf, settingOf } from '../../../config/member.ts'
import { reliesOnPurgeJob } from '../../../config/purge-job.ts'
import { NEWEST_RELEASE_LINE, releaseOf } from '../../../config/release.ts'
import { expiryOf, startOf } from '../../../config/security/certificate.ts'
import { findSnapshots } from '../../../datadir/data-files.ts'
import type { ReadableSnapshot, ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { usableSnapshot } from '../../../datadir/read/usable-snapshot.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import type { LayoutOptions } from '../../../datadir/resolve/layout.ts'
import { hasData, storeAt } from '../../../datadir/resolve/stores.ts'
import { dataEntries } from '../../../datadir/startup/data-entries.ts'
import { timeAtZxid, type ZxidTime, zxidTimes } from '../../../datadir/startup/zxid-times.ts'
import { openInput } from '../../../input/open.ts'
import { diskSize } from '../../../io/disk-size.ts'
import { ignoreKinds, ZkopsError } from '../../../support/errors.ts'
import { fileSystemOf } from '../../../support/free-space.ts'
import { noProgress } from '../../../support/progress.ts'
import { HEAP_SHARE, syncMs, treeHeapBytes } from '../../../tree/needs.ts'
import { autopurgeOf } from '../autopurge.ts'
import {
  certificateInput,
  type ForecastInput,
  type ForecastInputs,
  type SkippedForecast,
  syncForecastInput,
  zxidInput,
} from './inputs.ts'
import { type SnapshotFigures, snapshotFigures } from './snapshot-figures.ts'
import { type Point, trendOf } from './trend.ts'

export interface DirectoryOptions extends LayoutOptions, ReadSnapshotOptions {}

const LAST_SEQUENCE = 2 ** 31 - 1

/** Throws `input.*` if the directory is missing or has no data. */
export async function fromDirectory(options: DirectoryOptions, now: number): Promise<ForecastInputs> {
  const paths = await openInput(options, 'server')
  if (![paths.snapshots, paths.logs].map(storeAt).some((store) => store.isVersioned || hasData(store))) {
    const message = `cannot forecast: ${paths.snapshots} contains no snapshots or transaction logs`
    throw new ZkopsError('input.no-snapshots', message, { hint: 'Pass the data directory of a server that has run.' })
  }

  const { status, value } = paths.layout!.config
  const member = status === 'given' ? loadMember(value!).member : null
  const times = await zxidTimes(paths.logs, options)
  const trees = await treesOf(paths, times, options)
  const lastRecord = times.at(-1)

  const skippedForecasts: SkippedForecast[] = []
  if (lastRecord === undefined) skippedForecasts.push({ what: 'zxid', why: 'the logs contain no records' })
  if (trees === null) skippedForecasts.push({ what: 'sequence', why: 'no intact snapshot was found' })
  if (member?.jvm?.heapBytes == null) {
    skippedForecasts.push({ what: 'heap', why: 'unknown heap size: pass --config, with java.env next to it' })
  }
  if (member === null) skippedForecasts.push({ what: 'certificate', why: 'no key store is known: pass --config' })

  const inputs: ForecastInput[] = []
  if (lastRecord !== undefined) inputs.push(zxidInput(lastRecord.zxid, times))
  if (trees !== null) inputs.push(...sequenceInputs(trees), syncInput(trees, member), ...heapInputs(trees, member))
  inputs.push(...(await diskInputs(paths, times, member)), ...certificateInputs(member, now))
  return {
    given: inputs,
    unseen: skippedForecasts,
    basis: times.length < 2 ? null : { fromMs: times[0]!.atMs, toMs: lastRecord!.atMs, points: times.length },
  }
}

/** The data tree at two points in time, from which its growth is derived. A time is null if the logs do not show it. */
interface Trees {
  readonly current: SnapshotFigures
  readonly currentMs: number | null
  /** The oldest intact snapshot, unless it is also the current one. */
  readonly old: SnapshotFigures | null
  readonly oldMs: number | null
}

async function treesOf(
  paths: DataLocation,
  times: readonly ZxidTime[],
  options: DirectoryOptions,
): Promise<Trees | null> {
  const snapshot = await currentTree(paths, options)
  if (snapshot === null) return null
  const quietOptions = { ...options, progress: noProgress }
  const current = await snapshotFigures(snapshot, options)
  if (current === null) return null
  const currentMs = times.at(-1)?.atMs ?? null
  const counterPaths = new Set(current.counters.keys())
  for (const olderSnapshot of (await findSnapshots(paths.snapshots)).toReversed()) {
    if (olderSnapshot.nameZxid === null || olderSnapshot.nameZxid === snapshot.nameZxid) break
    const old = await snapshotFigures(olderSnapshot, quietOptions, counterPaths).catch(ignoreKinds('input'))
    if (old) return { current, currentMs, old, oldMs: timeAtZxid(times, olderSnapshot.nameZxid) }
  }
  return { current, currentMs, old: null, oldMs: null }
}

/** The latest data tree with the logs replayed or, if that fails, the newest intact snapshot. Null if there is none. */
async function currentTree(paths: DataLocation, options: ReadSnapshotOptions): Promise<ReadableSnapshot | null> {
  const withReplay = [paths.logs]
  const withoutReplay: string[] = []
  for (const logs of [withReplay, withoutReplay]) {
    const request = { ...options, kind: 'directory', location: paths.snapshots, logs } as const
    const usable = await usableSnapshot(request).catch(ignoreKinds('input'))
    if (usable !== undefined) return usable.snapshot
  }
  return null
}

function growthOf(trees: Trees, select: (figures: SnapshotFigures) => number | undefined) {
  const { current, currentMs, old, oldMs } = trees
  const before = old === null ? undefined : select(old)
  const value = select(current)
  if (before === undefined || value === undefined) return null
  if (currentMs === null || oldMs === null) return null
  const points: readonly Point[] = [
    { atMs: oldMs, value: before },
    { atMs: currentMs, value },
  ]
  return trendOf(points)
}

function sequenceInputs(trees: Trees): readonly ForecastInput[] {
  return [...trees.current.counters].map(([path, value]) => ({
    what: 'sequence',
    subject: path,
    value,
    limit: LAST_SEQUENCE,
    // The counter of a znode that did not exist yet started at 0.
    trend: growthOf(trees, ({ counters }) => counters.get(path) ?? 0),
  }))
}

const RELEASE = releaseOf(NEWEST_RELEASE_LINE)!
const DEFAULTS = { initLimit: 10, tickTime: 2000 }

function syncInput(trees: Trees, member: Member | null): ForecastInput {
  const setting = (key: keyof typeof DEFAULTS) =>
    (member === null ? null : numberOf(member, key, RELEASE)) ?? DEFAULTS[key]
  const limitMs = setting('initLimit') * setting('tickTime')
  const usesDefaults = member === null || settingOf(member, 'initLimit') === undefined
  const assumption = usesDefaults ? `an initLimit of ${DEFAULTS.initLimit} ticks of ${DEFAULTS.tickTime} ms; ` : ''
  const syncTimeOf = ({ bytes, znodes }: SnapshotFigures) => syncMs(bytes, znodes)
  return syncForecastInput(syncTimeOf(trees.current), limitMs, growthOf(trees, syncTimeOf), assumption)
}

function heapInputs(trees: Trees, member: Member | null): readonly ForecastInput[] {
  const heap = member?.jvm?.heapBytes ?? null
  if (heap === null) return []
  const heapBytesOf = (figures: SnapshotFigures) => treeHeapBytes({ ...figures, watches: 0 })
  const assumes = `no watches, and a heap of ${heap} bytes`
  const value = heapBytesOf(trees.current)
  const limit = heap * HEAP_SHARE
  return [{ what: 'heap', value, limit, unit: 'B', trend: growthOf(trees, heapBytesOf), assumes }]
}

async function diskInputs(
  paths: DataLocation,
  times: readonly ZxidTime[],
  member: Member | null,
): Promise<readonly ForecastInput[]> {
  const hasAutopurge = member !== null && autopurgeOf(member) !== null
  const isPurged = hasAutopurge || (member !== null && reliesOnPurgeJob(member))
  const purge = hasAutopurge ? 'autopurge' : 'the purge job'
  const directories = [...new Set([paths.snapshots, paths.logs])]
  const entries = (await dataEntries(paths)).filter(({ nameZxid }) => nameZxid !== null)
  return Promise.all(
    directories.map(async (directory): Promise<ForecastInput> => {
      const disk = fileSystemOf(directory)
      // As in df, the blocks that are reserved for root are not available.
      const usedBytes = (disk.blocks - disk.bfree) * disk.bsize
      const limit = usedBytes + disk.freeBytes
      const files = entries.filter(({ file }) => file.startsWith(directory))
      const fileSizes = await Promise.all(
        files.map(async ({ file, nameZxid }) => ({
          atMs: timeAtZxid(times, nameZxid!),
          bytes: (await diskSize(file))?.allocatedBytes ?? 0,
        })),
      )
      const trend = isPurged ? null : trendOf(cumulativeBytes(fileSizes))
      const assumes = isPurged ? `${purge} keeps the usage constant` : 'nothing is purged'
      return { what: 'disk', subject: directory, value: usedBytes, limit, unit: 'B', trend, assumes }
    }),
  )
}

/** The cumulative bytes written over time. The first file is the baseline and counts as 0. */
function cumulativeBytes(files: readonly { readonly atMs: number | null; readonly bytes: number }[]): readonly Point[] {
  let value = 0
  return files
    .flatMap(({ atMs, bytes }) => (atMs === null ? [] : [{ atMs, bytes }]))
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ atMs, bytes }, i) => {
      if (i > 0) value += bytes
      return { atMs, value }
    })
}

function certificateInputs(member: Member | null, now: number): readonly ForecastInput[] {
  if (member === null) return []
  return storesOf(member).flatMap(({ role, location, outcome }) => {
    const certificate = outcome.state === 'opened' && role === 'keyStore' ? outcome.own[0] : undefined
    return certificate === undefined
      ? []
      : [certificateInput(location.value, startOf(certificate), expiryOf(certificate), now)]
  })
}
