/* Whether a member's data directories and disks let it start and rejoin. It applies the rules of datadir/startup/. Pure. */
import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import { mixedDirectories } from '../../datadir/startup/directory-checks.ts'
import { type DirectoryListing, logsIn, snapshotsIn } from '../../datadir/startup/listing.ts'
import { directoriesByUse, loaderSettings, needsSnapshot, type Role } from '../../datadir/startup/settings.ts'
import { counterOf } from '../../formats/zxid.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { epochStartOf } from '../survey/epochs.ts'
import { type Directory, FULL_DISK_BYTES, type Survey } from '../survey/model.ts'
import { withoutVersion } from '../survey/survey.ts'
import { type CheckItem, checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'
import { type NextStart, predatesConfig } from './next-start.ts'

export interface DataEvidence {
  readonly id: number
  readonly answer: MemberResponse | null
  readonly release: Release
  readonly survey: Survey
  /** A string says why the configuration of the next start is unknown. */
  readonly next: NextStart | string
}

const KEYS = ['dataDir', 'dataLogDir'] as const
const FIRST_EPOCH = 1n << 32n
const NOT_LISTED = 'cannot list the data directory'
const MOVE_DATA = 'Restore the setting, or move the data while the server is stopped'

const dataNames = (directory: Directory | undefined): readonly string[] | undefined =>
  directory?.dataFiles?.map(({ name }) => name).filter((name) => /^(log|snapshot)\.[0-9a-f]/i.test(name))

export const hasData = (directory: Directory | undefined): boolean => (dataNames(directory)?.length ?? 0) > 0

/** The survey falls back on the directories in use, which may differ from those of the next start. */
function configuredDirectories({ survey, next }: DataEvidence): readonly CheckItem[] {
  if (typeof next === 'string') return [{ subject: 'zoo.cfg', gap: next }]
  const { settings } = next.config
  return KEYS.map((key) => {
    const path = (settings.get(key) ?? settings.get('dataDir'))?.value ?? key
    const found = survey[key]?.path
    return checkItem(
      path,
      found === path || found?.endsWith(`/${path}`) === true,
      `the ${key} of zoo.cfg was not examined`,
    )
  })
}

const roleOf = ({ answer }: DataEvidence): Role => (answer?.state === 'standalone' ? 'standalone' : 'quorum')

const nextDirectories = (evidence: DataEvidence): Record<'snapshots' | 'logs', Directory | undefined> =>
  directoriesByUse(evidence.release, roleOf(evidence), evidence.survey.dataDir, evidence.survey.dataLogDir)

/** The two version-2 directories as the server would use them. Undefined if one cannot be listed. */
function versionDirectoriesOf(
  evidence: DataEvidence,
): { snapshots: DirectoryListing; logs: DirectoryListing } | undefined {
  const next = nextDirectories(evidence)
  const [snapshots, logs] = [next.snapshots, next.logs].map((directory): DirectoryListing | undefined => {
    const names = directory?.dataFiles?.map(({ name }) => name)
    return names && { path: posix.join(directory!.path, 'version-2'), state: 'there', writable: true, names }
  })
  return snapshots && logs && { snapshots, logs }
}

/** A server reports its snapshot directory as dataDir, and its transaction log directory as dataLogDir. */
function directoryInUse({ answer, survey }: DataEvidence, key: (typeof KEYS)[number]): string | undefined {
  const reported = withoutVersion(answer?.settings.get(key) ?? null)
  if (reported.startsWith('/')) return reported
  return key === 'dataLogDir' ? survey.process?.logDirectory : undefined
}

/** If a voter restarts without transactions that it acknowledged, a leader that lacks committed ones can be elected. */
export function judgeDataDirectory(evidence: DataEvidence): Outcome {
  const { id, answer, survey } = evidence
  const compared = KEYS.map((key) => {
    const [used, next] = [
      directoryInUse(evidence, key),
      nextDirectories(evidence)[key === 'dataDir' ? 'snapshots' : 'logs'],
    ]
    if (used === undefined || next === undefined) return undefined
    if (posix.resolve(used) === posix.resolve(next.path)) return 'same'
    const [before, after] = [survey.directories.find(({ path }) => path === used), next].map(dataNames)
    if (before === undefined || after === undefined) return undefined
    // Two paths that contain the same files are treated as the same directory.
    if (before.every((name) => after.includes(name))) return 'same'
    const problem = `server ${id} would switch its ${key} from ${used} to ${next.path}, and lose the transactions it acknowledged`
    return no('moved-data', problem, MOVE_DATA)
  })
  const moved = compared.find((one) => typeof one === 'object')
  if (moved !== undefined) return moved
  const versionDirs = versionDirectoriesOf(evidence)
  if (versionDirs === undefined || survey.dataDir?.myid !== id) return unknown(NOT_LISTED)
  const checkItems = configuredDirectories(evidence)
  const zxid = answer?.zxid ?? undefined
  // A 3.4 server has no files until the first transaction.
  if (zxid === 0n || zxid === FIRST_EPOCH) return passIfExamined(checkItems)
  if (!hasData(survey.dataDir) && !hasData(survey.dataLogDir)) {
    return no(
      'empty-data',
      `the data directory of server ${id} is empty: it has lost the transactions it acknowledged`,
      'Start the server manually with -Dzookeeper.db.autocreate=false, so that it does not vote until it is synced: zkops help replace-a-dead-disk',
    )
  }
  const hasLogs = logsIn(versionDirs.logs, true).length > 0
  const snapshotZxid = snapshotsIn(versionDirs.snapshots, true)[0]?.nameZxid ?? 0n
  // A member that was synced by a snapshot has no log until the next transaction. An epoch change does not count.
  const isInSnapshot = zxid !== undefined && zxid <= snapshotZxid
  const lacksLogs = !hasLogs && zxid !== undefined && !isInSnapshot && counterOf(zxid) > 0n
  // If the process was not found, the files may not belong to the server that reported the zxid.
  if ((lacksLogs && survey.process !== undefined) || (!hasLogs && logsIn(versionDirs.snapshots, true).length > 0)) {
    const problem = `server ${id} has no transaction log in ${versionDirs.logs.path}, and would lose the transactions it acknowledged`
    return no('moved-data', problem, `Check dataLogDir. ${MOVE_DATA}`)
  }
  if (lacksLogs) return unknown('no transaction log and no process were found')
  // Files in a directory that the server does not use may be an old copy.
  const isUnchanged = survey.process?.startedAtMs !== undefined && !predatesConfig(survey)
  const isStopped = answer === null && survey.state === 'absent'
  const isCurrent = compared[1] === 'same' || isUnchanged || (hasLogs ? isStopped : isInSnapshot)
  return passIfExamined([
    ...checkItems,
    checkItem(versionDirs.logs.path, isCurrent, 'the server does not report its directories'),
  ])
}

/** Applies the startup checks that need only file names, file modes and the epochs. */
export function judgeDataFiles(evidence: DataEvidence): Outcome {
  const { id, answer, release, survey, next } = evidence
  const versionDirs = versionDirectoriesOf(evidence)
  // The settings decide which directories are used, and whether logs alone are enough.
  if (typeof next === 'string') return unknown(next)
  if (versionDirs === undefined) return unknown(NOT_LISTED)
  const properties = new Map([
    ...[...next.config.flags.values()].map(({ key, value }) => [key, value] as const),
    ...[...next.config.settings.values()].map(({ key, value }) => [`zookeeper.${key}`, value] as const),
  ])
  const settings = loaderSettings(release, roleOf(evidence), properties)
  const doctor = `Run "zkops data doctor --config ${next.config.file} --server ${release.name}" on that host`
  const rejected = (cause: string, remedy = doctor): Outcome =>
    no('data-rejected', `server ${id} would not start with ${release.name}: ${cause}`, remedy)

  const [mixed] = settings.checksMixed ? mixedDirectories(versionDirs) : []
  if (mixed !== undefined) return rejected(`${mixed.path} has ${mixed.kind}, which belong in the other directory`)
  const [logs, snapshots] = [
    logsIn(versionDirs.logs, settings.longNames),
    snapshotsIn(versionDirs.snapshots, settings.longNames),
  ]
  if (snapshots.length === 0 && needsSnapshot(logs, settings)) {
    return rejected(`${versionDirs.snapshots.path} has no snapshot, but there are log entries`)
  }
  const listed = KEYS.flatMap((key) =>
    survey[key]!.dataFiles!.map((one) => [posix.join(survey[key]!.path, 'version-2', one.name), one.readable] as const),
  )
  const readable = new Map(listed)
  // A server skips snapshots it cannot open, and replays from the last log that starts at or before the loaded one.
  const snapshot = snapshots.find(({ file }) => readable.get(file)!.answer !== 'no') ?? snapshots[0]
  const first = logs.findLastIndex(({ nameZxid }) => nameZxid <= (snapshot?.nameZxid ?? 0n))
  const checkItems = [...configuredDirectories(evidence)]
  for (const { file } of [...(snapshot ? [snapshot] : []), ...logs.slice(Math.max(0, first))]) {
    const permission = readable.get(file)!
    if (permission.answer === 'no') return rejected(`cannot read ${file}: ${permission.why}`, 'Correct the owner')
    checkItems.push(checkItem(file, permission.answer === 'yes', UNKNOWN_USER))
  }
  if (settings.role === 'standalone') return passIfExamined(checkItems)
  // The epoch files are read after the server's zxid, but before the listing, which an election may have changed.
  const fallbackZxid = survey.state === 'absent' ? (snapshot?.nameZxid ?? 0n) : 0n
  // The epoch files are in the snapshot directory, but the survey reads them only from dataDir.
  const isSurveyed = nextDirectories(evidence).snapshots!.path === survey.dataDir!.path
  const epochs = isSurveyed ? epochStartOf(survey, answer?.zxid ?? fallbackZxid, release) : undefined
  if (epochs?.outcome === 'refuses') return rejected(epochs.message)
  return passIfExamined([
    ...checkItems,
    checkItem('the epoch files', epochs !== undefined, 'cannot read the epoch files'),
  ])
}

export const UNKNOWN_USER = 'the permissions of the server are unknown'

export function judgeDisks(evidence: DataEvidence): Outcome {
  const { id, answer, survey } = evidence
  const directories = KEYS.flatMap((key) => survey[key] ?? [])
  for (const { path, disk, store } of directories) {
    if (store.writable.answer === 'no') {
      return no(
        'disk',
        `server ${id} cannot write to ${store.path}: ${store.writable.why}`,
        'Make the directory writable',
      )
    }
    if (disk !== undefined && (disk.freeBytes < FULL_DISK_BYTES || disk.freeInodes === 0)) {
      const free = disk.freeInodes === 0 ? 'no free inodes' : `${disk.freeBytes} bytes free`
      const remedy = 'Free space first, for example with "zkops data purge" on that host'
      return no('disk', `the disk of ${path} on server ${id} is full (${free})`, remedy)
    }
  }
  const checkItems = directories.flatMap(({ disk, store }) => [
    checkItem(`the disk of ${store.path}`, disk !== undefined, 'the free space is not reported'),
    checkItem(store.path, store.writable.answer === 'yes', UNKNOWN_USER),
  ])
  const bytes = answer?.metrics.get('approximate_data_size') ?? 0
  const free = Math.min(...directories.flatMap(({ disk }) => disk?.freeBytes ?? []))
  const warning = free < bytes ? `server ${id} has ${free} bytes free and ${bytes} bytes of data` : undefined
  return passIfExamined([...configuredDirectories(evidence), ...checkItems], warning)
}
