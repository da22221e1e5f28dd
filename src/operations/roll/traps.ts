/*
 * Known problems in upgrades and downgrades between releases (see docs/roll.md). No I/O.
 *
 * `path` and `release` block an upgrade. All others are reported before it begins.
 */

import { isNewerLine, isSince, nearestRelease, type Release, releaseRanges, releasesIn } from '../../config/release.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { Severity } from '../../support/finding.ts'
import { compareVersions, versionOf } from '../../support/version.ts'
import type { ROLL_FINDINGS } from './findings.ts'

export interface Trap {
  readonly code: keyof typeof ROLL_FINDINGS
  readonly severity: Severity
  readonly message: string
}

interface Rule extends Omit<Trap, 'message'> {
  readonly applies: (from: Release, to: Release) => boolean
  /** `to` names the affected target releases. */
  readonly message: (from: Release, to: string) => string
}

/** The first releases that accept create2 inside a multi. */
const MULTI_CREATE2 = '3.7.2 3.8.2 3.9.0'

const crosses = (first: number) => (from: Release, to: Release) => from.minor < first && to.minor >= first
const gains = (since: string) => (from: Release, to: Release) => isSince(to, since) && !isSince(from, since)
const lacks = (since: string) => (_: Release, to: Release) => !isSince(to, since)

const RULES: readonly Rule[] = [
  {
    code: 'roll.upgrade-path',
    severity: 'error',
    applies: (from, to) => from.minor === 4 && (to.minor > 6 || from.patch < 6),
    message: (from, to) =>
      from.patch < 6
        ? `${from.name} and ${to} cannot run in the same ensemble: upgrade to 3.4.14 first`
        : `a direct upgrade from ${from.name} to ${to} is untested: upgrade to 3.5.10 or 3.6.4 first`,
  },
  {
    code: 'roll.upgrade-release',
    severity: 'error',
    applies: (_, to) => to.minor === 9 && to.patch === 3,
    message: () =>
      '3.9.3 can lose data in a snapshot that is written during transactions (ZOOKEEPER-4925): use 3.9.4 or later',
  },
  {
    code: 'roll.upgrade-bug',
    severity: 'warning',
    applies: lacks('3.8.5 3.9.2 3.10.0'),
    message: (_, to) =>
      `${to} can lose transactions when a member syncs by DIFF (ZOOKEEPER-4785: fixed in 3.8.5, 3.9.2)`,
  },
  {
    code: 'roll.upgrade-bug',
    severity: 'warning',
    applies: lacks('3.5.10 3.6.3 3.7.0'),
    message: (_, to) =>
      `in ${to}, members can diverge after an interrupted sync (ZOOKEEPER-3642: fixed in 3.5.10, 3.6.3)`,
  },
  {
    code: 'roll.upgrade-bug',
    severity: 'warning',
    applies: lacks('3.5.7 3.6.0'),
    message: (_, to) =>
      `${to} can lose data if the transaction log disk is full (ZOOKEEPER-3701: fixed in 3.5.7, 3.6.0)`,
  },
  {
    code: 'roll.upgrade-no-snapshot',
    severity: 'warning',
    applies: crosses(5),
    message: () =>
      'since 3.5, a member with logs but no snapshot does not start ("No snapshot found, but there are log entries"): a 3.4 member with few transactions has no snapshot',
  },
  {
    code: 'roll.upgrade-words',
    severity: 'warning',
    applies: crosses(5),
    message: () =>
      'since 3.5, four-letter commands must be listed in 4lw.commands.whitelist (default: srvr), and the AdminServer listens on port 8080 on all addresses',
  },
  {
    code: 'roll.upgrade-multi',
    severity: 'warning',
    applies: gains(MULTI_CREATE2),
    message: (from, to) =>
      `a leader that runs ${to} accepts create2 inside a multi, which ${from.name} members apply only partially (ZOOKEEPER-4026). The leader is upgraded last. Restart a failed member with ${from.name} only while the leader still runs the old release`,
  },
  {
    code: 'roll.upgrade-multi',
    severity: 'warning',
    applies: (from, to) => gains(MULTI_CREATE2)(to, from),
    message: (from, to) =>
      `${to} applies only part of a multi that contains a create2, which ${from.name} accepts (ZOOKEEPER-4026). After the downgrade, compare the data with a backup`,
  },
  {
    code: 'roll.upgrade-digests',
    severity: 'info',
    applies: crosses(6),
    message: () => 'mixed releases can report false digest mismatches: check the digests after the upgrade',
  },
  {
    code: 'roll.upgrade-gaps',
    severity: 'info',
    applies: gains('3.9.4'),
    message: () =>
      'since 3.9.4, a server does not start if the logs have a gap, which older releases ignore: local data directories are checked',
  },
  {
    code: 'roll.upgrade-logging',
    severity: 'info',
    applies: crosses(8),
    message: () => 'since 3.8, servers use logback: a custom log4j.properties has no effect',
  },
  {
    code: 'roll.upgrade-defaults',
    severity: 'info',
    applies: gains('3.9.6'),
    message: () =>
      'since 3.9.6, quorum TLS verifies host names in fips-mode too, which is on by default, and ssl.protocol defaults to TLSv1.2',
  },
  {
    code: 'roll.upgrade-defaults',
    severity: 'info',
    applies: gains('3.9.7'),
    message: () => 'since 3.9.7, a multiRead is limited to 1000 operations and 64 MiB',
  },
  {
    code: 'roll.upgrade-defaults',
    severity: 'info',
    applies: crosses(10),
    message: () =>
      'since 3.10, containers that never had a child are deleted after 5 minutes, and quorum TLS makes no reverse DNS lookups',
  },
  {
    code: 'roll.upgrade-features',
    severity: 'info',
    applies: (from, to) => from.minor < to.minor,
    message: () =>
      'enable new features (multiAddress, TTL znodes, snapshot compression, TLS) in a separate rolling restart, after all members run the new release',
  },
]

/** For a release line, returns the traps of all its releases. Errors that affect only some of them become warnings. */
export function trapsBetween(from: Release, to: Release): readonly Trap[] {
  const targets = releasesIn(to)
  return RULES.flatMap(({ code, severity, applies, message }): readonly Trap[] => {
    const affected = targets.filter((target) => applies(from, target))
    if (affected.length === 0) return []
    if (affected.length === targets.length) return [{ code, severity, message: message(from, to.name) }]
    return [
      { code, severity: severity === 'error' ? 'warning' : severity, message: message(from, releaseRanges(affected)) },
    ]
  })
}

/** The value of --accept for a downgrade that is not known to fail. */
export const DOWNGRADE = 'downgrade'

export interface RunningRelease {
  readonly id: number
  readonly version: string | null
  /** The member compresses its snapshots, or its newest one is compressed. */
  readonly compresses?: boolean
}

/**
 * Decides whether members may go back to an older release.
 *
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
  const wanted = versionOf(to)!
  const newer = members.filter(({ version }) => compareVersions(versionOf(version ?? '') ?? wanted, wanted) > 0)
  const refuse = (reasonOf: (member: RunningRelease, to: Release) => string | undefined): Refusal | undefined => {
    const member = newer.find((one) => reasonOf(one, target) !== undefined)
    if (member === undefined) return undefined
    const { id, version } = member
    return refusal('downgrade', `server ${id} runs ${version}, and ${reasonOf(member, target)}`, {
      server: id,
      runs: version,
    })
  }
  return refuse(unreadable) ?? (accept.includes(DOWNGRADE) ? null : (refuse(risk) ?? null))
}

function unreadable({ version, compresses }: RunningRelease, to: Release): string | undefined {
  if (to.minor === 4 && nearestRelease(version!)!.minor > 4) {
    return `${to.name} does not start on transaction types that 3.5 added, such as those of container znodes. Export the znodes and import them into a new ensemble instead: zkops help znodes`
  }
  if (to.minor > 5 || compresses !== true) return undefined
  return `${to.name} cannot read its compressed snapshots. Remove snapshot.compression.method, and wait until every member has written a new snapshot`
}

function risk({ version }: RunningRelease, to: Release): string | undefined {
  const from = nearestRelease(version!)!
  const proceed = `Take a backup, then pass --accept ${DOWNGRADE}`
  if (isSince(from, MULTI_CREATE2) && !isSince(to, MULTI_CREATE2)) {
    return `${to.name} loses part of every multi that contains a create2 (ZOOKEEPER-4026). Make sure that no client sends one. ${proceed}`
  }
  if (isNewerLine(version!)) return `no test shows that an older release reads its files. ${proceed}`
  return from.line === to.line
    ? undefined
    : `${to.name} reads its files, but lacks the features of ${from.line}. ${proceed}`
}
