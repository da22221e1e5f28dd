/* Lint rules about the known faults of specific releases. */

import { isOn } from '../member.ts'
import { hasBehavior, LOSES_DATA } from '../patch-releases.ts'
import { isSince } from '../release.ts'
import { filesRule, memberRule, type Rule } from './rule.ts'

interface Vulnerability {
  readonly description: string
  /** The first affected release line. */
  readonly since: string
  /** The first fixed release of each release line that has a fix. */
  readonly fixed: string
}

const VULNERABILITIES: readonly Vulnerability[] = [
  { description: 'no authentication between servers (CVE-2018-8012)', since: '3.4', fixed: '3.4.10 3.5.4' },
  { description: 'getACL discloses digests (CVE-2019-0201)', since: '3.4', fixed: '3.4.14 3.5.5' },
  { description: 'SASL between servers can be bypassed (CVE-2023-44981)', since: '3.4', fixed: '3.7.2 3.8.3 3.9.1' },
  { description: 'persistent watches bypass ACL checks (CVE-2024-23944)', since: '3.6', fixed: '3.8.4 3.9.2' },
  { description: 'AdminServer clients can spoof their address (CVE-2024-51504)', since: '3.9', fixed: '3.9.3' },
  { description: 'weak ACL check for snapshot and restore (CVE-2025-58457)', since: '3.9', fixed: '3.9.4' },
  { description: 'reverse DNS lookups and client logs disclose information', since: '3.8', fixed: '3.8.6 3.9.5' },
]

export const RELEASE_RULES: readonly Rule[] = [
  filesRule({
    id: 'L-V01',
    code: 'config.release-loses-data',
    level: 'ERROR',
    summary: 'This release loses data.',
    cause: '3.9.3 drops transactions when a follower syncs.',
    evidence: 'The release.',
    remedy: 'Use 3.9.4 or later.',
    source: 'ZOOKEEPER-4925',
    *check({ members: [member], release: { name } }) {
      if (member && name === LOSES_DATA) yield { member, message: `${name} can lose data; use 3.9.4 or later` }
    },
  }),
  filesRule({
    id: 'L-V02',
    code: 'config.release-diff-race',
    level: 'HIGH',
    summary: 'This release can lose transactions while a follower syncs.',
    cause: 'DIFF synchronization has a race condition.',
    evidence: 'The release.',
    remedy: 'Use 3.8.5, 3.9.2 or later; not 3.9.3.',
    source: 'ZOOKEEPER-4785',
    *check({ members: [member], release, exactRelease }) {
      if (member === undefined || !exactRelease || hasBehavior(release, 'syncsDiffSafely')) return
      yield { member, message: `${release.name} can lose transactions in a DIFF sync` }
    },
  }),
  filesRule({
    id: 'L-V03',
    code: 'config.release-cve',
    level: 'HIGH',
    summary: 'This release has known security vulnerabilities.',
    cause: 'The release predates the fixes.',
    evidence: 'The CVEs.',
    remedy: 'Upgrade to the latest release of this or a newer release line.',
    source: 'the ZooKeeper security page',
    *check({ members: [member], release, exactRelease }) {
      if (member === undefined || !exactRelease) return
      const vulnerabilities = VULNERABILITIES.flatMap(({ description, since, fixed }) =>
        isSince(release, since) && !isSince(release, fixed) ? [description] : [],
      )
      if (vulnerabilities.length > 0) {
        yield {
          member,
          message: `${release.name}: ${vulnerabilities.join('; ')}`,
          evidence: { known: vulnerabilities },
        }
      }
    },
  }),
  memberRule({
    id: 'L-V05',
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
