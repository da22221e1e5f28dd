/* The deployed settings that a restart will bring into effect, as far as the servers report their running values. */

import type { RollMember } from '../../../change/restart/view.ts'
import { compareRunning } from '../../../config/compare-running.ts'
import { isPublicSetting } from '../../../config/disclosure.ts'
import { isMembershipKey } from '../../../config/file-membership.ts'
import type { Member } from '../../../config/member.ts'
import type { Release } from '../../../config/release.ts'
import { consumedAs } from '../../../config/verdict/static-keys.ts'
import { accessOf } from '../../../ensemble/access.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { addressChanges } from '../../../ensemble/preflight/server-lists.ts'
import { isUnknownStart, predatesConfig } from '../../../hosts/survey/next-start.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { rollFinding } from '../findings.ts'
import { releaseFor, type Surveys } from '../members/member-facts.ts'
import { reportedProperties } from '../members/runtime.ts'
import type { RollEnv } from '../work.ts'

interface PendingSetting {
  readonly key: string
  /** Null if the key is not set. */
  readonly running: string | null
  readonly deployed: string | null
}

/** Members with the same pending settings share a finding. */
export async function pendingSettings(
  members: readonly RollMember[],
  surveys: Surveys,
  env: RollEnv,
): Promise<readonly Finding[]> {
  const results = await Promise.all(members.map((member) => pendingOnMember(member, surveys, env)))
  const affectedMembers = results.filter((result) => result !== undefined)
  const groups = Map.groupBy(affectedMembers, ({ settings }) => JSON.stringify(settings))
  return [...groups.values()].map(pendingFinding)
}

interface AffectedMember {
  readonly id: number
  /** Empty if zoo.cfg was edited, but only in settings that the server does not report. */
  readonly settings: readonly PendingSetting[]
}

/** Returns undefined if nothing is pending, if the member is not serving, or if its next start is unknown. */
export async function pendingOnMember(
  member: RollMember,
  surveys: Surveys,
  env: RollEnv,
): Promise<AffectedMember | undefined> {
  const survey = surveys.get(member.id)
  const nextStart = nextStartFor({ id: member.id, survey })
  if (isUnknownStart(nextStart) || !member.ready) return undefined

  const release = releaseFor(member, env)
  const runningList = member.answer!.membership
  const hasStaticList = nextStart.config.dynamic === null
  // A server with a dynamic file rewrites zoo.cfg itself, so a newer file is no sign of an edit.
  const wasEdited = hasStaticList && predatesConfig(survey)

  const settings: PendingSetting[] = []
  if (hasStaticList && nextStart.list && runningList) {
    // A server may report an IP address by name, so a name is compared with an IP address only after an edit.
    settings.push(...addressChanges(nextStart.list, runningList, wasEdited ? 'all' : 'certain'))
  }
  settings.push(...pendingReportedSettings(member, nextStart.config, release))
  settings.push(...(await pendingSystemProperties(member, nextStart.config, release, env)))
  return settings.length > 0 || wasEdited ? { id: member.id, settings } : undefined
}

function pendingFinding(group: readonly AffectedMember[]): Finding {
  const ids = group.map(({ id }) => id)
  const { settings } = group[0]!
  const names = nameList(ids.map(String))
  const changes = settings.map(({ key, running, deployed }) => `${key} ${running ?? 'unset'} → ${deployed ?? 'unset'}`)
  const message =
    changes.length > 0
      ? `deployed settings take effect on ${names}: ${changes.join(', ')}`
      : `zoo.cfg of ${names} was changed after the start, but in no setting whose running value is reported`
  return rollFinding('roll.pending-settings', 'info', message, { evidence: { members: ids, settings } })
}

function pendingReportedSettings({ id, name, answer }: RollMember, config: Member, release: Release): PendingSetting[] {
  return compareRunning(config, { name, id, settings: answer!.settings, membership: null }, release).map(
    ({ key, a, b }) => ({ key, running: b.value, deployed: a.value }),
  )
}

/**
 * Compares the keys that the server's parser does not consume. The server turns them into system properties, so their
 * running values come from the AdminServer. Values that it masks with asterisks are skipped.
 */
async function pendingSystemProperties(
  member: RollMember,
  config: Member,
  release: Release,
  { found, signal }: RollEnv,
): Promise<PendingSetting[]> {
  const propertySettings = [...config.settings.values()].filter(
    ({ key }) => consumedAs(key, release) === undefined && !isMembershipKey(key) && isPublicSetting(key),
  )
  if (propertySettings.length === 0) return []
  const access = { ...(await accessOf(found.target)), signal }
  const properties = await reportedProperties(member, access).catch(nullUnlessFatal)
  if (properties === null) return []
  return propertySettings.flatMap(({ key, value }) => {
    const running = properties[`zookeeper.${key}`]?.toString() ?? null
    const isMasked = /^\*+$/.test(running ?? '')
    return running === value || isMasked ? [] : [{ key, running, deployed: value }]
  })
}
