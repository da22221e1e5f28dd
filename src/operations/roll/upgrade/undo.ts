/*
 * The two ways back from an upgrade. The undo is the command or advice that the plan shows to the user. A reversal is
 * run by the roll itself, and returns an only server to its previous release after a failed step.
 */

import { actionMember, type RollMember, votersIn } from '../../../change/restart/view.ts'
import { nearestRelease, releaseOf } from '../../../config/release.ts'
import { changesBetween } from '../../../config/upgrade/changes.ts'
import { DOWNGRADE, describeIncompatibility, downgradeRefusal } from '../../../config/upgrade/downgrade.ts'
import { memberActions } from '../../../ensemble/member-actions.ts'
import type { Reversal, RollEnv, RollWork } from '../work.ts'
import { trapRefusal } from './checks.ts'
import { installRelease, sandboxActions } from './sandbox.ts'

/**
 * The roll back to the members' present release, if they have one in common and may return to it. `isCommand` is true
 * if `undo` can be run as it is, and false if it is advice or needs a manual installation.
 */
export function undoOf(
  pendingMembers: readonly RollMember[],
  to: string,
  env: RollEnv,
): { undo: string; isCommand: boolean } {
  const [from, ...others] = new Set(pendingMembers.flatMap(({ version }) => releaseOf(version ?? '')?.name ?? []))
  if (from === undefined || others.length > 0) {
    return { undo: 'roll each member back to its previous release with --member', isCommand: false }
  }
  // Judges the way back for a placeholder member that already runs the new release.
  const upgraded = { id: 0, version: to }
  const previous = releaseOf(from)!
  const obstacle =
    describeIncompatibility(upgraded, previous) ?? trapRefusal(changesBetween(nearestRelease(to)!, previous))?.why
  if (obstacle !== undefined) {
    const undo = `not possible, so take a backup first. A return to ${from} is refused, because ${obstacle}`
    return { undo, isCommand: false }
  }

  const upgradesAll = pendingMembers.length === env.observer.first.members.length
  const memberFlag = upgradesAll ? '' : ` --member ${pendingMembers.map(({ id }) => id).join(',')}`
  const downgradeFlag = downgradeRefusal([upgraded], from, env.accept) === null ? '' : ` --accept ${DOWNGRADE}`
  // If an only server is down, no member reports a release.
  const unknownReleaseFlag = votersIn(env.observer.first).length === 1 ? ' --accept unknown-release' : ''
  const command = `zkops roll upgrade --to ${from}${memberFlag}${env.flags}${downgradeFlag}${unknownReleaseFlag}`

  // A restart command that is given the release as {to} installs it.
  const { commands } = env.actions.executor(actionMember(pendingMembers[0]!), 'restart')
  const installs = env.actions.sandbox !== null || commands.some((template) => template.command.includes('{to}'))
  return { undo: installs ? command : `install ${from} again, then run: ${command}`, isCommand: installs }
}

/** A member that serves may have logged transactions of the new release, so the rules of a downgrade apply to it. */
export function reversalOf(member: RollMember, from: string, work: RollWork): Reversal | undefined {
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
