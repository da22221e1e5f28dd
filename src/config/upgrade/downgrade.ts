/* Decides whether members may return to an older release. Pure. */

import { type Refusal, refusal } from '../../support/change.ts'
import { compareVersions, versionOf } from '../../support/version.ts'
import { hasBehavior } from '../patch-releases.ts'
import { isNewerLine, nearestRelease, type Release } from '../release.ts'

/** The value of --accept for a downgrade that is not known to fail. */
export const DOWNGRADE = 'downgrade'

export interface RunningRelease {
  readonly id: number
  readonly version: string | null
  /** The member compresses its snapshots, or its newest one is compressed. Undefined if that is unknown. */
  readonly compresses?: boolean | undefined
}

/**
 * Returns why the members must not move to `to`, a release or a release line, or null if they may. An older release
 * reads the files of later ones, because it ignores digests and the body of closeSession. The two exceptions are newer
 * transaction types in 3.4, and compressed snapshots before 3.6. test/e2e/roll/downgrade-live.server.test.ts shows all
 * of this on real servers.
 */
export function downgradeRefusal(
  members: readonly RunningRelease[],
  to: string,
  accept: readonly string[],
): Refusal | null {
  const target = nearestRelease(to)!
  const targetVersion = versionOf(to)!
  // Members of unknown version are left out, so the functions below can rely on a version.
  const newerMembers = members.filter(({ version }) => {
    const runningVersion = versionOf(version ?? '')
    return runningVersion !== undefined && compareVersions(runningVersion, targetVersion) > 0
  })
  const findRefusal = (
    reasonOf: (member: RunningRelease, release: Release) => string | undefined,
  ): Refusal | undefined => {
    const member = newerMembers.find((candidate) => reasonOf(candidate, target) !== undefined)
    if (member === undefined) return undefined
    const { id, version } = member
    return refusal('downgrade', `server ${id} runs ${version}, and ${reasonOf(member, target)}`, {
      server: id,
      runs: version,
    })
  }

  const certainFailure = findRefusal(describeIncompatibility)
  if (certainFailure !== undefined) return certainFailure
  if (accept.includes(DOWNGRADE)) return null
  return findRefusal(describeRisk) ?? null
}

/** Returns why the downgrade is known to fail, if it is. --accept does not override these reasons. */
export function describeIncompatibility({ version, compresses }: RunningRelease, to: Release): string | undefined {
  if (to.minor === 4 && nearestRelease(version!)!.minor > 4) {
    return `${to.name} does not start on transaction types that 3.5 added, such as those of container znodes. Export the znodes and import them into a new ensemble instead: zkops help znodes`
  }
  if (to.minor > 5 || compresses !== true) return undefined
  return `${to.name} cannot read its compressed snapshots. Remove snapshot.compression.method, and wait until every member has written a new snapshot`
}

/** Returns the risk that the user must accept, or undefined if the downgrade has none. */
function describeRisk({ version }: RunningRelease, to: Release): string | undefined {
  const from = nearestRelease(version!)!
  const howToProceed = `Take a backup, then pass --accept ${DOWNGRADE}`
  if (hasBehavior(from, 'appliesMultiCreate2') && !hasBehavior(to, 'appliesMultiCreate2')) {
    return `${to.name} loses part of every multi that contains a create2 (ZOOKEEPER-4026). Make sure that no client sends one. ${howToProceed}`
  }
  if (isNewerLine(version!)) return `no test shows that an older release reads its files. ${howToProceed}`
  if (from.line === to.line) return undefined
  return `${to.name} reads its files, but lacks the features of ${from.line}. ${howToProceed}`
}
