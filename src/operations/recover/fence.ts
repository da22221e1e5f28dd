/*
 * Checks that the old ensemble cannot serve beside the recovered one. A lost member must be fenced, which means that
 * the operator keeps it from running again. The survivors, whose data is recovered, may still run without a quorum.
 */

import type { Target } from '../../config/inventory/target.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { idOf, isInQuorum, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import type { InstallOptions } from '../install/hosts.ts'

/** Throws `refused.running-server` if `refusalOf` objects to an old member that runs. */
export async function requireFenced(
  target: Target,
  survivorIds: readonly number[],
  install: InstallOptions,
  refusalOf = fenceRefusal,
): Promise<void> {
  const { overview } = await observeFound({ target, findings: [] }, install)
  throwIfRefused(refusalOf(overview.members, survivorIds))
}

/** For a restore, which also stops survivors that serve. Pure. */
export function unstoppableRefusal(members: readonly ObservedMember[], survivors: readonly number[]): Refusal | null {
  const running = otherRunningMember(members, survivors)
  if (running === undefined) return null
  return refusal('running-server', `${nameOf(running)} is running, but zkops cannot stop it. Stop it, and fence it`)
}

const nameOf = (member: ObservedMember): string => `server ${idOf(member)} (${member.address.host})`

function otherRunningMember(members: readonly ObservedMember[], survivors: readonly number[]) {
  return members.find((member) => member.answer !== null && !survivors.includes(idOf(member)!))
}

/** zkops cannot fence a member, but it can see one that runs. `survivors` are stopped by the plan. Pure. */
export function fenceRefusal(members: readonly ObservedMember[], survivors: readonly number[]): Refusal | null {
  const serving = members.find((member) => isInQuorum(member) || ['serving', 'standalone'].includes(stateOf(member)))
  if (serving !== undefined) {
    return refusal(
      'running-server',
      `${nameOf(serving)} serves clients, so the quorum is not lost. To replace a lost member, see: zkops reconfig replace --help`,
    )
  }
  const running = otherRunningMember(members, survivors)
  if (running === undefined) return null
  return refusal('running-server', `${nameOf(running)} is running. Pass it in --member as a survivor, or fence it`)
}
