/* Finds, in a survey, the directories that a running server uses. Its zoo.cfg may name others by now. Pure. */
import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import { directoriesByUse } from '../../datadir/startup/settings.ts'
import type { Directory, Survey } from '../../hosts/survey/model.ts'
import { predatesConfig } from '../../hosts/survey/next-start.ts'
import { withoutVersion } from '../../hosts/survey/survey.ts'
import type { MemberResponse } from '../../net/observe/model.ts'

export interface SurveyedServer {
  readonly id: number
  /** The response of the server from before the survey, or null if it does not respond. */
  readonly answer: MemberResponse | null
  readonly survey: Survey
}

export interface UsedDirectories {
  readonly snapshots: Directory
  readonly logs: Directory
  /** They were taken from a zoo.cfg that has changed since the start. */
  readonly isAssumed: boolean
}

/**
 * The absolute path that the server reports for its snapshots (dataDir) or its transaction logs (dataLogDir). For the
 * logs, the fallback is the directory of the log that the process has open. Undefined if the path is unknown.
 */
export function pathInUse({ answer, survey }: SurveyedServer, key: 'dataDir' | 'dataLogDir'): string | undefined {
  const reportedPath = withoutVersion(answer?.settings.get(key) ?? null)
  if (reportedPath.startsWith('/')) return reportedPath
  return key === 'dataLogDir' ? survey.process?.logDirectory : undefined
}

/**
 * Whether the survey sees the directory as the server does. A missing directory may only mean that `exec` runs outside
 * the server's container. It therefore counts only with evidence from the process.
 */
export function isVisible({ store, dataFiles, myid }: Directory, { process, absent }: Survey): boolean {
  if (myid !== undefined || (dataFiles !== undefined && !store.isMissing)) return true
  // `openFiles` is known only to a user who may list the descriptors of the process. That user may also look into its
  // root directory, so a path that was found absent is absent for the server too.
  if (process?.openFiles !== undefined && absent.includes(store.path)) return true
  return process !== undefined && (process.sharesMounts || process.openLogs.some(({ isDeleted }) => isDeleted))
}

/**
 * Whether the surveyed directories belong to this server. A server is identified by its myid or its process. A
 * standalone server needs no myid, and ignores one.
 */
export function seesOwnFiles({ id, answer, survey }: SurveyedServer): boolean {
  const { directories, process, configSource } = survey
  if (directories.some(({ myid }) => myid === id)) return true
  const isStandalone = answer?.state === 'standalone'
  // A guessed configuration proves nothing, and a different myid means that the files are another member's.
  if (configSource === 'guessed' || (!isStandalone && directories.some(({ myid }) => myid !== undefined))) return false
  const isIdentified = process !== undefined || (isStandalone && survey.state === 'unknown')
  return isIdentified && directories.some((directory) => isVisible(directory, survey))
}

function findSurveyedDirectory(server: SurveyedServer, key: 'dataDir' | 'dataLogDir'): Directory | undefined {
  const usedPath = pathInUse(server, key)
  if (usedPath === undefined) return undefined
  return server.survey.directories.find(({ path }) => posix.resolve(path) === posix.resolve(usedPath))
}

/** Prefers the directories that the server is seen to use over those in zoo.cfg. Undefined if either is unknown. */
export function directoriesInUse(server: SurveyedServer, release: Release): UsedDirectories | undefined {
  const { survey, answer } = server
  const role = answer?.state === 'standalone' ? 'standalone' : 'quorum'
  const configured = directoriesByUse(release, role, survey.dataDir, survey.dataLogDir)
  const usedSnapshots = findSurveyedDirectory(server, 'dataDir')
  const usedLogs = findSurveyedDirectory(server, 'dataLogDir')

  // If one directory has both kinds of files, an open log also shows where the snapshots are.
  const impliedSnapshots = configured.snapshots === configured.logs ? usedLogs : undefined
  const observedSnapshots = usedSnapshots ?? impliedSnapshots
  const snapshots = observedSnapshots ?? configured.snapshots
  const logs = usedLogs ?? configured.logs
  const isAssumed = (usedSnapshots === undefined || usedLogs === undefined) && predatesConfig(survey)
  if (snapshots === undefined || logs === undefined) return undefined
  return { snapshots, logs, isAssumed }
}
