import type { Member, MemberEvent } from '../../../serverlog/members.ts'
import { nextLastingService } from '../incidents/later-states.ts'

/**
 * The ids of the members that would lose writes by joining the current leader.
 *
 * A member that refuses its leader's epoch has a different history. If it then becomes the leader itself, its history
 * replaces that of everyone who joins. Members that last served before this takeover still have their own writes.
 */
export function overruledMembers(members: readonly Member[]): readonly (number | null)[] {
  const takeovers = members.map(takeoverAfterRefusal).filter((takeover) => takeover !== undefined)
  return takeovers.flatMap((takeover) =>
    members.filter((member) => lastServedBefore(member, takeover)).map(({ id }) => id),
  )
}

/** The state in which a member became the leader after it had refused another leader's epoch, if it did. */
function takeoverAfterRefusal({ events, states }: Member): MemberEvent | undefined {
  const refusal = events.findLast(({ kind }) => kind === 'leader-epoch-behind')
  if (refusal === undefined) return undefined
  const servingState = nextLastingService(refusal)
  if (servingState === undefined) return undefined

  // A member logs its role just before it begins to serve.
  const roleState = states[states.indexOf(servingState) - 1]
  return roleState?.kind === 'leading' ? roleState : undefined
}

function lastServedBefore({ states }: Member, event: MemberEvent): boolean {
  const lastService = states.findLast(({ kind }) => kind === 'serving')
  return lastService !== undefined && lastService.order < event.order
}
