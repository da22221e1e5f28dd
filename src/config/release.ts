/* The ZooKeeper releases that zkops knows, and how they are parsed, listed and compared. */

import { ZkopsError } from '../support/errors.ts'
import { runsOf } from '../support/group.ts'
import { compareVersions, versionOf } from '../support/version.ts'

/** The known release lines, oldest first, with the newest patch release of each. */
const NEWEST_PATCH = { '3.4': 14, '3.5': 10, '3.6': 4, '3.7': 2, '3.8': 8, '3.9': 7, '3.10': 0 } as const

export type ReleaseLine = keyof typeof NEWEST_PATCH

export const RELEASE_LINES = Object.keys(NEWEST_PATCH) as readonly ReleaseLine[]

export const NEWEST_RELEASE_LINE: ReleaseLine = RELEASE_LINES.at(-1)!

/** The default release line. It is not tied to the newest one, so that the results of scripts stay stable. */
export const DEFAULT_RELEASE_LINE: ReleaseLine = '3.9'

/** The supported range, formatted for messages. */
export const KNOWN_RELEASES: string = `${RELEASE_LINES[0]} to ${NEWEST_RELEASE_LINE}`

/** Returns the newest release of a release line, such as `3.8.8` for `3.8`. */
export function newestOf(line: ReleaseLine): string {
  return `${line}.${NEWEST_PATCH[line]}`
}

/** A release such as 3.8.4, or a release line such as 3.8. For a line, `patch` is its newest patch number. */
export interface Release {
  /** The requested version numbers, without a prefix or suffix. */
  readonly name: string
  readonly line: ReleaseLine
  readonly minor: number
  readonly patch: number
}

/** Accepts the same forms as `versionOf`. Returns undefined unless the version is in a known release line. */
export function releaseOf(text: string): Release | undefined {
  const version = versionOf(text)
  if (version === undefined) return undefined
  const { name, major, minor, patch } = version
  const line = RELEASE_LINES.find((knownLine) => knownLine === `${major}.${minor}`)
  return line === undefined ? undefined : { name, line, minor, patch: patch ?? NEWEST_PATCH[line] }
}

/** The first patch release of the lines that do not start at 0. Earlier ones are pre-releases or are not modelled. */
const FIRST_PATCH: Readonly<Partial<Record<ReleaseLine, number>>> = { '3.4': 6, '3.5': 5 }

/** Expands a release line to its releases, oldest first. A specific release expands to itself. */
export function releasesIn(release: Release): readonly Release[] {
  const { name, line, patch } = release
  if (name !== line) return [release]
  const first = FIRST_PATCH[line] ?? 0
  return Array.from({ length: patch + 1 - first }, (_, i) => releaseOf(`${line}.${first + i}`)!)
}

/** Abbreviates an ascending list of releases to one range for each run of consecutive patch releases. */
export function releaseRanges(releases: readonly Release[]): string {
  const runs = runsOf(releases, (previous, next) => previous.line === next.line && previous.patch + 1 === next.patch)
  return runs.map((run) => (run.length === 1 ? run[0]!.name : `${run[0]!.name} to ${run.at(-1)!.name}`)).join(', ')
}

/** Whether a version belongs to a release line that is newer than all known ones, such as 4.0. */
export function isNewerLine(text: string): boolean {
  const version = versionOf(text)
  return version !== undefined && compareVersions(version, versionOf(NEWEST_RELEASE_LINE)!) > 0
}

/** Whether a version is in a newer release line, or is a later patch release, than those that zkops knows. */
export function isNewerThanKnown(text: string): boolean {
  const release = releaseOf(text)
  return release === undefined ? isNewerLine(text) : release.patch > NEWEST_PATCH[release.line]
}

/** The release or release line whose rules apply to a version that is newer than the known ones. */
export function assumedFor(text: string): string {
  const line = releaseOf(text)?.line
  return line === undefined ? NEWEST_RELEASE_LINE : newestOf(line)
}

/** Like `releaseOf`, but maps a newer release line to the newest known one. Callers report that assumption. */
export function nearestRelease(text: string): Release | undefined {
  return releaseOf(isNewerLine(text) ? NEWEST_RELEASE_LINE : text)
}

/** The oldest Java major version that runs a release. */
export function minimumJava(version: string): number {
  return compareVersions(versionOf(version)!, versionOf('3.10')!) >= 0 ? 17 : 8
}

/**
 * True if a release includes a change introduced in `since`. If `since` lists the first release of several release
 * lines (`3.5.10 3.6.0`), the one in the same release line applies, or else the earliest.
 */
export function isSince(release: Release, since: string): boolean {
  const firstReleases = since.split(' ').map((first) => first.split('.').map(Number) as [number, number, number?])
  // All known releases have the major version 3, so it is not compared.
  const [, minor, patch = 0] = firstReleases.find(([, firstMinor]) => firstMinor === release.minor) ?? firstReleases[0]!
  return release.minor !== minor ? release.minor > minor : release.patch >= patch
}

/** The versions to assume for a member: the one that it reports, or else the inventory's, or else those of its peers. */
export function assumedVersions<Peers>(
  reportedVersion: string | null | undefined,
  inventoryVersion: string | null | undefined,
  getPeerVersions: () => Peers,
): readonly string[] | Peers {
  const version = reportedVersion ?? inventoryVersion
  return version == null ? getPeerVersions() : [version]
}

/** Parses a release such as `3.8` or `3.8.6`. Undefined selects the default release line. Throws `usage`. */
export function releaseFor(zookeeper: string | undefined): Release {
  const release = releaseOf(zookeeper ?? DEFAULT_RELEASE_LINE)
  if (release !== undefined) return release
  throw new ZkopsError('usage', `invalid ZooKeeper release "${zookeeper}": expected ${KNOWN_RELEASES}`, {
    hint: `For example: ${RELEASE_LINES.join(', ')}, or 3.8.6.`,
  })
}
