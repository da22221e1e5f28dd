/*
 * Decides whether the server's user can read and write the files of a start, and whether there is space for them. The
 * doctor, the checks after repairs, lint, the preflight and --collect all ask these functions. Pure.
 *
 * A start creates version-2 and writes a snapshot of its last zxid, over any file of that name. A member replaces its
 * epoch files through temporary files. The first transaction opens a log that is named after the next zxid.
 *
 * The evidence comes from this machine, a survey or a bundle. space-obstacles.ts judges the space.
 */

import { posix } from 'node:path'
import { hasBehavior } from '../../config/patch-releases.ts'
import { makeLogName } from '../names.ts'
import type { Denial, Permission } from './permissions.ts'
import { spaceObstacles } from './space-obstacles.ts'
import {
  type DataDirectory,
  type DataFile,
  distinctDirectories,
  filesOf,
  rewrittenSnapshot,
  type StartEvidence,
  snapshotEffect,
} from './start-evidence.ts'

export interface Obstacle {
  readonly code: 'data.missing' | 'data.not-writable' | 'data.unlistable' | 'data.unreadable' | 'data.disk-full'
  readonly path: string
  /** `refuses`: the server does not start. `fails`: it starts, and then fails or loses data. `risk`: it may work. */
  readonly effect: 'refuses' | 'fails' | 'risk'
  /** A sentence without its subject, such as "cannot write to /data: …". */
  readonly problem: string
  readonly denial?: Denial | undefined
  readonly space?: { readonly free: number; readonly needed: number } | undefined
  /** What a start needs beyond the free space. A negative number is a surplus. */
  readonly missing?: { readonly bytes: number; readonly inodes: number } | undefined
}

export interface AccessVerdict {
  readonly obstacles: readonly Obstacle[]
  /** What could not be determined. The answer is yes only if this and `obstacles` are empty. */
  readonly unknowns: readonly { readonly path: string; readonly fact: 'permission' | 'files' | 'space' }[]
}

const EPOCH_FILES = ['acceptedEpoch', 'currentEpoch']

/** An access that a start needs, with the obstacle that results if it is denied. */
type Need = Omit<Obstacle, 'problem' | 'denial'> & { readonly action: string; readonly permission: Permission }

export function judgeWrites(evidence: StartEvidence): AccessVerdict {
  const { release, snapshots, logs } = evidence
  const directories = distinctDirectories([logs, snapshots])
  const needs = directories.map(({ store: { path, isMissing, writable } }): Need => {
    if (isMissing) return { code: 'data.missing', path, effect: 'refuses', action: 'create', permission: writable }
    const effect = hasBehavior(release, 'checksWritable') ? 'refuses' : 'fails'
    return { code: 'data.not-writable', path, effect, action: 'write to', permission: writable }
  })
  needs.push(...overwriteNeeds(evidence))

  const { obstacles, unknowns } = verdictOf(needs, directories)
  const unknownSpace = directories
    .filter(({ disk }) => disk === undefined)
    .map(({ store }) => ({ path: store.path, fact: 'space' }) as const)
  return {
    obstacles: [...directories.flatMap(mountObstacles), ...obstacles, ...spaceObstacles(evidence)],
    unknowns: [...unknowns, ...unknownSpace],
  }
}

/** A server that can write to the bare mount point starts without its data, and the mount later hides its writes. */
function mountObstacles({ store, unmounted }: DataDirectory): Obstacle[] {
  if (unmounted === undefined) return []
  const problem = `cannot find its data: the volume for ${unmounted} is not mounted`
  return [{ code: 'data.missing', path: store.path, effect: 'fails', problem }]
}

/** The existing files that a start writes again: temporary epoch files, its snapshot and its first log. */
function overwriteNeeds(evidence: StartEvidence): Need[] {
  const { role, snapshots, logs, lastZxid } = evidence
  const epochNames = role === 'quorum' ? EPOCH_FILES : []
  const needs = epochNames.map((name) => overwriteNeed(snapshots, fileNamed(snapshots, `${name}.tmp`), 'refuses'))
  if (lastZxid === undefined) {
    // The snapshot is then a guess, and the name of the log is unknown.
    needs.push(overwriteNeed(snapshots, rewrittenSnapshot(evidence), 'risk'))
  } else {
    needs.push(overwriteNeed(snapshots, rewrittenSnapshot(evidence), snapshotEffect(role)))
    needs.push(overwriteNeed(logs, fileNamed(logs, makeLogName(lastZxid + 1n)), 'fails'))
  }
  return needs.filter((need) => need !== undefined)
}

function overwriteNeed({ store }: DataDirectory, file: DataFile | undefined, effect: Need['effect']): Need | undefined {
  if (file === undefined) return undefined
  const path = posix.join(store.path, file.name)
  return { code: 'data.not-writable', path, effect, action: 'overwrite', permission: file.writable }
}

function fileNamed({ dataFiles }: DataDirectory, name: string): DataFile | undefined {
  return dataFiles?.find((file) => file.name === name)
}

/** A server skips the snapshots that it cannot open, and replays from the last log that starts before the loaded one. */
export function judgeReads(evidence: StartEvidence): AccessVerdict {
  const directories = distinctDirectories([evidence.logs, evidence.snapshots])
  return verdictOf([...directories.flatMap(listNeeds), ...fileReadNeeds(evidence)], directories)
}

function fileReadNeeds(evidence: StartEvidence): readonly Need[] {
  const { role, snapshots, logs } = evidence
  // Without a list of the snapshots, the files that the start reads are unknown.
  if (snapshots.dataFiles === undefined) return []

  const { snapshotNeeds, startZxid } = snapshotReads(evidence)
  const logNeeds = replayedLogs(logs, startZxid).map((file) => readNeed(logs, file, 'refuses'))

  // An unreadable epoch file is only a risk, because a member writes it again with the epoch of its data.
  const epochNames = role === 'quorum' ? [...EPOCH_FILES, 'currentEpoch.tmp'] : []
  const epochFiles = snapshots.dataFiles.filter(({ name }) => epochNames.includes(name))
  return [...snapshotNeeds, ...logNeeds, ...epochFiles.map((file) => readNeed(snapshots, file, 'risk'))]
}

/** The server tries each snapshot down to the one that loads. Skipping one is only a risk if an older one loads. */
function snapshotReads({ snapshots, snapshotZxid }: StartEvidence): { snapshotNeeds: Need[]; startZxid: bigint } {
  const candidates = filesOf(snapshots, 'snapshot')
  const loaded = candidates.find(
    ({ file, zxid }) => (snapshotZxid === undefined || zxid <= snapshotZxid) && file.readable.answer !== 'no',
  )
  if (loaded === undefined) {
    const snapshotNeeds = candidates.map(({ file }) => readNeed(snapshots, file, 'refuses'))
    return { snapshotNeeds, startZxid: candidates[0]?.zxid ?? 0n }
  }

  const skipped = candidates.slice(0, candidates.indexOf(loaded))
  const skippedNeeds = skipped.map(({ file }) => readNeed(snapshots, file, 'risk'))
  return { snapshotNeeds: [...skippedNeeds, readNeed(snapshots, loaded.file, 'refuses')], startZxid: loaded.zxid }
}

/** The logs that start after the snapshot, and the last one that starts at or before it. Newest first. */
function replayedLogs(logs: DataDirectory, snapshotZxid: bigint): readonly DataFile[] {
  const files: DataFile[] = []
  for (const { file, zxid } of filesOf(logs, 'log')) {
    files.push(file)
    if (zxid <= snapshotZxid) break
  }
  return files
}

function listNeeds({ store: { path, listable } }: DataDirectory): Need[] {
  if (listable === undefined) return []
  return [{ code: 'data.unlistable', path, effect: 'fails', action: 'list', permission: listable }]
}

function readNeed({ store }: DataDirectory, { name, readable }: DataFile, effect: Need['effect']): Need {
  return { code: 'data.unreadable', path: posix.join(store.path, name), effect, action: 'read', permission: readable }
}

export function judgeStart(evidence: StartEvidence): AccessVerdict {
  const writes = judgeWrites(evidence)
  const reads = judgeReads(evidence)
  return { obstacles: [...writes.obstacles, ...reads.obstacles], unknowns: [...writes.unknowns, ...reads.unknowns] }
}

function verdictOf(needs: readonly Need[], directories: readonly DataDirectory[]): AccessVerdict {
  const obstacles: Obstacle[] = []
  const unknowns: AccessVerdict['unknowns'][number][] = []
  for (const { action, permission, ...need } of needs) {
    if (permission.answer === 'unknown') unknowns.push({ path: need.path, fact: 'permission' })
    if (permission.answer !== 'no') continue
    // The permission to create a directory is that of its nearest ancestor, so the message must name that path.
    const why = action === 'create' ? (permission.whyWithPath ?? permission.why) : permission.why
    obstacles.push({ ...need, problem: `cannot ${action} ${need.path}: ${why}`, denial: permission })
  }
  for (const { store, dataFiles } of directories) {
    if (dataFiles === undefined) unknowns.push({ path: store.path, fact: 'files' })
  }
  return { obstacles, unknowns }
}
