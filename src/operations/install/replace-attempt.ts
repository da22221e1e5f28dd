/*
 * Decides how a replacement of the data relates to an interrupted one. If that one had begun to start the servers,
 * clients may have written, so it is continued: only the start and the checks remain. If it stopped while it put the
 * files, it is repeated with the same undo bundle, which has the files from before the first run.
 */

import { bundleId } from '../../change/files/undo-bundle.ts'
import { type JobData, unfinishedJob } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { holdsOnAll } from '../../change/install/site.ts'
import { launchOf } from '../../ensemble/restart/launch.ts'
import { isInQuorum } from '../../net/observe/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { MemberSite } from './member-site.ts'
import type { Members } from './members.ts'
import type { InstalledTree, Launches } from './proof.ts'
import type { Replacement } from './replacement.ts'

interface ReplacementData extends JobData {
  readonly tree: InstalledTree
  readonly launches?: Launches
}

/** How this run relates to an unfinished one. */
export interface Attempt {
  readonly data: ReplacementData
  /** An earlier run stopped while it replaced the files, so the members may have different data. */
  readonly isMixed: boolean
  /** An earlier run has replaced the files on all members, and has begun to start them. */
  readonly isContinued: boolean
  /** An earlier run has already moved files into this run's undo bundle. */
  readonly hasMoved: boolean
}

// Shell tests on a member. `$kept` is its undo bundle, in which swap.sh creates `placed` after putting the files.
const FILES_ARE_PLACED = '[ -e "$kept/placed" ]'
const BUNDLE_IS_ABSENT = '[ ! -d "$kept" ]'

export async function attemptOf(
  members: Members,
  { kind, key, tree }: Replacement,
  { target, signal }: ServerWork,
): Promise<Attempt> {
  const earlier = await unfinishedJob<ReplacementData>(target)
  const isMixed =
    earlier?.begun.includes('put') === true && !earlier.begun.includes('start') && !members.sites.some(isInQuorum)
  const isContinued =
    earlier?.data.key === key &&
    earlier.begun.includes('start') &&
    (await holdsOnAll(members.sites, earlier.data.bundle, FILES_ARE_PLACED, signal))
  if (isContinued) return { data: earlier.data, isMixed, isContinued, hasMoved: true }

  // The key of an undo is the bundle that it restores. Undoing the interrupted run is not a repetition of it.
  const isRepeated = isMixed && earlier.kind === kind && earlier.data.bundle !== key
  const launches = launchesOf(members.sites, earlier?.data.launches)
  const bundle = isRepeated ? earlier.data.bundle : bundleId(kind)
  const hasMoved = isRepeated && !(await holdsOnAll(members.sites, bundle, BUNDLE_IS_ABSENT, signal))
  return { data: { key, bundle, tree, launches }, isMixed, isContinued, hasMoved }
}

/** An interrupted run may have seen the process of a member that it has since stopped. */
function launchesOf(sites: readonly MemberSite[], earlier: Launches = {}): Launches {
  const entries = sites.map(({ executor, survey, pod }) => {
    const currentLaunch = launchOf(survey, pod !== undefined || containerOf(executor) !== undefined)
    return [executor.id, survey.process === undefined ? (earlier[executor.id] ?? currentLaunch) : currentLaunch]
  })
  return Object.fromEntries(entries)
}
