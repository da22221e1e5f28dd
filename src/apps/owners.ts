/* Finds the applications that own a path. Above the path, only the znodes that identify an application are read. */

import { ascending } from '../support/bigint.ts'
import { isWithin } from '../support/znode-path.ts'
import type { TreeSource } from '../znodes/source.ts'
import type { Application } from './application.ts'
import { findAll } from './detect.ts'
import { createSkipFilter } from './owner-walk.ts'
import { Report } from './report.ts'
import { surveyTree } from './survey.ts'

export type Owner = Pick<Application, 'kind' | 'path' | 'type' | 'running'>

/** The applications at or below the path, and those that contain it. Sorted by path. */
export function applicationsOwning(source: TreeSource, path: string): Promise<readonly Owner[]> {
  return surveyForOwners(source, path, createSkipFilter(path))
}

/** Only the applications that contain the path. Nothing below the path is read. */
export async function applicationsAbove(source: TreeSource, path: string): Promise<readonly Owner[]> {
  const skip = createSkipFilter(path)
  const owners = await surveyForOwners(
    source,
    path,
    (otherPath) => (otherPath !== path && isWithin(otherPath, path)) || skip(otherPath),
  )
  return owners.filter((owner) => !isWithin(owner.path, path) && isWithin(path, owner.path))
}

async function surveyForOwners(
  source: TreeSource,
  path: string,
  skip: (path: string) => boolean,
): Promise<readonly Owner[]> {
  let survey = await surveyTree(source, '/', skip)
  // An unreadable ancestor hides the path from a walk that starts at the root, so the walk restarts at the path.
  if (survey === 'missing' || survey.unreadable.some((otherPath) => otherPath !== path && isWithin(path, otherPath))) {
    survey = await surveyTree(source, path, skip)
  }
  if (survey === 'missing') return []

  const { inspectable, others } = await findAll(survey, new Report())
  const isAffected = (application: Application): boolean =>
    isWithin(application.path, path) ||
    application.subtrees.some((node) => isWithin(path, node.path) || isWithin(node.path, path))
  return [...inspectable.map(({ application }) => application), ...others]
    .filter(isAffected)
    .map((owner) => ({ kind: owner.kind, path: owner.path, type: owner.type, running: owner.running }))
    .sort((a, b) => ascending(a.path, b.path))
}
