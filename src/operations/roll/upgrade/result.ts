/* The state that an upgrade must reach: the members run the target release, and the inventory names it. */

import { inventoryFile, inventoryPhases } from '../../../change/install/inventory.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { isNewerLine, type Release } from '../../../config/release.ts'
import type { Check } from '../../../support/change.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import { compareVersions, type Version, versionOf } from '../../../support/version.ts'
import type { RollEnv, RollKind } from '../work.ts'

/** `3.9` matches any release of that release line. */
export function runsVersion(member: RollMember, to: Version): boolean {
  const version = versionOf(member.version ?? '')
  if (version === undefined || compareVersions(version, to) !== 0) return false
  // A pre-release has the number of the release that follows it.
  return to.patch === null || version.prerelease === to.prerelease
}

export function releaseCheck(members: readonly RollMember[], to: Version): Check {
  const reported = members.map(({ name, version }) => `${name} ${version ?? '?'}`).join(', ')
  return { check: 'release', ok: members.every((member) => runsVersion(member, to)), detail: reported }
}

interface InventoryUpdate {
  /** The steps that the file needs now. Empty if it is up to date, and undefined if they cannot be planned. */
  closing(): RollKind['closing']
  check(): Check
}

/**
 * If the inventory names another release and all members will run this one, returns the closing phases that update it,
 * and the check that it was updated.
 */
export function inventoryUpdate(
  { line }: Release,
  to: Version,
  { found: { target }, observer, members }: RollEnv,
): InventoryUpdate | undefined {
  const file = inventoryFile(target)
  const inventoryVersion = versionOf(target.zookeeper ?? '')
  const willAllRunTarget = observer.first.members.every(
    (member) => runsVersion(member, to) || members.some(({ id }) => id === member.id),
  )
  if (file === undefined || inventoryVersion === undefined) return undefined
  if (compareVersions(inventoryVersion, to) === 0 || !willAllRunTarget) return undefined

  // An inventory that names only a release line, such as 3.8, keeps that form. A newer line is recorded as the nearest
  // known one.
  const zookeeper = inventoryVersion.patch === null || isNewerLine(to.name) ? line : to.name
  const closing = (): RollKind['closing'] =>
    attemptUnless(ZkopsError, () => inventoryPhases(target, { fields: { zookeeper } }, `record release ${zookeeper}`))
  const check = (): Check => {
    const isUpToDate = closing()?.length === 0
    const detail = `${file} ${isUpToDate ? 'has' : 'needs'} zookeeper: "${zookeeper}"`
    return { check: 'the inventory', ok: isUpToDate ? true : null, detail }
  }
  return { closing, check }
}
