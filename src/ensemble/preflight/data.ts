/*
 * The evidence that data-directory.ts, data-files.ts and disks.ts share: the directories that a member will use at its
 * next start, and its access to them. A gap is the reason why something was not examined. Pure.
 */

import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import type { AccessVerdict } from '../../datadir/access/obstacles.ts'
import { accessAdvice } from '../../datadir/access/remedies.ts'
import type { StartEvidence } from '../../datadir/access/start-evidence.ts'
import type { DirectoryListing } from '../../datadir/startup/listing.ts'
import { directoriesByUse, type Role } from '../../datadir/startup/settings.ts'
import type { Directory, Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart, type NextStart, type UnknownStart } from '../../hosts/survey/next-start.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { SurveyedServer } from '../stop/directories.ts'
import { type CheckItem, checkItem } from './answer.ts'

export interface DataEvidence extends SurveyedServer {
  readonly release: Release
  readonly isReleaseUnknown?: boolean
  readonly next: NextStart | UnknownStart
}

const KEYS = ['dataDir', 'dataLogDir'] as const
export const NOT_LISTED = 'cannot list the data directory'

export const dataNames = (directory: Directory | undefined): readonly string[] | undefined =>
  directory?.dataFiles?.map(({ name }) => name).filter((name) => /^(log|snapshot)\.[0-9a-f]/i.test(name))

export const hasData = (directory: Directory | undefined): boolean => (dataNames(directory)?.length ?? 0) > 0

/** The survey falls back on the directories in use, which may differ from those of the next start. */
export function directoryCheckItems({ survey, next }: DataEvidence): readonly CheckItem[] {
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

export const nextDirectories = (evidence: DataEvidence): Record<'snapshots' | 'logs', Directory | undefined> =>
  directoriesByUse(evidence.release, roleOf(evidence), evidence.survey.dataDir, evidence.survey.dataLogDir)

export type VersionDirectories = Record<'snapshots' | 'logs', DirectoryListing>

/** The two version-2 directories as the server would use them. Undefined if one cannot be listed. */
export function versionDirectoriesOf(evidence: DataEvidence): VersionDirectories | undefined {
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

const GAPS = { permission: SETUP_GAPS.noUser, files: NOT_LISTED, space: 'the free space is not reported' } as const

export const gapsOf = ({ unknowns }: AccessVerdict): readonly CheckItem[] =>
  unknowns.map(({ path, fact }) => ({ subject: path, gap: GAPS[fact] }))

export function startEvidenceOf(evidence: DataEvidence): StartEvidence | undefined {
  const { snapshots, logs } = nextDirectories(evidence)
  const { release, answer } = evidence
  if (snapshots === undefined || logs === undefined) return undefined
  return { release, role: roleOf(evidence), snapshots, logs, lastZxid: answer?.zxid ?? undefined }
}

export function accessRemedy({ obstacles }: AccessVerdict, survey: Survey, otherwise: string): string {
  const directories = [survey.dataDir, survey.dataLogDir].filter((directory) => directory !== undefined)
  const instruct = (script: string): string => `Run "${script}" as root on that host`
  return accessAdvice(obstacles, survey.user, directories, instruct) ?? otherwise
}
