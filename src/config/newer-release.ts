/* Selects the rules for a release newer than the known releases or the default. Used only by read-only commands. */
import { type Finding, makeFinding } from '../support/finding.ts'
import { versionOf } from '../support/version.ts'
import { isReadBy, keySpec } from './keys/table.ts'
import type { Member } from './member.ts'
import {
  assumedFor,
  DEFAULT_RELEASE_LINE,
  isNewerLine,
  isNewerThanKnown,
  isSince,
  NEWEST_RELEASE_LINE,
  type Release,
  releaseOf,
  releaseRanges,
  releasesIn,
} from './release.ts'
import { VULNERABILITIES_UNKNOWN } from './release-faults.ts'

export interface AssumedRelease {
  /** The release whose rules apply. */
  readonly zookeeper: string | undefined
  /** Empty unless the assumed release differs from the given one. */
  readonly findings: readonly Finding[]
}

/** Reports a release that is newer than the known ones. The newest known line replaces an unknown one. */
export function assumeRelease(version: string | undefined): AssumedRelease {
  if (version === undefined || !isNewerThanKnown(version)) return { zookeeper: version, findings: [] }
  const { name } = versionOf(version)!
  const assumed = assumedFor(version)
  const message = `ZooKeeper ${name} is newer than the releases that zkops knows, and was treated as ${assumed}; ${VULNERABILITIES_UNKNOWN}`
  const remedy = 'Use a version of zkops that supports this release before you change files or settings.'
  const finding = makeFinding('config.newer-release', 'info', message, { evidence: { release: name, assumed }, remedy })
  return { zookeeper: isNewerLine(version) ? assumed : version, findings: [finding] }
}

/** Selects the newest release line if a file has a key that was introduced after the default release line. */
export function inferRelease(members: readonly Member[]): AssumedRelease {
  const isNew = (key: string): boolean => !isSince(releaseOf(DEFAULT_RELEASE_LINE)!, keySpec(key)?.since ?? '3.4')
  const setting = members.flatMap(({ settings }) => [...settings.values()]).find(({ key }) => isNew(key))
  if (setting === undefined) return { zookeeper: undefined, findings: [] }
  const { key, file, line } = setting
  const message = `the rules of ${NEWEST_RELEASE_LINE} were applied, because ${DEFAULT_RELEASE_LINE} ignores ${key}`
  const remedy = 'Pass the release of the servers with --zookeeper.'
  const finding = makeFinding('config.release-inferred', 'info', message, { file, key, evidence: { line }, remedy })
  return { zookeeper: NEWEST_RELEASE_LINE, findings: [finding] }
}

/** Reports the keys that only the later patch releases of a release line read. */
export function patchFindings(members: readonly Member[], release: Release): readonly Finding[] {
  return members
    .flatMap(({ settings }) => [...settings.values()])
    .flatMap(({ key, file, line }): readonly Finding[] => {
      const spec = keySpec(key)
      if (spec === undefined || !isReadBy(spec, release)) return []
      const unsupportedReleases = releasesIn(release).filter((patchRelease) => !isReadBy(spec, patchRelease))
      if (unsupportedReleases.length === 0) return []
      const message = `${key} has no effect in ${releaseRanges(unsupportedReleases)}`
      const remedy = 'Pass the exact release of the servers with --zookeeper.'
      return [{ code: 'config.patch-release', severity: 'info', message, file, key, evidence: { line }, remedy }]
    })
}
