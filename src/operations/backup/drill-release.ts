/*
 * Chooses the ZooKeeper that a drill runs. Only --zookeeper leads to a download.
 *
 * 1. The one that --zookeeper or --zookeeper-home names.
 * 2. The jars of the first running member to whose host zkops has access.
 * 3. An installation on this machine of the release that the members report, or else that the inventory names.
 * 4. Without a known release, ZOOKEEPER_HOME.
 */

import type { LazyTarget, TargetHosts } from '../../config/inventory/target.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { type Installation, listInstallations, locate } from '../../sandbox/locate.ts'
import { requireJava } from '../../sandbox/programs.ts'
import { lineOf } from '../../sandbox/releases.ts'
import { GET_HOSTS } from '../../support/advice.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { versionOf } from '../../support/version.ts'
import { memberJars } from './member-jars.ts'

export interface ReleaseRequest {
  readonly zookeeper: string | undefined
  readonly zookeeperHome: string | undefined
  /** The ensemble whose release is wanted. `hosts` gives undefined if nothing names one, and this host has none. */
  readonly target: Pick<LazyTarget, 'live'> & { hosts(): Promise<TargetHosts | undefined> }
}

export interface DrillRelease {
  readonly installation: Installation
  /** Where the jars come from, for the result. Undefined for those of a flag. */
  readonly origin: string | undefined
}

const PASS_HOME = '--zookeeper-home with an extracted release'

/** Copied jars go into `directory`. Throws `usage`, `environment.*`. */
export async function drillRelease(
  { zookeeper, zookeeperHome, target }: ReleaseRequest,
  directory: string,
  context: TaskContext,
): Promise<DrillRelease> {
  if ((zookeeper ?? zookeeperHome) !== undefined) {
    return { installation: await locate({ version: zookeeper, home: zookeeperHome, ...context }), origin: undefined }
  }
  const release = await membersRelease(target, directory, context)
  await requireJava(release.installation.version)
  return release
}

async function membersRelease(
  target: ReleaseRequest['target'],
  directory: string,
  context: TaskContext,
): Promise<DrillRelease> {
  const hosts = await target.hosts()
  if (hosts === undefined) return localRelease(undefined, [])

  const problems: string[] = []
  let surveyedVersion: string | undefined
  for (const server of hosts.servers) {
    const jars = await memberJars(server, directory, context)
    if ('installation' in jars) return { installation: jars.installation, origin: `the jars of server ${server.id}` }
    surveyedVersion ??= jars.version
    if (jars.problem !== undefined) problems.push(jars.problem)
  }
  const version = surveyedVersion ?? (await reportedVersion(target, context.signal)) ?? hosts.zookeeper ?? undefined
  return localRelease(version, problems)
}

/** A drill is also run after the ensemble is lost, so a failure to reach it is no error. */
async function reportedVersion(target: ReleaseRequest['target'], signal: AbortSignal): Promise<string | undefined> {
  const observed = await target
    .live()
    .then((found) => observeFound(found, { signal }))
    .catch(nullUnlessFatal)
  const versions = observed?.overview.members.map(({ answer }) => versionOf(answer?.version ?? '')?.name)
  return versions?.find(Boolean)
}

/** `wanted` is a release or a release line. `problems` say why the members' jars are not used. */
async function localRelease(wanted: string | undefined, problems: readonly string[]): Promise<DrillRelease> {
  const fits = ({ version, source }: Installation): boolean =>
    wanted === undefined ? source === 'home' : [version, lineOf(version)].includes(wanted)
  const installation = (await listInstallations()).findLast(fits)
  if (installation !== undefined) return { installation, origin: installation.location }

  const cause =
    wanted === undefined ? 'the release of the members is unknown' : `this machine lacks ZooKeeper ${wanted}`
  const [problem] = problems
  const hostAdvice = problem === undefined ? ` To use the members' jars, ${GET_HOSTS}.` : ''
  throw new ZkopsError('usage', `cannot run the drill: ${cause}${problem === undefined ? '' : `, and ${problem}`}`, {
    hint: `Pass --zookeeper ${wanted ?? 'RELEASE'} to download it with Maven, or ${PASS_HOME}.${hostAdvice}`,
  })
}
