/*
 * Finds the obstacles to a simulated start (a trial): paths that the server's user may not read or write, and full
 * disks. Local files are inspected directly. For a copy of a member's files, the survey of its host is used instead.
 */

import { localAccess } from '../../../../datadir/access/local.ts'
import { type AccessVerdict, judgeStart, type Obstacle } from '../../../../datadir/access/obstacles.ts'
import { type Permission, READ } from '../../../../datadir/access/permissions.ts'
import type { ServerUser } from '../../../../datadir/access/server-user.ts'
import type { DataDirectory } from '../../../../datadir/access/start-evidence.ts'
import { isInstalledConfig } from '../../../../datadir/resolve/configs.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import { myidFile } from '../../../../datadir/resolve/volume-links.ts'
import { treeSizeOf } from '../../../../datadir/startup/heap.ts'
import { SHORT_LOGS } from '../../../../datadir/startup/log-refusals.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { directoriesByUse } from '../../../../datadir/startup/settings.ts'
import type { Survey } from '../../../../hosts/survey/model.ts'
import type { Executor } from '../../../../net/remote/command.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { extractedArchiveOf } from '../../../../support/extracted-archives.ts'
import { snapshotBytes } from '../../../../tree/needs.ts'
import type { Trial } from '../start/trials.ts'

export interface AccessOptions {
  /** The name or uid of the server's user. */
  readonly user?: string | undefined
  /** The server has write access even if this mount is read-only. */
  readonly assumeWritable?: boolean | undefined
  /** The files are a copy under `root` of those on a member, whose host the survey describes. */
  readonly remote?: { readonly survey: Survey; readonly root: string; readonly server: Executor } | undefined
}

export interface AccessJudgement extends AccessVerdict {
  readonly user: ServerUser | undefined
  readonly directories: readonly DataDirectory[]
}

const NOT_JUDGED: AccessJudgement = { user: undefined, directories: [], obstacles: [], unknowns: [] }

export function judgeAccess(trial: Trial, options: AccessOptions): AccessJudgement {
  if (options.remote === undefined) return judgeLocalAccess(trial, options)
  if (options.user !== undefined) {
    throw new ZkopsError('usage', '--user cannot be used with --member: run data doctor on the member')
  }
  return judgeRemoteAccess(trial, options.remote.survey)
}

function judgeRemoteAccess({ start, settings }: Trial, { dataDir, dataLogDir, user }: Survey): AccessJudgement {
  if (dataDir === undefined || dataLogDir === undefined) return NOT_JUDGED
  const facts = startFacts(start, settings)
  const verdict = judgeStart({ ...facts, ...directoriesByUse(settings.release, settings.role, dataDir, dataLogDir) })
  return { ...verdict, user, directories: [dataLogDir, dataDir] }
}

function judgeLocalAccess(
  { serverPaths, settings, start }: Trial,
  { user, assumeWritable }: AccessOptions,
): AccessJudgement {
  // An extracted archive has neither the owners nor the disk of its server.
  if (extractedArchiveOf(serverPaths.dataDir) !== undefined) return NOT_JUDGED

  const facts = startFacts(start, settings)
  const local = localAccess({ ...serverPaths, user, isInPlace: isConfiguredHere(serverPaths), assumeWritable })
  const { snapshots, logs } = local
  const { obstacles, unknowns } = judgeStart({ ...facts, snapshots, logs })
  const unreadable = startFiles(serverPaths).flatMap((path) => unreadableFile(path, local.permission(path, READ)))
  return { user: local.user, directories: [logs, snapshots], obstacles: [...unreadable, ...obstacles], unknowns }
}

/** The facts that determine which files the start writes, and their size. */
function startFacts(start: Trial['start'], settings: Trial['settings']) {
  const { release, role, snapshotEnding } = settings
  const { dataBytes, znodes } = treeSizeOf(start.tree)
  const writesUncompressed = snapshotEnding === ''
  const isSizePredictable = start.picked?.snapshot != null && writesUncompressed
  // A replay that stops at a log with records has not reached the last zxid.
  const replayRefusal = start.replayed?.refusal ?? null
  const isReplayed = replayRefusal === null || SHORT_LOGS.has(replayRefusal.code)
  return {
    release,
    role,
    lastZxid: isReplayed ? (start.lastZxid ?? start.replayed?.lastZxid) : undefined,
    snapshotZxid: (start.picked?.snapshot ?? start.picked?.unloaded.at(-1))?.nameZxid,
    snapshotBytes: isSizePredictable ? snapshotBytes(dataBytes, znodes) : undefined,
  }
}

/** The files other than data that a start reads. */
function startFiles({ config, dataDir }: ServerPaths): readonly string[] {
  const member = config !== null && isInstalledConfig(config.member.file, dataDir) ? config.member : undefined
  const files = [member?.file, member?.dynamic?.file, myidFile(dataDir)]
  return files.filter((file): file is string => file !== undefined && statOf(file) !== undefined)
}

function unreadableFile(path: string, denial: Permission): readonly Obstacle[] {
  if (denial.answer !== 'no') return []
  return [{ code: 'data.unreadable', path, effect: 'refuses', problem: `cannot read ${path}: ${denial.why}`, denial }]
}

/** Whether a configuration file refers to the data at its current path. */
export function isConfiguredHere({ layout }: ServerPaths): boolean {
  return layout.config.value !== null && layout.relocatedFrom === undefined
}
