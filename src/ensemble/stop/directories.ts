/* Finds, in a survey, the directories that a running server uses. Its zoo.cfg may name others by now. Pure. */
import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import { directoriesByUse } from '../../datadir/startup/settings.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { predatesConfig } from '../preflight/next-start.ts'
import type { Directory, Survey } from '../survey/model.ts'
import { withoutVersion } from '../survey/survey.ts'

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

/** A server reports its snapshot directory as dataDir, and its transaction log directory as dataLogDir. */
export function pathInUse({ answer, survey }: SurveyedServer, key: 'dataDir' | 'dataLogDir'): string | undefined {
  const reported = withoutVersion(answer?.settings.get(key) ?? null)
  if (reported.startsWith('/')) return reported
  return key === 'dataLogDir' ? survey.process?.logDirectory : undefined
}

/** A missing directory may only mean that `exec` runs outside the server's container. */
export function isVisible({ store, dataFiles, myid }: Directory, { process, absent }: Survey): boolean {
  if (myid !== undefined || (dataFiles !== undefined && !store.isMissing)) return true
  // A user who may list the descriptors of a process may also look into its root directory.
  if (process?.openFiles !== undefined && absent.includes(store.path)) return true
  return process !== undefined && (process.sharesMounts || process.openLogs.some(({ isDeleted }) => isDeleted))
}

/** A server is identified by its myid or its process. A standalone server needs no myid, and ignores one. */
export function seesOwnFiles({ id, answer, survey }: SurveyedServer): boolean {
  const { directories, process, configSource } = survey
  if (directories.some(({ myid }) => myid === id)) return true
  const isStandalone = answer?.state === 'standalone'
  if (configSource === 'guessed' || (!isStandalone && directories.some(({ myid }) => myid !== undefined))) return false
  const isIdentified = process !== undefined || (isStandalone && survey.state === 'unknown')
  return isIdentified && directories.some((directory) => isVisible(directory, survey))
}

function directoryInUse(server: SurveyedServer, key: 'dataDir' | 'dataLogDir'): Directory | undefined {
  const used = pathInUse(server, key)
  if (used === undefined) return undefined
  return server.survey.directories.find(({ path }) => posix.resolve(path) === posix.resolve(used))
}

export function directoriesInUse(server: SurveyedServer, release: Release): UsedDirectories | undefined {
  const { survey, answer } = server
  const role = answer?.state === 'standalone' ? 'standalone' : 'quorum'
  const configured = directoriesByUse(release, role, survey.dataDir, survey.dataLogDir)
  const usedSnapshots = directoryInUse(server, 'dataDir')
  const usedLogs = directoryInUse(server, 'dataLogDir')

  // If one directory has both kinds of files, an open log also shows where the snapshots are.
  const impliedSnapshots = configured.snapshots === configured.logs ? usedLogs : undefined
  const observed = usedSnapshots ?? impliedSnapshots
  const snapshots = observed ?? configured.snapshots
  const logs = usedLogs ?? configured.logs
  const isAssumed = (usedSnapshots === undefined || usedLogs === undefined) && predatesConfig(survey)
  if (snapshots === undefined || logs === undefined) return undefined
  return { snapshots, logs, isAssumed }
}
