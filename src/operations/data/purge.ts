/*
 * data purge: deletes the files that are not needed to restore any point in time of the retention window.
 *
 * 1. The window begins with a snapshot, the anchor. With --keep N, it is the N-th newest usable snapshot. With
 *    --keep-for, it is the newest usable one that contains nothing from the first log that overlaps the period, so it
 *    may be older than needed, but never newer.
 * 2. A snapshot is usable if a full read finds it valid and a server can load it. The logs from the anchor on must be
 *    readable. Older files cannot fill a gap in them, so a gap is accepted if a valid snapshot follows it. With --keep
 *    it must also come from a snapshot sync, because a lost log leaves fewer usable snapshots than were requested.
 * 3. Older snapshots are deleted first, then the logs that no remaining snapshot needs, each oldest first. An
 *    interruption therefore never leaves a snapshot without its logs. Only files with server-generated names are
 *    deleted.
 *
 * The server may be running: it purges in the same way, and neither writes nor needs anything older than the anchor. A
 * file that a process has open is not deleted. Repairs wait for the purge, and an interrupted repair must finish first.
 */

import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { changeLockFor } from '../../change/files/change-lock.ts'
import type { OfflineChange } from '../../change/files/guard.ts'
import { readConfig } from '../../config/files/read-member.ts'
import { type LogFile, listLogs, logsFrom, rootOf, type SnapshotFile } from '../../datadir/data-files.ts'
import { directoryArguments } from '../../datadir/disk-full.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { GAP_CODES } from '../../datadir/read/zxid-order.ts'
import { blankError, isBlank } from '../../datadir/resolve/blank.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { unknownRefusal } from '../../datadir/resolve/layout-findings.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { listDirectory, snapshotsIn } from '../../datadir/startup/listing.ts'
import { zxidAtTime } from '../../datadir/startup/zxid-times.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import { openInput } from '../../input/open.ts'
import { diskSize } from '../../io/disk-size.ts'
import { hex64 } from '../../support/bigint.ts'
import { emptyPlan, idleChange, makePlan, type Plan, refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { gapBetween, syncSnapshot, type ZxidGap } from '../log/repair/chain.ts'
import { type VerifyLogResult, verifyLogs } from '../log/verify.ts'
import { unfinishedRefusal } from './doctor/unfinished.ts'
import { deleteFiles, type FileToDelete } from './purge-files.ts'
import { anchorOf, countValid, damageRefusal, gapsAfter } from './purge-window.ts'

export interface PurgeOptions extends ReadOptions, LayoutOptions {
  /** The number of valid snapshots to keep. */
  readonly keep?: number | undefined
  readonly keepForMs?: number | undefined
  /** Without `keep` and `keepForMs`, the server's own retention applies. */
  readonly hasDefaultRetention?: boolean | undefined
}

export interface PurgeChange extends OfflineChange {
  /** Damaged snapshots or missing logs prevent the purge. */
  readonly blocked?: boolean
}

/** The files of a data directory, and the retention that applies to them. */
interface PurgeScope {
  readonly location: DataLocation
  readonly options: PurgeOptions
  /** Newest first. */
  readonly snapshots: readonly SnapshotFile[]
  readonly logs: readonly LogFile[]
  /** The logs without their stray copies, which never substitute for a log. */
  readonly live: readonly LogFile[]
  readonly noOpPlan: Plan
}

/** The default and the minimum of autopurge.snapRetainCount. */
const MIN_RETAINED = 3

/** The number of snapshots that the server's own purge would keep. */
function configuredRetention({ layout }: DataLocation): number {
  const config = layout?.config.value
  const configured = config ? Number(readConfig(config).settings.get('autopurge.snapRetainCount')?.value) : 0
  return Math.max(configured || 0, MIN_RETAINED)
}

function withRetention(request: PurgeOptions, location: DataLocation): PurgeOptions {
  if ((request.keep ?? request.keepForMs) !== undefined) return request
  if (request.hasDefaultRetention) return { ...request, keep: configuredRetention(location) }
  throw new ZkopsError('usage', 'no retention specified: pass --keep N or --keep-for 7d', { missing: 'argument' })
}

/** Throws `input.*` when a directory cannot be read. */
export async function planPurge(request: PurgeOptions): Promise<PurgeChange> {
  const location = await openInput(request, 'server')
  const options = withServerLimit(withRetention(request, location), location)
  const root = rootOf(location.snapshots)
  const runLocked = await changeLockFor(root, [], { freesSpace: true })
  const snapshots = snapshotsIn(listDirectory(location.snapshots), true)
  const { logs } = await listLogs(location.logs)
  const live = logs.filter(({ stray }) => stray === false)
  const findings: Finding[] = []
  const since =
    options.keepForMs === undefined ? undefined : await zxidAtTime(logs, Date.now() - options.keepForMs, options)
  const { anchor, consistentFrom, counted } = await anchorOf(snapshots, { ...options, since }, findings)
  const base = {
    directory: location.directory,
    snapshots: snapshots.length,
    logs: logs.length,
    anchor: anchor?.file ?? null,
  }
  const noOpPlan = emptyPlan('data purge', base)
  const scope: PurgeScope = { location, options, snapshots, logs, live, noOpPlan }

  const unfinished = await unfinishedRefusal(root)
  if (unfinished !== undefined) return refusedChange(noOpPlan, unfinished)
  const unverifiable = checkDirectories(scope, findings)
  if (unverifiable !== undefined) return unverifiable
  if (anchor === undefined) {
    // The damaged snapshots block the purge only if it would otherwise have deleted something.
    const blocked = counted + findings.length > (options.keep ?? 1)
    const remedy = blocked ? remedyFor(counted, location, options) : undefined
    return keepAll(scope, findings, nothingToDeleteText(options, counted), remedy)
  }

  const needed = logsFrom(live, anchor.nameZxid! + 1n)
  const chain = await verifyKeptLogs(scope, anchor, needed)
  const gaps = gapsAfter(anchor.nameZxid!, chain)
  const broken = (await checkDamage(scope, chain, findings)) ?? (await checkGaps(scope, anchor, gaps, findings))
  if (broken !== undefined) return broken
  findings.push(...gaps.map((gap) => gapFinding(gap, isSnapshotSync(scope, gap), location.directory)))

  const { toDelete, dropped, strayFindings } = await filesBefore(scope, anchor, needed)
  findings.push(...strayFindings)
  const exception = gaps.length === 0 ? '' : ', except in the gaps,'
  const plan = makePlan({
    kind: 'data purge',
    base,
    steps: toDelete.map(({ file, bytes }) => {
      return { action: 'delete', target: file, detail: `${bytes} bytes`, reversible: false }
    }),
    loses: lossOf(toDelete, dropped),
    undo: `None. Every point in time from ${hex64(consistentFrom ?? anchor.nameZxid!)} on${exception} can still be restored (${basename(anchor.file)} and ${needed.length} logs).`,
  })
  const directories = [location.snapshots, location.logs]
  return {
    plan,
    refused: null,
    findings,
    directories,
    apply: () => runLocked(() => deleteFiles(toDelete, anchor, location)),
  }
}

/** Like the other checks, returns the change that replaces the purge, or undefined if the purge may proceed. */
function checkDirectories(
  { location, snapshots, live, noOpPlan }: PurgeScope,
  findings: readonly Finding[],
): PurgeChange | undefined {
  if (live.length === 0 && snapshots.length > 0) {
    // A server writes a snapshot when it starts an epoch, and its first log only with the first transaction.
    const isUnused =
      location.layout?.dataLogDir.status === 'given' && snapshots.every(({ nameZxid }) => counterOf(nameZxid!) === 0n)
    if (isUnused) return idleChange(noOpPlan, findings)
    const why = `${location.logs} contains no transaction logs, so the purge cannot be verified as safe: pass the log directory with --log-dir, or pass --config`
    return refusedChange(noOpPlan, refusal('no-logs', why), findings)
  }
  const unknown = unknownRefusal(location.layout?.unknowns)
  if (unknown !== undefined) return refusedChange(noOpPlan, unknown, findings)
  if (isBlank(location.layout)) throw blankError(location.directory)
  return undefined
}

/** A `remedy` marks the purge as blocked. */
function keepAll(
  { location, noOpPlan }: PurgeScope,
  findings: readonly Finding[],
  message: string,
  remedy: string | undefined,
): PurgeChange {
  const finding: Finding = { code: 'purge.keeps-all', severity: 'warning', message, file: location.directory }
  if (remedy === undefined) return idleChange(noOpPlan, [...findings, finding])
  return { ...idleChange(noOpPlan, [...findings, { ...finding, remedy }]), blocked: true }
}

function isSnapshotSync({ snapshots }: PurgeScope, { after, before }: Pick<ZxidGap, 'after' | 'before'>): boolean {
  const zxids = snapshots.map(({ nameZxid }) => nameZxid!)
  return syncSnapshot(zxids, after, before) !== undefined
}

function verifyKeptLogs(scope: PurgeScope, anchor: SnapshotFile, needed: readonly LogFile[]): Promise<VerifyLogResult> {
  // Damage before a snapshot sync only widens the gap that the sync has left.
  const isInSnapshot = (zxid: bigint): boolean => {
    const next = needed.find(({ nameZxid }) => nameZxid! > zxid)?.nameZxid
    return zxid <= anchor.nameZxid! || (next != null && isSnapshotSync(scope, { after: zxid, before: next }))
  }
  return verifyLogs({ ...scope.options, isInSnapshot, logPaths: needed.map(({ file }) => file) })
}

async function checkDamage(
  { location, options, snapshots, live, noOpPlan }: PurgeScope,
  chain: VerifyLogResult,
  findings: readonly Finding[],
): Promise<PurgeChange | undefined> {
  const damaged = damageRefusal(chain)
  if (damaged === undefined) return undefined
  const damage = chain.findings.filter(({ code }) => !GAP_CODES.has(code))
  const last = damage.findLast(({ severity }) => severity === 'error')!
  const later = snapshots.filter(
    ({ nameZxid }) => !logsFrom(live, nameZxid! + 1n).some(({ file }) => file === last.file),
  )
  const why = `${damaged.why}. ${remedyFor(await countValid(later, options), location, options)}`
  return refusedChange(noOpPlan, { ...damaged, why }, [...findings, ...damage])
}

async function checkGaps(
  scope: PurgeScope,
  anchor: SnapshotFile,
  gaps: readonly ZxidGap[],
  findings: readonly Finding[],
): Promise<PurgeChange | undefined> {
  const { location, options, snapshots } = scope
  const lastGap = gaps.at(-1)
  if (lastGap === undefined) return undefined
  const later = snapshots.filter(({ nameZxid }) => gapBetween(nameZxid!, lastGap.before) === undefined)
  const usable = await countValid(later, options)
  const keepsTooFew = options.keep !== undefined && !gaps.every((gap) => isSnapshotSync(scope, gap))
  if (usable > 0 && !keepsTooFew) return undefined
  const message = `cannot purge up to ${basename(anchor.file)}: ${gapText(lastGap)}`
  return keepAll(scope, findings, message, remedyFor(usable, location, options))
}

interface OldFiles {
  /** In the order of their deletion. */
  readonly toDelete: readonly FileToDelete[]
  /** The content of the logs among them. */
  readonly dropped: VerifyLogResult | undefined
  readonly strayFindings: readonly Finding[]
}

async function filesBefore(
  { options, snapshots, logs }: PurgeScope,
  anchor: SnapshotFile,
  needed: readonly LogFile[],
): Promise<OldFiles> {
  const oldSnapshots = snapshots.filter(({ nameZxid }) => nameZxid! < anchor.nameZxid!)
  const oldLogs = logs.filter(({ nameZxid }) => nameZxid! < needed[0]!.nameZxid!)
  const strayFindings = foreignFindings([...oldSnapshots, ...oldLogs])
  const own = [...oldSnapshots.reverse(), ...oldLogs].filter(({ stray }) => stray === false)
  const toDelete: FileToDelete[] = []
  for (const { file } of own) {
    const { size, ino, mtimeMs } = await stat(file)
    // The preallocated end of a log is sparse, so deleting it frees nothing.
    const bytes = Math.min(size, (await diskSize(file))?.allocatedBytes ?? size)
    toDelete.push({ file, bytes, inode: ino, changedMs: mtimeMs })
  }
  const purgedLogs = oldLogs.filter(({ stray }) => stray === false).map(({ file }) => file)
  const dropped = purgedLogs.length === 0 ? undefined : await verifyLogs({ ...options, logPaths: purgedLogs })
  return { toDelete, dropped, strayFindings }
}

function nothingToDeleteText({ keep, keepForMs }: PurgeOptions, counted: number): string {
  return keepForMs === undefined
    ? `nothing to delete: found ${counted} valid snapshots, and --keep is ${keep}`
    : 'nothing to delete: no valid snapshot is older than --keep-for'
}

function gapText({ after, before }: ZxidGap): string {
  return `transactions between ${hex64(after)} and ${hex64(before)} are not in the logs`
}

function gapFinding(gap: ZxidGap, synced: boolean, file: string): Finding {
  const message = `${gapText(gap)}${synced ? ' (snapshot sync)' : ''}: points in that range cannot be restored from this server`
  return { code: 'purge.gap', severity: synced ? 'info' : 'warning', message, file, zxid: gap.after }
}

/** `usable` is the number of valid snapshots from which the logs replay to their end. */
function remedyFor(usable: number, { snapshots, logs }: DataLocation, { juteMaxbuffer }: PurgeOptions): string {
  const target = directoryArguments(rootOf(snapshots), snapshots, logs)
  if (usable === 0) return `Check the data first: zkops data doctor ${target}`
  const limit = juteMaxbuffer === DEFAULT_JUTE_MAXBUFFER ? '' : ` --jute-maxbuffer ${juteMaxbuffer}`
  return `Keep only the usable snapshots: zkops data purge ${target}${limit} --keep ${usable}`
}

function foreignFindings(files: readonly (SnapshotFile | LogFile)[]): Finding[] {
  return files
    .filter(({ stray }) => stray !== false)
    .map(({ file }) => ({ code: 'purge.foreign', severity: 'info', message: 'kept: not named by a server', file }))
}

function lossOf(toDelete: readonly FileToDelete[], dropped: VerifyLogResult | undefined) {
  const zxids = dropped?.files.flatMap(({ firstZxid, lastZxid }) => (firstZxid === null ? [] : [firstZxid, lastZxid!]))
  return {
    txns: dropped?.files.reduce((sum, { records }) => sum + records, 0) ?? 0,
    firstZxid: zxids?.[0] ?? null,
    lastZxid: zxids?.at(-1) ?? null,
    znodes: [],
    bytes: toDelete.reduce((sum, { bytes }) => sum + bytes, 0),
  }
}
