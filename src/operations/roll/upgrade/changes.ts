/* Reports what a change of release means for the settings of each member. Pure. */

import { keySpec } from '../../../config/keys/table.ts'
import { type Release, releaseOf } from '../../../config/release.ts'
import { changesBetween } from '../../../config/upgrade/changes.ts'
import { JAAS_FILE } from '../../../config/upgrade/settings.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { rollFinding } from '../findings.ts'
import type { MemberRuntime } from '../members/runtime.ts'

/** A member's runtime, with the release that it is upgraded from. */
type Runtime = MemberRuntime & { readonly from: Release }

const namesOf = (runtimes: readonly Runtime[]): string => runtimes.map(({ member }) => member.name).join(', ')

/** A member whose JVM was not inspected may have a JAAS file, so that setting gets a placeholder value. */
function settingValue({ properties, propertiesSeen }: Runtime, key: string): string | undefined {
  if (key === JAAS_FILE && !propertiesSeen) return 'unknown'
  return properties.get(keySpec(key)?.place === 'flag' ? key : `zookeeper.${key}`)
}

/** A finding that rests only on the placeholder for the JAAS file becomes a note. */
function softenIfAssumed(finding: Finding, { properties }: Runtime): Finding {
  if (finding.code !== 'roll.upgrade-sasl' || properties.has(JAAS_FILE)) return finding
  return { ...finding, severity: 'info', message: `the use of SASL was not checked: ${finding.message}` }
}

/** Reports each change once. If a member reports no release, `from` is assumed, and only its settings are compared. */
export function upgradeChanges(runtimes: readonly Runtime[], to: Release): readonly Finding[] {
  const changes = runtimes.flatMap((runtime) =>
    changesBetween(runtime.from, to, (key) => settingValue(runtime, key))
      .filter(({ key }) => key !== undefined || releaseOf(runtime.member.version ?? '') !== undefined)
      .map((finding) => ({ ...runtime, finding: softenIfAssumed(finding, runtime) })),
  )
  const groups = Map.groupBy(changes, ({ finding }) => finding.severity + finding.message)
  const findings = [...groups.values()].map((group) => findingForMembers(group[0]!.finding, group))
  return [...findings, ...uncheckedCompressionFindings(runtimes, to)]
}

/**
 * Extends a finding about a setting with the affected members. If `evidence.set` proposes a value, the remedy also gets
 * the command that sets it.
 */
function findingForMembers(finding: Finding, runtimes: readonly Runtime[]): Finding {
  const { key, message, evidence, ...otherFields } = finding
  if (key === undefined) return finding

  const extendedFinding = {
    ...otherFields,
    message: `${message}; ${key} ${settingState(key, runtimes)} on ${namesOf(runtimes)}`,
    evidence: { ...evidence, key, members: runtimes.map(({ member }) => member.id) },
  }
  if (evidence?.set === undefined) return extendedFinding
  const command = `zkops roll config --set ${quoted(String(evidence.set))}`
  return { ...extendedFinding, remedy: `${finding.remedy} First run: ${command}` }
}

function settingState(key: string, runtimes: readonly Runtime[]): string {
  if (settingValue(runtimes[0]!, key) !== undefined) return 'is set'
  return runtimes.every(({ propertiesSeen }) => propertiesSeen) ? 'is not set' : 'could not be confirmed'
}

/** Warns about a downgrade to 3.5, which cannot read compressed snapshots, if a member's compression is unknown. */
function uncheckedCompressionFindings(runtimes: readonly Runtime[], to: Release): readonly Finding[] {
  const unchecked = runtimes.filter(
    ({ from, compresses }) => to.minor === 5 && from.minor > 5 && compresses === undefined,
  )
  if (unchecked.length === 0) return []
  const message = `${to.name} cannot read compressed snapshots, and those of ${namesOf(unchecked)} were not checked`
  const remedy =
    'Check that snapshot.compression.method is not set, and that no newest snapshot ends in .gz or .snappy.'
  return [rollFinding('roll.data-not-seen', 'warning', message, { remedy })]
}
