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

import { basename } from 'node:path'
import { changeLockFor, type RunLocked } from '../../change/files/change-lock.ts'
import type { OfflineChange } from '../../change/files/guard.ts'
import { readConfig } from '../../config/files/read-member.ts'
import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import { MIN_RETAINED_SNAPSHOTS } from '../../config/profiles/space.ts'
import { type LogFile, listLogs, logsFrom, rootOf, type SnapshotFile } from '../../datadir/data-files.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { listDirectory, snapshotsIn } from '../../datadir/startup/listing.ts'
import { openInput } from '../../input/open.ts'
import { hex64 } from '../../support/bigint.ts'
import { emptyPlan, makePlan, type Plan, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { unfinishedRefusal } from './doctor/checks/unfinished.ts'
import { unsavedRefusal } from './purge-backups.ts'
import {
  checkDamage,
  checkDirectories,
  checkGaps,
  gapFinding,
  isSnapshotSync,
  keepAll,
  remedyFor,
  verifyKeptLogs,
} from './purge-checks.ts'
import { deleteFiles } from './purge-files.ts'
import { filesBefore, lossOf } from './purge-selection.ts'
import { type Anchor, type AnchorSearch, findAnchor, gapsAfter } from './purge-window.ts'

export interface PurgeOptions extends ReadOptions, LayoutOptions {
  /** The number of valid snapshots to keep. */
  readonly keep?: number | undefined
  readonly keepForMs?: number | undefined
  /** Without `keep` and `keepForMs`, the server's own retention applies. */
  readonly hasDefaultRetention?: boolean | undefined
  /** The user who has supplied a configuration that was found, not given. */
  readonly serverUid?: number | undefined
  /** The repository that must have the transactions before they are deleted. */
  readonly backup?: InventoryBackup | undefined
}

export interface PurgeChange extends OfflineChange {
  /** Damaged snapshots or missing logs prevent the purge. */
  readonly blocked?: boolean
}

/** The files of a data directory, and the retention that applies to them. */
export interface PurgeScope {
  readonly location: DataLocation
  readonly options: PurgeOptions
  /** Newest first. */
  readonly snapshots: readonly SnapshotFile[]
  readonly logs: readonly LogFile[]
  /** The logs without their stray copies, which never substitute for a log. */
  readonly serverLogs: readonly LogFile[]
  readonly noOpPlan: Plan
}

/** The number of snapshots that the server's own purge would keep. */
function configuredRetention({ layout }: DataLocation): number {
  const config = layout?.config.value
  if (!config) return MIN_RETAINED_SNAPSHOTS
  const retainCount = Number(readConfig(config).settings.get('autopurge.snapRetainCount')?.value)
  return Number.isNaN(retainCount) ? MIN_RETAINED_SNAPSHOTS : Math.max(retainCount, MIN_RETAINED_SNAPSHOTS)
}

function withRetention(request: PurgeOptions, location: DataLocation): PurgeOptions {
  if (request.keep !== undefined || request.keepForMs !== undefined) return request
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
  const serverLogs = logs.filter(({ stray }) => stray === false)

  const search = await findAnchor(snapshots, logs, options)
  const { anchor, badSnapshots } = search
  const base = {
    directory: location.directory,
    snapshots: snapshots.length,
    logs: logs.length,
    anchor: anchor?.snapshot.file ?? null,
  }
  const noOpPlan = emptyPlan('data purge', base)
  const scope: PurgeScope = { location, options, snapshots, logs, serverLogs, noOpPlan }

  const repairRefusal = await unfinishedRefusal(root)
  if (repairRefusal !== undefined) return refusedChange(noOpPlan, repairRefusal)
  const directoryObjection = checkDirectories(scope, badSnapshots)
  if (directoryObjection !== undefined) return directoryObjection
  if (anchor === undefined) return planWithoutAnchor(scope, search)
  return planFromAnchor(scope, anchor, badSnapshots, runLocked)
}

/** Deletes nothing. Invalid snapshots block the purge only if it would otherwise have deleted something. */
function planWithoutAnchor(scope: PurgeScope, { validCount, badSnapshots }: AnchorSearch): PurgeChange {
  const { location, options } = scope
  const isBlocked = validCount + badSnapshots.length > (options.keep ?? 1)
  const remedy = isBlocked ? remedyFor(validCount, location, options) : undefined
  return keepAll(scope, badSnapshots, nothingToDeleteText(options, validCount), remedy)
}

/** Verifies the logs that the anchor needs, and plans to delete everything older. */
async function planFromAnchor(
  scope: PurgeScope,
  { snapshot: anchor, consistentFrom }: Anchor,
  findings: readonly Finding[],
  runLocked: RunLocked,
): Promise<PurgeChange> {
  const { location, serverLogs, noOpPlan } = scope
  const keptLogs = logsFrom(serverLogs, anchor.nameZxid! + 1n)
  const chain = await verifyKeptLogs(scope, anchor, keptLogs)
  const gaps = gapsAfter(anchor.nameZxid!, chain)
  const chainObjection = (await checkDamage(scope, chain, findings)) ?? (await checkGaps(scope, anchor, gaps, findings))
  if (chainObjection !== undefined) return chainObjection
  const gapFindings = gaps.map((gap) => gapFinding(gap, isSnapshotSync(scope, gap), location.directory))

  const { toDelete, deletedLogs, strayFindings } = await filesBefore(scope, anchor, keptLogs)
  const exception = gaps.length === 0 ? '' : ', except in the gaps,'
  const plan = makePlan({
    kind: 'data purge',
    base: noOpPlan.base,
    steps: toDelete.map(({ file, bytes }) => {
      return { action: 'delete', target: file, detail: `${bytes} bytes`, reversible: false }
    }),
    loses: lossOf(toDelete, deletedLogs),
    undo: `None. Every point in time from ${hex64(consistentFrom)} on${exception} can still be restored (${basename(anchor.file)} and ${plural(keptLogs.length, 'log')}).`,
  })
  const allFindings = [...findings, ...gapFindings, ...strayFindings]
  const backupRefusal = await unsavedRefusal(scope.options.backup, plan.loses, scope.options.signal)
  if (backupRefusal !== undefined) return refusedChange(plan, backupRefusal, allFindings)

  const directories = [location.snapshots, location.logs]
  return {
    plan,
    refused: null,
    findings: allFindings,
    directories,
    apply: () => runLocked(() => deleteFiles(toDelete, anchor, location)),
  }
}

function nothingToDeleteText({ keep, keepForMs }: PurgeOptions, validCount: number): string {
  return keepForMs === undefined
    ? `nothing to delete: found ${plural(validCount, 'valid snapshot')}, and --keep is ${keep}`
    : 'nothing to delete: no valid snapshot is older than --keep-for'
}
