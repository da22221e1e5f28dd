/*
 * Limits the walk that finds the applications that own a target path. It reads the target's ancestors and subtree. Of
 * the rest, it reads only the target's siblings and the signature znodes, which identify an application. Long lists of
 * those are sampled.
 */

import { isWithin, parentPath } from '../support/znode-path.ts'
import { KAZOO_LOCK_SUFFIX } from './recipes/names.ts'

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

/** The filter counts the sampled children of each directory, so its result depends on earlier calls. */
export function createSkipFilter(target: string): (path: string) => boolean {
  const sampledCounts = new Map<string, number>()
  return (path) => {
    const treatment = treatmentOf(path, target)
    if (treatment !== 'sample') return treatment === 'skip'

    const parent = parentPath(path)
    const count = (sampledCounts.get(parent) ?? 0) + 1
    sampledCounts.set(parent, count)
    return count > SAMPLED_CHILDREN
  }
}

function treatmentOf(path: string, target: string): 'read' | 'sample' | 'skip' {
  const isTargetOrAncestor = isWithin(target, path)
  if (isTargetOrAncestor) return 'read'
  const isDescendant = isWithin(path, target)
  if (isDescendant) return KAFKA_TOPIC.test(path) ? 'skip' : 'read'
  // The wait queue of a kazoo semaphore is next to the semaphore, so it is read if the semaphore contains the target.
  if (path.endsWith(KAZOO_LOCK_SUFFIX) && isWithin(target, path.slice(0, -KAZOO_LOCK_SUFFIX.length))) return 'read'

  const signature = findSignaturePath(path, target)
  if (signature === undefined) {
    const isSibling = parentPath(path) === parentPath(target)
    return isSibling ? 'sample' : 'skip'
  }
  const mayBeInLongList = signature.includes('/') && !signature.startsWith('brokers/')
  return mayBeInLongList ? 'sample' : 'read'
}

/** Returns `path` relative to an ancestor that it shares with `target`, if that relative path matches `SIGNATURE`. */
function findSignaturePath(path: string, target: string): string | undefined {
  for (let ancestor = parentPath(path); ; ancestor = parentPath(ancestor)) {
    const relative = path.slice(ancestor === '/' ? 1 : ancestor.length + 1)
    if (isWithin(target, ancestor) && SIGNATURE.test(relative)) return relative
    if (ancestor === '/') return undefined
  }
}
