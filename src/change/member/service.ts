/* Stops a member for a change to its files, checks that it stays stopped, and starts it. */

import type { MemberAction, Service } from '../../hosts/supervisor/model.ts'
import { hasStopped, waitWhile } from '../../hosts/supervisor/stopped.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isPortOpen, type RestartWork, runAction } from '../restart/commands.ts'
import { watchStart } from '../restart/failed-start.ts'
import { lostSince } from '../restart/rejoin-gate.ts'
import { restartAgain } from '../restart/restart-again.ts'
import { knownServers } from '../restart/rollout.ts'
import { actionMember, hasQuorumWithout, type RollMember, type RollView } from '../restart/view.ts'

export interface ServiceWork extends RestartWork {
  /** Undefined if zkops cannot stop and start the member, as for a pod without --hold. */
  readonly service: Service | undefined
}

/** Throws `stopped.*`. If the command stops another member, that one is started again. */
export async function stopMember(member: RollMember, before: RollView, work: ServiceWork): Promise<void> {
  const { service, observer, signal } = work
  const watch = watchStart(member, undefined, work)
  // A member that is down is stopped too, because its supervisor may be about to start it.
  await runAction(service!.stop, member.answer === null, signal)
  await waitWhile(member.name, work, async () => {
    const view = await observer.poll()
    const stoppedPeer = peerStoppedInstead(member, before, view)
    if (stoppedPeer !== undefined) {
      await service!.start.run(signal)
      throw wrongMemberError(member, stoppedPeer)
    }
    if (!(await mayRun(member, work, view))) return false
    if (await watch.isNew()) throw restartedError(member)
    return true
  })
}

/** Another member that has gone down, while `member` shows no effect of its stop command. */
function peerStoppedInstead(member: RollMember, before: RollView, view: RollView): RollMember | undefined {
  const isSilent = view.members.some(({ id, answer }) => id === member.id && answer === null)
  const hasFallenSilent = member.answer !== null && isSilent
  if (hasFallenSilent) return undefined
  return lostSince(before, view, member.id).find(({ state }) => state === 'down')
}

function wrongMemberError(member: RollMember, stoppedPeer: RollMember): ZkopsError {
  return new ZkopsError('stopped.command', `${stoppedPeer.name} went down after the stop command of ${member.name}`, {
    hint: `The start command was run to reverse that. Check ${stoppedPeer.name}, and correct stop in zkops.yaml.`,
  })
}

/** Waits until the member serves. If too few members run for a quorum, it only has to respond. Throws `stopped.*`. */
export function startMember(
  member: RollMember,
  view: RollView,
  commands: readonly MemberAction[],
  work: RestartWork,
): Promise<RollView> {
  // Assume that every running member joins, to see whether a quorum is possible at all.
  const members = view.members.map((peer) => ({ ...peer, ready: peer.answer !== null || peer.id === member.id }))
  const outage = !hasQuorumWithout({ ...view, members }, null)
  const lacksQuorum = outage && !members.some(({ unreached }) => unreached)
  return restartAgain({ ...member, ready: false, answer: null }, view, { ...work, outage, lacksQuorum }, commands)
}

/** Whether a server runs on the member's files, or may do so. Throws the failures of `exec`. */
export async function mayRun(member: RollMember, work: RestartWork, view?: RollView): Promise<boolean> {
  const answer = await hasStopped({
    responds: async () =>
      knownServers(view ?? (await work.observer.poll())).some((server) => server.id === member.id && server.answer),
    sighting: () => work.actions.supervisor(actionMember(member)).sighting(work.signal),
    isPortOpen: () => isPortOpen(member, work),
  })
  return answer !== 'yes'
}

export function restartedError({ name }: Pick<RollMember, 'name'>): ZkopsError {
  return new ZkopsError('stopped.not-gone', `${name} was started by something else during the change`, {
    hint: 'Pause its supervisor, or set stop in zkops.yaml to a command of that supervisor.',
  })
}
