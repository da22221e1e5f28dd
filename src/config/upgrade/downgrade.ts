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
 * Every release line from 3.5 on reads the files of the later ones: it ignores digests and the body of closeSession.
 * test/e2e/roll/downgrade-live.server.test.ts shows that, and the two exceptions, on real servers.
 * `to` is a release or a release line.
 */
export function downgradeRefusal(
  members: readonly RunningRelease[],
  to: string,
  accept: readonly string[],
): Refusal | null {
  const target = nearestRelease(to)!
  const targetVersion = versionOf(to)!
  const newerMembers = members.filter(({ version }) => {
    const runningVersion = versionOf(version ?? '')
    return runningVersion !== undefined && compareVersions(runningVersion, targetVersion) > 0
  })
  const refuse = (reasonOf: (member: RunningRelease, release: Release) => string | undefined): Refusal | undefined => {
    const member = newerMembers.find((candidate) => reasonOf(candidate, target) !== undefined)
    if (member === undefined) return undefined
    const { id, version } = member
    return refusal('downgrade', `server ${id} runs ${version}, and ${reasonOf(member, target)}`, {
      server: id,
      runs: version,
    })
  }

  const certainFailure = refuse(incompatibilityOf)
  if (certainFailure !== undefined) return certainFailure
  if (accept.includes(DOWNGRADE)) return null
  return refuse(riskOf) ?? null
}

function incompatibilityOf({ version, compresses }: RunningRelease, to: Release): string | undefined {
  if (to.minor === 4 && nearestRelease(version!)!.minor > 4) {
    return `${to.name} does not start on transaction types that 3.5 added, such as those of container znodes. Export the znodes and import them into a new ensemble instead: zkops help znodes`
  }
  if (to.minor > 5 || compresses !== true) return undefined
  return `${to.name} cannot read its compressed snapshots. Remove snapshot.compression.method, and wait until every member has written a new snapshot`
}

function riskOf({ version }: RunningRelease, to: Release): string | undefined {
  const from = nearestRelease(version!)!
  const proceed = `Take a backup, then pass --accept ${DOWNGRADE}`
  if (hasBehavior(from, 'appliesMultiCreate2') && !hasBehavior(to, 'appliesMultiCreate2')) {
    return `${to.name} loses part of every multi that contains a create2 (ZOOKEEPER-4026). Make sure that no client sends one. ${proceed}`
  }
  if (isNewerLine(version!)) return `no test shows that an older release reads its files. ${proceed}`
  if (from.line === to.line) return undefined
  return `${to.name} reads its files, but lacks the features of ${from.line}. ${proceed}`
}
