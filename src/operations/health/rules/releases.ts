/* The releases that the members run. */

import { assumedFor, isNewerThanKnown, KNOWN_RELEASES, releaseOf } from '../../../config/release.ts'
import {
  dataLossOf,
  diffRaceOf,
  VULNERABILITIES_DATE,
  VULNERABILITIES_UNKNOWN,
  vulnerabilitiesOf,
} from '../../../config/release-faults.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { knownReleases, knownVersions } from '../coverage.ts'
import { idsOf, namesOf, type Rule, rule } from '../rule.ts'

function byVersion(members: readonly ObservedMember[]): ReadonlyMap<string, readonly ObservedMember[]> {
  return groupDefinedBy(members, ({ answer }) => answer?.version ?? undefined)
}

/** The known releases that members report, each with the members that run it. */
function releasesOf(members: readonly ObservedMember[]) {
  return [...byVersion(members)].flatMap(([version, running]) => {
    const release = releaseOf(version)
    if (release === undefined) return []
    return [{ release, names: namesOf(running), evidence: { version, members: idsOf(running) } }]
  })
}

function whyUnknown(version: string): string | undefined {
  if (isNewerThanKnown(version)) return `zkops treats it as ${assumedFor(version)}, and ${VULNERABILITIES_UNKNOWN}`
  return releaseOf(version) === undefined ? `zkops supports ${KNOWN_RELEASES}` : undefined
}

export const RELEASE_RULES: readonly Rule[] = [
  rule({
    code: 'health.versions-differ',
    summary: 'Members run different releases.',
    cause: 'An upgrade is in progress or was not completed.',
    evidence: 'The release of each member.',
    remedy: 'Finish the upgrade. Digests cannot be compared across releases.',
    source: 'srvr, mntr',
    needs: knownVersions,
    *check({ members }) {
      const groups = byVersion(members)
      if (groups.size < 2) return
      const descriptions = [...groups].map(([version, group]) => `${version} on ${namesOf(group)}`)
      yield {
        severity: 'warning',
        message: `releases differ: ${descriptions.join('; ')}`,
        evidence: { versions: [...groups.keys()] },
      }
    },
  }),
  rule({
    code: 'health.release-unknown',
    summary: 'A member runs a ZooKeeper release that zkops does not know.',
    cause: 'The release is newer or older than those that this version of zkops supports.',
    evidence: 'The version and the members that report it.',
    remedy: 'Use a version of zkops that supports this release. Checks of renamed metrics or settings may be skipped.',
    source: 'srvr, mntr or the AdminServer',
    needs: knownVersions,
    perMember: true,
    *check({ members }) {
      for (const [version, running] of byVersion(members)) {
        const why = whyUnknown(version)
        if (why === undefined) continue
        const message = `unknown release ${version} on ${namesOf(running)}: ${why}`
        yield { severity: 'info', message, evidence: { version, members: idsOf(running) } }
      }
    },
  }),
  rule({
    code: 'health.release-loses-data',
    summary: 'A member runs a release that loses data.',
    cause: '3.9.3 drops transactions when a follower syncs.',
    evidence: 'The version and the members that report it.',
    remedy: 'Upgrade to 3.9.4 or later.',
    source: 'srvr, mntr or the AdminServer; ZOOKEEPER-4925',
    needs: knownVersions,
    perMember: true,
    *check({ members }) {
      for (const { release, names, evidence } of releasesOf(members)) {
        const loss = dataLossOf(release)
        if (loss !== undefined) yield { severity: 'warning', message: `${names}: ${loss}`, evidence }
      }
    },
  }),
  rule({
    code: 'health.release-faults',
    summary: 'A member runs a release with known vulnerabilities or a race condition in its DIFF sync.',
    cause: 'The release predates the fixes. A vendor may have applied them without changing the version.',
    evidence: 'The version, the members that report it, and the faults.',
    remedy: 'Upgrade to the latest release of 3.8 or a newer release line.',
    source: `srvr, mntr or the AdminServer; the ZooKeeper security page of ${VULNERABILITIES_DATE}; ZOOKEEPER-4785`,
    needs: knownReleases,
    perMember: true,
    *check({ members }) {
      for (const { release, names, evidence } of releasesOf(members)) {
        const known = [diffRaceOf(release) ?? [], vulnerabilitiesOf(release)].flat()
        if (known.length === 0) continue
        const message = `known faults of ${release.name} on ${names}: ${known.join('; ')} (as of ${VULNERABILITIES_DATE})`
        yield { severity: 'info', message, evidence: { ...evidence, known, asOf: VULNERABILITIES_DATE } }
      }
    },
  }),
]
