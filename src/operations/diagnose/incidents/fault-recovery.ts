/* Finds the point in a member's log at which a fault ended. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { FAULTS, recurs, wasServing } from '../detectors/fault-kinds.ts'
import { type Recovery, recoveredAt } from '../problem.ts'
import { restartAfter, servingAfter, statesAfter } from './later-states.ts'
import { QUIET_MS } from './recency.ts'

/** Returns undefined if the log shows no recovery. The kind of fault determines what counts as one (`endsWith`). */
export function recoveryAfter(event: MemberEvent): Recovery | undefined {
  const { endsWith } = FAULTS[event.kind]!
  // If a serving member kept its role for QUIET_MS after a recurring fault, its next change of state is unrelated, and
  // is not a recovery. Without a later state, the default of 0 makes the comparison false.
  if (recurs(event) && (statesAfter(event)[0]?.time ?? 0) - event.until > QUIET_MS && wasServing(event)) {
    return undefined
  }

  switch (endsWith) {
    case 'restart':
      return restartAfter(event)
    case 'service':
    case 'rejoin':
      return restartAfter(event) ?? recoveryWithoutRestart(event, endsWith)
    case 'resync': {
      const sync = event.member.events.find(({ kind, order }) => kind === 'syncing' && order > event.order)
      return sync === undefined ? undefined : servingAfter(sync)
    }
    case 'serving':
      // A member that restarted and served has opened its ports, however briefly it kept its role.
      if (event.kind === 'bind-failed') return servingAfter(event) ?? restartAfter(event)
      return servingAfter(event)
    default:
      return undefined
  }
}

/** A member rejoins even on a full disk, so only service that lasts shows that the fault is over. */
function recoveryWithoutRestart(event: MemberEvent, endsWith: 'service' | 'rejoin'): Recovery | undefined {
  // A server joins even after skipping a damaged snapshot, so service does not show that damaged data was repaired.
  if (event.kind === 'data-error' && event.code !== 'data.not-writable') return undefined
  const { member, kind, order, until } = event
  const laterStates = statesAfter(event)
  const relapse = member.events.find((other) => other.kind === kind && other.order > order)
  const faultFreeUntil = relapse?.time ?? member.lastTime
  const lastsLongEnough = (from: number, nextState: MemberEvent | undefined): boolean =>
    Math.min(nextState?.time ?? faultFreeUntil, faultFreeUntil) - from > QUIET_MS
  if (endsWith === 'service' && wasServing(event) && lastsLongEnough(until, laterStates[0])) {
    return recoveredAt('last logged', until)
  }
  // The member has rejoined only if it passed through another state first, so index 0 does not count.
  const rejoined = laterStates.find(
    (state, i) => i > 0 && state.kind === 'serving' && lastsLongEnough(state.time, laterStates[i + 1]),
  )
  return rejoined && recoveredAt('serving again', rejoined.time)
}
