/* The findings of config convert: what the new release changes, and what is left for the user to check. */

import type { ConvertedMember } from '../../config/convert/convert.ts'
import { convertFinding } from '../../config/convert/findings.ts'
import type { Layout } from '../../config/convert/members.ts'
import { keysOf } from '../../config/file-membership.ts'
import { keySpec } from '../../config/keys/table.ts'
import { configuredKeys, displaySettingValue, type Member, settingOf } from '../../config/member.ts'
import { isSince, RELEASE_LINES, type Release, releaseFor, releasesIn } from '../../config/release.ts'
import { changesBetween } from '../../config/upgrade/changes.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'

export interface Converted {
  readonly member: Member
  /** The directory that the result is written to. */
  readonly directory: string
  readonly dynamicFile: string
  readonly result: ConvertedMember
}

export interface ReleaseOptions {
  /** The release that the members run now. */
  readonly from?: string | undefined
  readonly zookeeper: string | undefined
  readonly layout: Layout
}

/**
 * Reports what changes between the source release and `to`. Without `from`, the settings are compared with each release
 * that the files may be written for.
 */
export function releaseFindings(
  { member, result }: Converted,
  { from, zookeeper, layout }: ReleaseOptions,
  to: Release,
): Finding[] {
  // A conversion that names no release and only changes the layout has no release changes to report.
  if (from === undefined && zookeeper === undefined && layout !== 'as-is') return []
  const convertedSettings = keysOf(result.zooCfg)
  const lookUp = (key: string): string | undefined => convertedSettings.get(key) ?? settingOf(member, key)?.value
  const sourceReleases = from === undefined ? possibleSourceReleases(member, to) : [releaseFor(from)]
  const changes = sourceReleases.flatMap((source) => changesBetween(source, releasesIn(to).at(-1)!, lookUp))
  const bySetting = ({ code, key }: Finding): string | undefined => (key ? `${code} ${key}` : key)
  const byMessage = ({ message }: Finding): string => message
  // Several source releases may report the same change. Only its most severe finding is kept.
  const groups = groupDefinedBy(changes, from === undefined ? bySetting : byMessage)
  return [...groups.values()].map((duplicates) => {
    const finding = { ...duplicates.toSorted(bySeverity)[0]!, file: member.file }
    return finding.evidence?.set === 'admin.enableServer=true' ? { ...finding, code: 'convert.admin-off' } : finding
  })
}

/** The earlier release lines that support all of a member's settings, or else the nearest later one. */
function possibleSourceReleases(member: Member, to: Release): readonly Release[] {
  const keySpecs = configuredKeys(member).flatMap((key) => keySpec(key) ?? [])
  const hasClientAddress = [...member.ensemble.servers.values()].some(({ client }) => client !== null)
  // ZooKeeper 3.4 does not accept a client address in a `server.N` entry.
  const supportingLines = RELEASE_LINES.map(releaseFor).filter(
    (line) => keySpecs.every(({ since }) => isSince(line, since)) && (line.minor > 4 || !hasClientAddress),
  )
  const oldestLine = supportingLines[0]!
  return oldestLine.minor > to.minor ? [oldestLine] : supportingLines.filter(({ minor }) => minor < to.minor)
}

/** Reports the settings that now take effect, the assumed ports, and what the conversion has left to the user. */
export function* findingsOf({ member, result }: Converted): Generator<Finding> {
  const { file, dynamic, ensemble } = member
  for (const { key, before } of result.changes.filter(({ takesEffect }) => takesEffect)) {
    const message = `${key}=${displaySettingValue(key, before!)} now takes effect`
    yield convertFinding('convert.takes-effect', 'warning', message, { file, key })
  }
  for (const key of result.manualKeys) {
    yield convertFinding('convert.by-hand', 'warning', `${key} belongs in java.env`, { file, key })
  }
  const assumedPortIds = result.assumed.map(String)
  if (assumedPortIds.length > 0) {
    const message = `the client port of ${assumedPortIds.join(', ')} is assumed from this file`
    yield convertFinding('convert.assumed-port', 'info', message, { file, evidence: { ids: assumedPortIds } })
  }
  const withoutClient = [...ensemble.servers.values()].filter(({ client }) => client === null)
  if (dynamic !== null && withoutClient.length > 0 && !result.changes.some(({ key }) => key === 'dynamicConfigFile')) {
    const message = `${withoutClient.length} server entries have no client address`
    yield convertFinding('convert.members-untouched', 'info', message, { file })
  }
}
