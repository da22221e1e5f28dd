/*
 * `roll upgrade`: upgrades or downgrades the members one at a time.
 *
 * 1. Every member reports its release. A downgrade must be one that `downgradeRefusal` allows.
 * 2. Known problems between the two releases are reported, and those that would lose data block the upgrade. Each
 *    member must have the Java version that the release requires.
 * 3. Data directories on this machine are checked for whether the new release would start on them.
 * 4. Each member is restarted and must come back with the new release. The release is installed beforehand, or by the
 *    command (--exec, in which {to} is the release). For a sandbox, zkops installs it once the plan is confirmed.
 */

import { inventoryFile, inventoryPhases } from '../../change/install/inventory.ts'
import { actionMember, type RollMember, votersIn } from '../../change/restart/view.ts'
import { isNewerLine, nearestRelease, type Release, releaseOf } from '../../config/release.ts'
import { changesBetween } from '../../config/upgrade/changes.ts'
import { DOWNGRADE, downgradeRefusal } from '../../config/upgrade/downgrade.ts'
import { memberActions } from '../../ensemble/member-actions.ts'
import type { Check, Refusal } from '../../support/change.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { compareVersions, type Version, versionOf } from '../../support/version.ts'
import { releaseFor } from '../config/lint.ts'
import { judgeUpgrade, trapRefusal } from './upgrade-checks.ts'
import { installRelease, sandboxActions, sandboxPhase } from './upgrade-sandbox.ts'
import type { KindData, Reversal, RollEnv, RollKind, RollKindOf, RollWork } from './work.ts'

/** `to` is a release or a release line. A resumed roll passes the `from` of its journal. Throws `usage`. */
export function upgradeKind(to: string, progress: Progress, recordedFrom?: string): RollKindOf<'roll upgrade'> {
  // A release line that is newer than any that zkops knows is judged by the rules of the nearest known release.
  const release = isNewerLine(to) ? nearestRelease(to)! : releaseFor(to)
  const version = versionOf(to)!
  return async (env) => {
    const { members, actions } = env
    // A sandbox can only install known releases, and this call throws for any other.
    if (actions.sandbox !== null) releaseFor(to)

    const pendingMembers = members.filter((member) => !runsVersion(member, version))
    const { refused, findings } = await judgeUpgrade(pendingMembers, { to, version, release }, env, progress)
    const { undo, isCommand } = undoOf(pendingMembers, to, env)
    // An ensemble keeps serving after a failed step, but an only server has to go back at once.
    const canRevert = votersIn(env.observer.first).length === 1 && isCommand
    const revertRelease = canRevert ? releaseOf(pendingMembers[0]!.version ?? '') : undefined
    const from = recordedFrom ?? revertRelease?.name
    const inventory = inventoryUpdate(release, version, env)
    const sandboxHooks = actions.sandbox === null ? null : sandboxPhase(actions.sandbox, release, progress, env)

    return {
      kind: 'roll upgrade',
      base: { to },
      data: { to, from },
      release,
      refused,
      findings,
      undo,
      isUndoManual: !isCommand,
      ...(sandboxHooks && { begin: sandboxHooks.before }),
      phases: [
        {
          verb: 'upgrade',
          detail: (member) => `${member.version ?? 'unknown release'} → ${to}`,
          revert: (member, work) => (from === undefined ? undefined : reversalOf(member, from, work)),
          isDone: (member) => runsVersion(member, version),
          ...sandboxHooks,
          after: async (member) =>
            runsVersion(member, version) ? undefined : `it runs ${member.version ?? 'an unknown release'}, not ${to}`,
        },
      ],
      closing: inventory?.closing(),
      checks: async (all) => [releaseCheck(all, version), ...(inventory ? [inventory.check()] : [])],
    }
  }
}

/** A member that serves may have logged transactions of the new release, so the rules of a downgrade apply to it. */
function reversalOf(member: RollMember, from: string, work: RollWork): Reversal | undefined {
  const { found, actions, exec, waitMs: timeoutMs, progress, signal } = work
  if (member.ready && downgradeRefusal([member], from, work.accept) !== null) return undefined
  const release = releaseOf(from)!
  return {
    subject: `release ${from}`,
    manual: `To return to ${from}, run "${work.plan.undo}".`,
    async restore() {
      if (actions.sandbox !== null) {
        return sandboxActions(member, actions.sandbox, release, () => installRelease(release, progress, signal), work)
      }
      const members = work.members.map(actionMember)
      const previousActions = await memberActions({ target: found.target, members, exec, to: from, timeoutMs })
      const target = members.find(({ id }) => id === member.id)!
      await previousActions.observe([target], signal)
      return previousActions.restart(target)
    },
  }
}

/** `3.9` matches any release of that release line. */
function runsVersion(member: RollMember, to: Version): boolean {
  const version = versionOf(member.version ?? '')
  if (version === undefined || compareVersions(version, to) !== 0) return false
  // A pre-release has the number of the release that follows it.
  return to.patch === null || version.prerelease === to.prerelease
}

function releaseCheck(members: readonly RollMember[], to: Version): Check {
  const reported = members.map(({ name, version }) => `${name} ${version ?? '?'}`).join(', ')
  return { check: 'the release', ok: members.every((member) => runsVersion(member, to)), detail: reported }
}

/**
 * If the inventory names another release and all members will run this one, returns the closing phases that update it,
 * and the check that it was updated.
 */
function inventoryUpdate({ line }: Release, to: Version, { found: { target }, observer, members }: RollEnv) {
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

/**
 * The roll back to the members' present release, if they have one in common and may return to it. `isCommand` is true
 * if `undo` can be run as it is, and false if it is advice or needs a manual installation.
 */
function undoOf(pendingMembers: readonly RollMember[], to: string, env: RollEnv): { undo: string; isCommand: boolean } {
  const [from, ...others] = new Set(pendingMembers.flatMap(({ version }) => releaseOf(version ?? '')?.name ?? []))
  if (from === undefined || others.length > 0) {
    return { undo: 'roll each member back to its previous release with --member', isCommand: false }
  }
  // Judges the way back for a placeholder member that already runs the new release.
  const refusalWith = (accept: readonly string[]): Refusal | null =>
    downgradeRefusal([{ id: 0, version: to }], from, accept)
  const isRefusedEvenIfAccepted =
    refusalWith([DOWNGRADE]) !== null || trapRefusal(changesBetween(nearestRelease(to)!, releaseOf(from)!)) !== null
  if (isRefusedEvenIfAccepted) {
    return { undo: `not possible: a return to ${from} is refused. Take a backup first`, isCommand: false }
  }

  const upgradesAll = pendingMembers.length === env.observer.first.members.length
  const memberFlag = upgradesAll ? '' : ` --member ${pendingMembers.map(({ id }) => id).join(',')}`
  const downgradeFlag = refusalWith(env.accept) === null ? '' : ` --accept ${DOWNGRADE}`
  // If an only server is down, no member reports a release.
  const unknownReleaseFlag = votersIn(env.observer.first).length === 1 ? ' --accept unknown-release' : ''
  const command = `zkops roll upgrade --to ${from}${memberFlag}${env.flags}${downgradeFlag}${unknownReleaseFlag}`

  // A restart command that is given the release as {to} installs it.
  const { commands } = env.actions.executor(actionMember(pendingMembers[0]!), 'restart')
  const installs = env.actions.sandbox !== null || commands.some((template) => template.command.includes('{to}'))
  return { undo: installs ? command : `install ${from} again, then run: ${command}`, isCommand: installs }
}

/** Rebuilds the roll from its journal. Throws `usage` for an unknown release. */
export function resumedUpgrade({ to, from }: KindData['roll upgrade']): RollKindOf {
  if (typeof to !== 'string') throw new ZkopsError('input.journal', 'the journal has no target release')
  return upgradeKind(to, noProgress, from)
}
