/* Whether a member's data directories and disks let it start and rejoin. It applies the rules of datadir/startup/. Pure. */

import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import { type AccessVerdict, judgeReads, judgeWrites } from '../../datadir/access/obstacles.ts'
import { accessCommands } from '../../datadir/access/remedies.ts'
import type { StartEvidence } from '../../datadir/access/start-evidence.ts'
import { mixedDirectories } from '../../datadir/startup/directory-checks.ts'
import { type DirectoryListing, logsIn, snapshotsIn } from '../../datadir/startup/listing.ts'
import { directoriesByUse, loaderSettings, needsSnapshot, type Role } from '../../datadir/startup/settings.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { type CommandTarget, memberCommand } from '../member-command.ts'
import { pathInUse, type SurveyedServer } from '../stop/directories.ts'
import type { StopVerdict } from '../stop/verdict.ts'
import { epochStartOf } from '../survey/epochs.ts'
import type { Directory, Survey } from '../survey/model.ts'
import { type CheckItem, checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'
import { isUnknownStart, type NextStart, predatesConfig, propertiesOf, type UnknownStart } from './next-start.ts'

export interface DataEvidence extends SurveyedServer {
  readonly release: Release
  readonly isReleaseUnknown?: boolean
  readonly next: NextStart | UnknownStart
}

const KEYS = ['dataDir', 'dataLogDir'] as const
const NOT_LISTED = 'cannot list the data directory'
const MOVE_DATA = 'Restore the setting that the running server uses'

/** Also counts names with a suffix, such as snapshot.5.gz, whichever release reads them. */
const WITH_LONG_NAMES = true

const dataNames = (directory: Directory | undefined): readonly string[] | undefined =>
  directory?.dataFiles?.map(({ name }) => name).filter((name) => /^(log|snapshot)\.[0-9a-f]/i.test(name))

export const hasData = (directory: Directory | undefined): boolean => (dataNames(directory)?.length ?? 0) > 0

/** The survey falls back on the directories in use, which may differ from those of the next start. */
function directoryCheckItems({ survey, next }: DataEvidence): readonly CheckItem[] {
  if (isUnknownStart(next)) return [{ subject: 'zoo.cfg', gap: next }]
  const { settings } = next.config
  return KEYS.map((key) => {
    const path = (settings.get(key) ?? settings.get('dataDir'))?.value ?? key
    const surveyedPath = survey[key]?.path
    // A relative path in zoo.cfg is the end of the surveyed path.
    const isExamined = surveyedPath === path || surveyedPath?.endsWith(`/${path}`) === true
    return checkItem(path, isExamined, `the ${key} of zoo.cfg was not examined`)
  })
}

/** A server that does not respond is standalone if its zoo.cfg has no server list. */
export function roleOf({ answer, next }: Pick<DataEvidence, 'answer' | 'next'>): Role {
  if (answer !== null) return answer.state === 'standalone' ? 'standalone' : 'quorum'
  return !isUnknownStart(next) && next.list === null ? 'standalone' : 'quorum'
}

const nextDirectories = (evidence: DataEvidence): Record<'snapshots' | 'logs', Directory | undefined> =>
  directoriesByUse(evidence.release, roleOf(evidence), evidence.survey.dataDir, evidence.survey.dataLogDir)

/** The two version-2 directories as the server would use them. Undefined if one cannot be listed. */
function versionDirectoriesOf(evidence: DataEvidence): Record<'snapshots' | 'logs', DirectoryListing> | undefined {
  const next = nextDirectories(evidence)
  const snapshots = versionListing(next.snapshots)
  const logs = versionListing(next.logs)
  if (snapshots === undefined || logs === undefined) return undefined
  return { snapshots, logs }
}

function versionListing(directory: Directory | undefined): DirectoryListing | undefined {
  if (directory?.dataFiles === undefined) return undefined
  const names = directory.dataFiles.map(({ name }) => name)
  return { path: posix.join(directory.path, 'version-2'), state: 'there', names }
}

type DirectoryComparison = { readonly kind: 'same' | 'unknown' } | { readonly kind: 'moved'; readonly fault: Outcome }

/** Compares the directory that the server uses with that of its next start. */
function compareDirectory(evidence: DataEvidence, key: (typeof KEYS)[number]): DirectoryComparison {
  const { id, survey } = evidence
  const usedPath = pathInUse(evidence, key)
  const next = nextDirectories(evidence)[key === 'dataDir' ? 'snapshots' : 'logs']
  if (usedPath === undefined || next === undefined) return { kind: 'unknown' }
  if (posix.resolve(usedPath) === posix.resolve(next.path)) return { kind: 'same' }

  const currentNames = dataNames(survey.directories.find(({ path }) => path === usedPath))
  const nextNames = dataNames(next)
  if (currentNames === undefined || nextNames === undefined) return { kind: 'unknown' }
  // Two paths that contain the same files are treated as the same directory.
  if (currentNames.every((name) => nextNames.includes(name))) return { kind: 'same' }

  const setting = survey.dataDir === survey.dataLogDir ? 'dataDir' : key
  const problem = `server ${id} would switch its ${setting} from ${usedPath} to ${next.path}, and lose the transactions it acknowledged`
  return { kind: 'moved', fault: no('moved-data', problem, MOVE_DATA) }
}

/**
 * Whether the next start uses the files that the member has written. If a voter restarts without transactions that it
 * acknowledged, a leader that lacks committed ones can be elected. `stop` says whether those files are complete.
 */
export function judgeDataDirectory(evidence: DataEvidence, stop: StopVerdict): Outcome {
  const { id, survey } = evidence
  const dataDirChange = compareDirectory(evidence, 'dataDir')
  const logDirChange = compareDirectory(evidence, 'dataLogDir')
  if (dataDirChange.kind === 'moved') return dataDirChange.fault
  if (logDirChange.kind === 'moved') return logDirChange.fault

  const versionDirs = versionDirectoriesOf(evidence)
  const isStandalone = roleOf(evidence) === 'standalone'
  const isOwnDirectory = isStandalone || survey.dataDir?.myid === id
  if (versionDirs === undefined || !isOwnDirectory) return unknown(NOT_LISTED)

  const checkItems = [
    ...directoryCheckItems(evidence),
    { subject: 'the files in use', gap: stop.answer === 'yes' ? undefined : stop.why },
  ]
  if (!hasData(survey.dataDir) && !hasData(survey.dataLogDir)) {
    // A standalone server that is down has nothing to lose.
    if (isNewServer(evidence, stop) || isStandalone) return passIfExamined(checkItems)
    return no(
      'empty-data',
      `the data directory of server ${id} is empty: it has lost the transactions it acknowledged`,
      'Check the mount of its data directory. If the files are lost, see: zkops help replace-a-dead-disk',
    )
  }

  const hasLogs = logsIn(versionDirs.logs, WITH_LONG_NAMES).length > 0
  if (!hasLogs && logsIn(versionDirs.snapshots, WITH_LONG_NAMES).length > 0) {
    const problem = `server ${id} has no transaction log in ${versionDirs.logs.path}, and would lose the transactions it acknowledged`
    return no('moved-data', problem, `Check dataLogDir. ${MOVE_DATA}`)
  }

  const isCurrent = logDirChange.kind === 'same' || areFilesCurrent(evidence, versionDirs.snapshots, hasLogs)
  return passIfExamined([
    ...checkItems,
    checkItem(versionDirs.logs.path, isCurrent, 'the server does not report its directories'),
  ])
}

/** A 3.4 server has no files until the first transaction. */
function isNewServer({ answer }: DataEvidence, stop: StopVerdict): boolean {
  return answer !== null && (stop.answer === 'yes' || answer.zxid === 0n)
}

/** For a server that does not report its directories. Files in a directory that it does not use may be an old copy. */
function areFilesCurrent({ answer, survey }: DataEvidence, snapshots: DirectoryListing, hasLogs: boolean): boolean {
  const runsWithThisConfig = survey.process?.startedAtMs !== undefined && !predatesConfig(survey)
  if (runsWithThisConfig) return true
  // A running server may write its logs elsewhere, so the logs are trusted only if it is known to be stopped.
  if (hasLogs) return answer === null && survey.state === 'absent'
  // A member that was synced by a snapshot has no log until the next transaction.
  return answer?.zxid != null && answer.zxid <= (snapshotsIn(snapshots, WITH_LONG_NAMES)[0]?.nameZxid ?? 0n)
}

/** Applies the startup checks that need only file names, file modes and the epochs. */
export function judgeDataFiles(evidence: DataEvidence): Outcome {
  const { id, answer, release, survey, next } = evidence
  const versionDirs = versionDirectoriesOf(evidence)
  // The settings decide which directories are used, and whether logs alone are enough.
  if (isUnknownStart(next)) return unknown(next)
  if (versionDirs === undefined) return unknown(NOT_LISTED)

  const settings = loaderSettings(release, roleOf(evidence), propertiesOf(next))
  const doctor = `Run "zkops data doctor --config ${next.config.file} --zookeeper ${release.name}" on that host`
  const rejected = (cause: string, remedy = doctor): Outcome =>
    no('data-rejected', `server ${id} would not start with ${release.name}: ${cause}`, remedy)
  // Old releases accept these layouts. Later ones exit, which costs nothing if the server is already down.
  const rejectedByRelease = (cause: string): Outcome =>
    evidence.isReleaseUnknown && answer === null && survey.state === 'absent'
      ? unknown(`the release is unknown, and ${cause}`)
      : rejected(cause)

  const mixedDirectory = settings.checksMixed ? mixedDirectories(versionDirs)[0] : undefined
  if (mixedDirectory !== undefined) {
    return rejectedByRelease(`${mixedDirectory.path} has ${mixedDirectory.kind}, which belong in the other directory`)
  }
  const logs = logsIn(versionDirs.logs, settings.longNames)
  const snapshots = snapshotsIn(versionDirs.snapshots, settings.longNames)
  if (snapshots.length === 0 && needsSnapshot(logs, settings)) {
    return rejectedByRelease(`${versionDirs.snapshots.path} has no snapshot, but there are log entries`)
  }

  const reads = judgeReads(startEvidenceOf(evidence)!)
  const unreadable = reads.obstacles.find(({ effect }) => effect !== 'risk')
  if (unreadable !== undefined) return rejected(unreadable.problem, accessRemedy(reads, survey, 'Correct the owner'))
  const snapshot = snapshots.find(({ file }) => !reads.obstacles.some(({ path }) => path === file))
  const checkItems = [...directoryCheckItems(evidence), ...gapsOf(reads)]
  if (settings.role === 'standalone') return passIfExamined(checkItems)

  const epochs = predictEpochCheck(evidence, snapshot?.nameZxid ?? 0n)
  if (epochs?.outcome === 'refuses') return rejected(epochs.message)
  return passIfExamined([
    ...checkItems,
    checkItem('the epoch files', epochs !== undefined, 'cannot read the epoch files'),
  ])
}

/** Undefined if the epoch files that the server would use were not read. */
function predictEpochCheck(evidence: DataEvidence, snapshotZxid: bigint): ReturnType<typeof epochStartOf> {
  const { answer, survey, release } = evidence
  // The epoch files are in the snapshot directory, but the survey reads them only from dataDir.
  if (nextDirectories(evidence).snapshots!.path !== survey.dataDir!.path) return undefined

  // An election may have added a snapshot after the epoch files were read, so only that of a stopped server counts.
  const fallbackZxid = survey.state === 'absent' ? snapshotZxid : 0n
  return epochStartOf(survey, answer?.zxid ?? fallbackZxid, release)
}

export const UNKNOWN_USER = SETUP_GAPS.noUser

const GAPS = { permission: UNKNOWN_USER, files: NOT_LISTED, space: 'the free space is not reported' } as const

const gapsOf = ({ unknowns }: AccessVerdict): readonly CheckItem[] =>
  unknowns.map(({ path, fact }) => ({ subject: path, gap: GAPS[fact] }))

function startEvidenceOf(evidence: DataEvidence): StartEvidence | undefined {
  const { snapshots, logs } = nextDirectories(evidence)
  const { release, answer } = evidence
  if (snapshots === undefined || logs === undefined) return undefined
  return { release, role: roleOf(evidence), snapshots, logs, lastZxid: answer?.zxid ?? undefined }
}

function accessRemedy({ obstacles }: AccessVerdict, { user, directories }: Survey, otherwise: string): string {
  const roots = directories.map(({ path }) => path)
  const commands = user === undefined ? [] : accessCommands(obstacles, user, roots)
  return commands.length === 0 ? otherwise : `Run "${commands.join(' && ')}" as root on that host`
}

export function judgeDisks(evidence: DataEvidence, target: CommandTarget | undefined): Outcome {
  const { id, answer, survey } = evidence
  const start = startEvidenceOf(evidence)
  if (start === undefined) return unknown(NOT_LISTED)
  const writes = judgeWrites(start)
  // A mere risk does not block the change, except that of a nearly full disk.
  const obstacle = writes.obstacles.find(({ effect, space }) => effect !== 'risk' || space !== undefined)
  if (obstacle !== undefined) {
    const purge = memberCommand('data purge --keep 3', target, id)
    const command = purge ? `"${purge}"` : '"zkops data purge" on that host'
    const remedy =
      obstacle.space === undefined
        ? accessRemedy(writes, survey, 'Make the directory writable')
        : `Free space first, for example with ${command}`
    return no('disk', `server ${id} ${obstacle.problem}`, remedy)
  }

  const bytes = answer?.metrics.get('approximate_data_size') ?? 0
  const freeBytes = Math.min(...[start.snapshots, start.logs].flatMap(({ disk }) => disk?.freeBytes ?? []))
  const warning = freeBytes < bytes ? `server ${id} has ${freeBytes} bytes free and ${bytes} bytes of data` : undefined
  const risks = writes.obstacles.map(({ path, problem }) => ({ subject: path, gap: `the server ${problem}` }))
  return passIfExamined([...directoryCheckItems(evidence), ...risks, ...gapsOf(writes)], warning)
}
