/*
 * The state of an election of Hadoop's ActiveStandbyElector.
 *
 * HDFS NameNodes and YARN ResourceManagers both use this elector for automatic failover. The winner creates the
 * ephemeral lock and fences the node that the persistent breadcrumb names. It then writes its own data to the
 * breadcrumb and becomes active, so a node counts as active only if both znodes name it.
 */

import type { Count } from '../support/json-types.ts'
import { ageOf, type Context, dateOf } from './application.ts'
import { covered, uncoveredIn } from './coverage.ts'
import { BREADCRUMB, LOCK } from './hadoop-electors.ts'
import type { TreeNode } from './node.ts'

export interface ElectorState {
  /** @description The id in ActiveStandbyElectorLock. */
  readonly elected: string | null
  readonly electedSince: Date | null
  /** @description The session that holds the lock. */
  readonly session: bigint | null
  /** @description The id in ActiveBreadCrumb. */
  readonly lastActive: string | null
  /** @description When that node became active. */
  readonly lastActivation: Date | null
  /** @description Activations since ActiveBreadCrumb was created. A graceful resignation deletes it. */
  readonly activations: Count | null
}

export const uncoveredInElector = uncoveredIn(covered(`${LOCK} ${BREADCRUMB}`))

export function electorState(
  directory: TreeNode,
  { elected, lastActive }: Pick<ElectorState, 'elected' | 'lastActive'>,
  context: Context,
  lock: TreeNode | undefined = directory.child(LOCK),
): ElectorState {
  const breadcrumb = directory.child(BREADCRUMB)?.znode?.stat
  return {
    elected,
    electedSince: ageOf(lock, context).since,
    session: lock?.session ?? null,
    lastActive,
    lastActivation: dateOf(breadcrumb?.mtime),
    // The first activation creates the breadcrumb. Each later one increments its version, read as unsigned.
    activations: breadcrumb === undefined ? null : (breadcrumb.version >>> 0) + 1,
  }
}
