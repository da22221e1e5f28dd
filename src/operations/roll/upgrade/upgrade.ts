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

import { votersIn } from '../../../change/restart/view.ts'
import { isNewerLine, nearestRelease, releaseFor, releaseOf } from '../../../config/release.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { noProgress, type Progress } from '../../../support/progress.ts'
import { versionOf } from '../../../support/version.ts'
import type { KindData, RollKindOf } from '../work.ts'
import { judgeUpgrade } from './checks.ts'
import { inventoryUpdate, releaseCheck, runsVersion } from './result.ts'
import { sandboxPhase } from './sandbox.ts'
import { reversalOf, undoOf } from './undo.ts'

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

/** Rebuilds the roll from its journal. Throws `usage` for an unknown release. */
export function resumedUpgrade({ to, from }: KindData['roll upgrade']): RollKindOf {
  if (typeof to !== 'string') throw new ZkopsError('input.journal', 'the journal has no target release')
  return upgradeKind(to, noProgress, from)
}
