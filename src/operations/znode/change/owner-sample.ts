/*
 * Detects the applications that own znodes in a subtree that is to be deleted. Detection keeps its tree in memory, so
 * it gets a sample in which long child lists are cut. The required paths are those that the sample always contains.
 */

import type { Owner } from '../../../apps/owners.ts'
import type { Session } from '../../../net/client/types.ts'
import { noProgress } from '../../../support/progress.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { liveTree } from '../../../znodes/live/source.ts'
import type { PlanContext } from './plan-context.ts'

/** The limit for each child list outside the deleted subtree. */
const MAX_CHILDREN_OUTSIDE = 2000
/** The total number of znodes that are listed inside the deleted subtree. */
const SAMPLED_ZNODES = 2000
/** The number of planned deletes whose paths are always in the sample. */
const SAMPLED_DELETES = 20
/** The root of an application has few children, and is recognized only if all of them are listed. */
const MAX_APP_ROOT_CHILDREN = 50

export async function sampledOwners({
  connection,
  data: { path },
  planner,
  edits,
}: PlanContext): Promise<readonly Owner[]> {
  const { applicationsOwning } = await import('../../../apps/owners.ts')
  const { real } = connection
  // The sample always includes ephemerals, because they show that an application is running.
  const deletedPaths = edits.phases.delete.first.slice(0, SAMPLED_DELETES).map((edit) => edit.path)
  const requiredPaths = [path, ...planner.observed.ephemerals.first, ...deletedPaths].map(real)
  return connection.read((session) => {
    const children = sampledChildren(session, real(path), requiredPaths)
    return applicationsOwning(liveTree({ session: { ...session, children }, real, findings: [] }, noProgress), path)
  })
}

/** Lists children as the session does, but reduces a long list to the names that lead to `requiredPaths`. */
function sampledChildren(session: Session, subtree: string, requiredPaths: readonly string[]): Session['children'] {
  let remainingZnodes = SAMPLED_ZNODES
  const limitFor = (isInside: boolean): number => (isInside ? Math.max(remainingZnodes, 0) : MAX_CHILDREN_OUTSIDE)
  return async (parent) => {
    const stat = await session.exists(parent)
    if (stat === null) return session.children(parent)

    const isInside = isWithin(parent, subtree)
    if (stat.numChildren > limitFor(isInside)) {
      const names = requiredChildren(parent, requiredPaths)
      // A short list that leads to a required path may be an application's root, so it is listed despite the limit.
      if (names.length === 0 || stat.numChildren > MAX_APP_ROOT_CHILDREN) return { names, stat }
    }
    if (isInside) remainingZnodes -= stat.numChildren
    return stat.numChildren === 0 ? { names: [], stat } : session.children(parent)
  }
}

function requiredChildren(parent: string, requiredPaths: readonly string[]): string[] {
  const nameStart = parent === '/' ? 1 : parent.length + 1
  const descendants = requiredPaths.filter((path) => path !== parent && isWithin(path, parent))
  return [...new Set(descendants.map((path) => path.slice(nameStart).split('/', 1)[0]!))]
}
