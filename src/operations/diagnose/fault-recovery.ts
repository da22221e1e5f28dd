/* Finds the point in a member's log at which a fault ended. */

import type { MemberEvent } from '../../serverlog/members.ts'
import { FAULTS, recurs, wasServing } from './fault-kinds.ts'
import { restartAfter, servingAfter, statesAfter } from './later-states.ts'
import { type Recovery, recoveredAt } from './problem.ts'
import { QUIET_MS } from './recency.ts'

export function recoveryAfter(event: MemberEvent): Recovery | undefined {
  const { endsWith } = FAULTS[event.kind]!
  // A member that kept its role had nothing to recover from.
  if (recurs(event) && (statesAfter(event)[0]?.time ?? 0) - event.until > QUIET_MS && wasServing(event)) {
    return undefined
  }

  switch (endsWith) {
    case 'restart':
      return restartAfter(event)
    case 'service':
    case 'rejoin':
      return restartAfter(event) ?? survival(event, endsWith)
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
function survival(event: MemberEvent, endsWith: 'service' | 'rejoin'): Recovery | undefined {
  // A skipped snapshot stays damaged, and the start that skips it joins anyway.
  if (event.kind === 'data-error' && event.code !== 'data.not-writable') return undefined
  const { member, kind, order, until } = event
  const later = statesAfter(event)
  const relapse = member.events.find((other) => other.kind === kind && other.order > order)
  const end = relapse?.time ?? member.lastTime
  const lasts = (from: number, next: MemberEvent | undefined): boolean =>
    Math.min(next?.time ?? end, end) - from > QUIET_MS
  if (endsWith === 'service' && wasServing(event) && lasts(until, later[0])) return recoveredAt('last logged', until)
  const rejoined = later.find((state, i) => i > 0 && state.kind === 'serving' && lasts(state.time, later[i + 1]))
  return rejoined && recoveredAt('serving again', rejoined.time)
}
