/* Finds the applications that own a path. Above the path, only the znodes that identify an application are read. */
import { isWithin, parentPath } from '../support/znode-path.ts'
import type { TreeSource } from '../znodes/source.ts'
import type { Application } from './application.ts'
import { findAll } from './detect.ts'
import { compareText } from './node.ts'
import { KAZOO_LOCK_SUFFIX } from './recipes/names.ts'
import { Report } from './report.ts'
import { surveyTree } from './survey.ts'

export type Owner = Pick<Application, 'kind' | 'path' | 'type' | 'running'>

/** The znodes that detection needs, relative to the root of an application. */
const SIGNATURE = new RegExp(
  `^(${[
    // Kafka
    'brokers(/(ids|topics|seqid))?|controller_epoch|config|admin|isr_change_notification',
    // HBase
    'rs|master|hbaseid|backup-masters|draining|splitWAL',
    // Hadoop
    'ActiveStandbyElectorLock|ActiveBreadCrumb|RMAppRoot|ZKDTSMMasterKeyRoot',
    // Recipes, and directories of live members
    '(workers|providers|consumers|locks|leases|taken|live_nodes|available|members)(/[^/]+)?|entries|tasks|assign',
    // Solr, Patroni, Pulsar and BookKeeper
    'collections|overseer_elect|LAYOUT|managed-ledgers|loadbalance(/brokers(/[^/]+)?)?|initialize',
    'bookies|counters|ledgers|cookies|INSTANCEID|admin/(clusters|policies|partitioned-topics)',
    // ClickHouse
    'metadata|columns|log|blocks|block_numbers|replicas(/[^/]+(/is_active)?)?',
  ].join('|')})$`,
)

const KAFKA_TOPIC = /\/brokers\/topics\/[^/]+$/

/** A few children are enough to recognize a recipe and to see whether it is in use. */
const SAMPLED_CHILDREN = 20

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
    .sort((a, b) => compareText(a.path, b.path))
}

/** Skips everything except the target's ancestors and subtree, and a sample of the znodes that identify an owner. */
function createSkipFilter(target: string): (path: string) => boolean {
  const childCounts = new Map<string, number>()
  /** Counts one more child of `parent`, and returns whether it is still within the sample. */
  const admitToSample = (parent: string): boolean => {
    const count = (childCounts.get(parent) ?? 0) + 1
    childCounts.set(parent, count)
    return count <= SAMPLED_CHILDREN
  }

  return (path) => {
    // The target and its ancestors are always read. So are its descendants, except for Kafka's topics.
    if (isWithin(target, path)) return false
    if (isWithin(path, target)) return KAFKA_TOPIC.test(path)
    const parent = parentPath(path)
    // The wait queue of a kazoo semaphore is next to the semaphore, so it is read if the semaphore contains the target.
    if (path.endsWith(KAZOO_LOCK_SUFFIX) && isWithin(target, path.slice(0, -KAZOO_LOCK_SUFFIX.length))) return false

    // Of the rest, only signature znodes and the target's siblings are read. Long lists of children are sampled.
    const signature = findSignaturePath(path, target)
    if (signature === undefined) {
      const isSibling = parent === parentPath(target)
      return !isSibling || !admitToSample(parent)
    }
    const isAlwaysRead = !signature.includes('/') || signature.startsWith('brokers/')
    return !isAlwaysRead && !admitToSample(parent)
  }
}

/** Returns `path` relative to an ancestor that it shares with `target`, if that relative path matches `SIGNATURE`. */
function findSignaturePath(path: string, target: string): string | undefined {
  for (let ancestor = parentPath(path); ; ancestor = parentPath(ancestor)) {
    const relative = path.slice(ancestor === '/' ? 1 : ancestor.length + 1)
    if (isWithin(target, ancestor) && SIGNATURE.test(relative)) return relative
    if (ancestor === '/') return undefined
  }
}
