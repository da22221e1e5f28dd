/* Lint rules about the known faults of specific releases. */

import { isOn } from '../member.ts'
import { hasBehavior } from '../patch-releases.ts'
import { dataLossOf, diffRaceOf, VULNERABILITIES_DATE, vulnerabilitiesOf } from '../release-faults.ts'
import { filesRule, memberRule, type Rule } from './rule.ts'

export const RELEASE_RULES: readonly Rule[] = [
  filesRule({
    code: 'config.release-loses-data',
    level: 'ERROR',
    isRisk: true,
    summary: 'This release loses data.',
    cause: '3.9.3 drops transactions when a follower syncs.',
    evidence: 'The release.',
    remedy: 'Use 3.9.4 or later.',
    source: 'ZOOKEEPER-4925',
    *check({ members: [member], release }) {
      const message = dataLossOf(release)
      if (member !== undefined && message !== undefined) yield { member, message }
    },
  }),
  filesRule({
    code: 'config.release-diff-race',
    level: 'HIGH',
    summary: 'This release can lose transactions while a follower syncs.',
    cause: 'DIFF synchronization has a race condition.',
    evidence: 'The release.',
    remedy: 'Use 3.8.5, 3.9.2 or later; not 3.9.3.',
    source: 'ZOOKEEPER-4785',
    *check({ members: [member], release, exactRelease }) {
      const message = exactRelease ? diffRaceOf(release) : undefined
      if (member !== undefined && message !== undefined) yield { member, message }
    },
  }),
  filesRule({
    code: 'config.release-cve',
    level: 'HIGH',
    summary: 'This release has known security vulnerabilities.',
    cause: 'The release predates the fixes.',
    evidence: 'The CVEs.',
    remedy: 'Upgrade to the latest release of this or a newer release line.',
    source: `the ZooKeeper security page of ${VULNERABILITIES_DATE}`,
    *check({ members: [member], release, exactRelease }) {
      if (member === undefined || !exactRelease) return
      const vulnerabilities = vulnerabilitiesOf(release)
      if (vulnerabilities.length > 0) {
        yield {
          member,
          message: `${release.name}: ${vulnerabilities.join('; ')} (as of ${VULNERABILITIES_DATE})`,
          evidence: { known: vulnerabilities, asOf: VULNERABILITIES_DATE },
        }
      }
    },
  }),
  memberRule({
    code: 'config.reconfig-too-old',
    level: 'MEDIUM',
    summary: 'Reconfiguration has known bugs in this release.',
    cause: 'Releases before 3.5.5 can deadlock or crash.',
    evidence: 'The release.',
    remedy: 'Upgrade before changing members at run time.',
    source: 'ZOOKEEPER-2982 and others',
    *check(member, { release }) {
      const isAffected = release.minor >= 5 && !hasBehavior(release, 'reconfiguresSafely')
      if (!isAffected || !isOn(member, 'reconfigEnabled', release)) return
      const setting = member.settings.get('reconfigEnabled')
      yield { setting, message: `${release.name} has deadlocks and crashes in reconfiguration` }
    },
  }),
]
