/* The known faults of exact releases, for lint and health. */

import { hasBehavior, LOSES_DATA } from './patch-releases.ts'
import { isSince, type Release } from './release.ts'

interface Vulnerability {
  readonly description: string
  /** The first affected release line. */
  readonly since: string
  /** The first fixed release of each release line that has a fix. */
  readonly fixed: string
}

/** The day on which the table below was compared with the ZooKeeper security page. */
export const VULNERABILITIES_DATE = '2026-12-21'

/** What findings say about a release that is newer than the table. */
export const VULNERABILITIES_UNKNOWN = `its vulnerabilities are unknown, because zkops has those published until ${VULNERABILITIES_DATE}`

const VULNERABILITIES: readonly Vulnerability[] = [
  { description: 'wchp and wchc can overload a server (CVE-2017-5637)', since: '3.4', fixed: '3.4.10 3.5.3' },
  { description: 'no authentication between servers (CVE-2018-8012)', since: '3.4', fixed: '3.4.10 3.5.4' },
  { description: 'getACL discloses digests (CVE-2019-0201)', since: '3.4', fixed: '3.4.14 3.5.5' },
  { description: 'SASL between servers can be bypassed (CVE-2023-44981)', since: '3.4', fixed: '3.7.2 3.8.3 3.9.1' },
  { description: 'persistent watches bypass ACL checks (CVE-2024-23944)', since: '3.6', fixed: '3.8.4 3.9.2' },
  { description: 'AdminServer clients can spoof their address (CVE-2024-51504)', since: '3.9', fixed: '3.9.3' },
  { description: 'weak ACL check for snapshot and restore (CVE-2025-58457)', since: '3.9', fixed: '3.9.4' },
  {
    description:
      'reverse DNS bypasses host name checks, and client logs disclose secrets (CVE-2026-24281, CVE-2026-24308)',
    since: '3.8',
    fixed: '3.8.6 3.9.5',
  },
  {
    description:
      'deleteContainer and reconnecting watches bypass ACL checks (critical: CVE-2026-79993, CVE-2026-59739)',
    since: '3.8',
    fixed: '3.8.7 3.9.6',
  },
  { description: 'fips-mode skips the host names of peers (CVE-2026-59969)', since: '3.8', fixed: '3.8.7 3.9.6' },
  { description: 'clients can forge log lines (CVE-2026-84439, CVE-2026-84501)', since: '3.8', fixed: '3.8.7 3.9.6' },
  {
    description:
      'clients can claim another SASL identity or keep a revoked permission (CVE-2026-100252, CVE-2026-100235)',
    since: '3.8',
    fixed: '3.8.8 3.9.7',
  },
  {
    description:
      'a quota, a deep tree or a multiRead can stop a server (CVE-2026-100300, CVE-2026-115448, CVE-2026-100302)',
    since: '3.8',
    fixed: '3.8.8 3.9.7',
  },
]

export function dataLossOf({ name }: Release): string | undefined {
  return name === LOSES_DATA ? `${name} can lose data; use 3.9.4 or later` : undefined
}

export function diffRaceOf(release: Release): string | undefined {
  return hasBehavior(release, 'syncsDiffSafely') ? undefined : `${release.name} can lose transactions in a DIFF sync`
}

export function vulnerabilitiesOf(release: Release): readonly string[] {
  return VULNERABILITIES.flatMap(({ description, since, fixed }) =>
    isSince(release, since) && !isSince(release, fixed) ? [description] : [],
  )
}
