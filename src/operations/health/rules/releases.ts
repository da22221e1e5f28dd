/* The releases that the members run. */

import { isNewerLine, KNOWN_RELEASES, NEWEST_RELEASE_LINE, releaseOf } from '../../../config/release.ts'
import { groupBy } from '../../../support/group.ts'
import { knownVersions } from '../coverage.ts'
import { idsOf, namesOf, type Rule, rule } from '../rule.ts'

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
      const groups = groupBy(members, ({ answer }) => answer?.version ?? undefined)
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
    cause: 'The release line is newer or older than those that this version of zkops supports.',
    evidence: 'The version and the members that report it.',
    remedy: 'Use a version of zkops that supports this release. Checks of renamed metrics or settings may be skipped.',
    source: 'srvr, mntr or the AdminServer',
    needs: knownVersions,
    perMember: true,
    *check({ members }) {
      for (const [version, running] of groupBy(members, ({ answer }) => answer?.version ?? undefined)) {
        if (releaseOf(version) !== undefined) continue
        const assumed = isNewerLine(version) ? `, and treats it as ${NEWEST_RELEASE_LINE}` : ''
        const message = `unknown release ${version} on ${namesOf(running)}: zkops supports ${KNOWN_RELEASES}${assumed}`
        yield { severity: 'info', message, evidence: { version, members: idsOf(running) } }
      }
    },
  }),
]
