/*
 * Detects a data directory that was emptied, or that zoo.cfg no longer names. The `answer` of a member is its
 * response, or null if it does not respond. Pure.
 */

import { posix } from 'node:path'
import { type DirectoryListing, logsIn, snapshotsIn } from '../../datadir/startup/listing.ts'
import { predatesConfig } from '../../hosts/survey/next-start.ts'
import { pathInUse } from '../stop/directories.ts'
import type { StopVerdict } from '../stop/verdict.ts'
import { checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'
import {
  type DataEvidence,
  dataNames,
  directoryCheckItems,
  hasData,
  NOT_LISTED,
  nextDirectories,
  roleOf,
  versionDirectoriesOf,
} from './data.ts'

const RESTORE_SETTING = 'Restore the setting that the running server uses'

/** Also counts names with a suffix, such as snapshot.5.gz, whichever release reads them. */
const WITH_LONG_NAMES = true

type DirectoryComparison = { readonly kind: 'same' | 'unknown' } | { readonly kind: 'moved'; readonly fault: Outcome }

/** Compares the directory that the server uses with that of its next start. */
function compareDirectory(evidence: DataEvidence, key: 'dataDir' | 'dataLogDir'): DirectoryComparison {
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
  return { kind: 'moved', fault: no('moved-data', problem, RESTORE_SETTING) }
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
    return isNewServer(evidence, stop) || isStandalone ? passIfExamined(checkItems) : emptyDataFault(id)
  }

  const hasLogs = logsIn(versionDirs.logs, WITH_LONG_NAMES).length > 0
  if (!hasLogs && logsIn(versionDirs.snapshots, WITH_LONG_NAMES).length > 0) {
    const problem = `server ${id} has no transaction log in ${versionDirs.logs.path}, and would lose the transactions it acknowledged`
    return no('moved-data', problem, `Check dataLogDir. ${RESTORE_SETTING}`)
  }

  const isCurrent = logDirChange.kind === 'same' || areFilesCurrent(evidence, versionDirs.snapshots, hasLogs)
  return passIfExamined([
    ...checkItems,
    checkItem(versionDirs.logs.path, isCurrent, 'the server does not report its directories'),
  ])
}

function emptyDataFault(id: number): Outcome {
  return no(
    'empty-data',
    `the data directory of server ${id} is empty: it has lost the transactions it acknowledged`,
    'Check the mount of its data directory. If the files are lost, see: zkops help replace-a-dead-disk',
  )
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
