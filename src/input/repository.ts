/* Recognizes a backup repository among the paths and flags of a command. */

import type { RepositorySource } from '../backup/source.ts'
import { isRepository } from '../datadir/file-kind.ts'
import { ZkopsError } from '../support/errors.ts'
import type { DataRequest } from './open.ts'

const TIMELINE_SUFFIX = /@timeline-(\d+)$/

/** Whether a path has the form s3://BUCKET, REPO or REPO@timeline-N. */
export function isRepositoryPath(path: string): boolean {
  return path.startsWith('s3://') || isRepository(path.replace(TIMELINE_SUFFIX, ''))
}

/** The repository that a path names, without its timeline. Undefined for any other path. */
export function repositoryAt(path: string | undefined): string | undefined {
  if (!path || !isRepositoryPath(path)) return undefined
  return path.replace(TIMELINE_SUFFIX, '')
}

function timelineIn(path: string | undefined): number | undefined {
  const digits = path?.match(TIMELINE_SUFFIX)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/** Returns undefined if the input is not a repository. Throws `usage` if a repository is combined with files. */
export function repositorySource(
  paths: readonly string[],
  { repository = {}, config, logDir, juteMaxbuffer }: DataRequest & { readonly juteMaxbuffer: number },
): RepositorySource | undefined {
  const path = repository.repo === undefined ? paths.find(isRepositoryPath) : undefined
  const repo = repository.repo ?? path?.replace(TIMELINE_SUFFIX, '')
  if (repo === undefined) {
    rejectRepositoryFlags(repository)
    return undefined
  }
  const otherInput = [...paths, config, logDir].find((input) => input !== undefined && input !== path)
  if (otherInput !== undefined) {
    throw new ZkopsError('usage', `cannot read both ${path ?? '--repo'} and "${otherInput}": pass one of them`)
  }

  const timeline = repository.timeline ?? timelineIn(path)
  const usesFlags = path === undefined || repository.timeline !== undefined
  return { ...repository, repo, juteMaxbuffer, timeline, path: usesFlags ? undefined : repo }
}

/** Throws `usage` for a flag that applies only to a repository. */
function rejectRepositoryFlags({ endpoint, identity, timeline }: NonNullable<DataRequest['repository']>): void {
  for (const [flag, value] of Object.entries({ 's3-endpoint': endpoint, identity, timeline })) {
    if (value !== undefined) throw new ZkopsError('usage', `--${flag} requires --repo`)
  }
}
