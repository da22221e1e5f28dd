/* Determines when a member was running and when it was waiting for a leader. */

import type { Member, MemberEvent } from '../../../serverlog/members.ts'
import { keepsRole } from '../incidents/later-states.ts'
import { isStartOrExit } from '../problem.ts'

/** The upper bound on the duration of a normal election. */
export const ELECTION_MS = 2500
/** A member finds an existing leader well within this time. */
export const JOINING_MS = 6000
/** A peer that is missing for less than this when the logs end may be restarting. */
export const RESTART_MS = 10_000

/** A period in which a member was not serving, from its first LOOKING. */
export interface Wait {
  readonly rounds: MemberEvent[]
  /** Whether the member had been serving in the same run. Undefined if the log begins with this election. */
  readonly hasServed: boolean | undefined
  end: MemberEvent | undefined
}

export function waitsOf({ states, events }: Member): readonly Wait[] {
  const waits: Wait[] = []
  const firstEvent = events.find(({ kind }) => kind !== 'listening')
  for (const [i, event] of states.entries()) {
    const lastWait = waits.at(-1)
    const currentWait = lastWait?.end === undefined ? lastWait : undefined
    if (event.kind !== 'looking') {
      if (currentWait !== undefined && endsWait(event, states[i + 1])) currentWait.end = event
    } else if (currentWait !== undefined) {
      currentWait.rounds.push(event)
    } else {
      const hasServed = event === firstEvent ? undefined : states[i - 1]?.kind !== 'start'
      waits.push({ rounds: [event], hasServed, end: undefined })
    }
  }
  return waits
}

function endsWait(state: MemberEvent, next: MemberEvent | undefined): boolean {
  return state.kind === 'serving' ? keepsRole(state, next) : isStartOrExit(state.kind)
}

/** Whether a member's log shows that it had finished starting at the time of another member's event. */
export function wasRunning({ states }: Member, { time, until }: MemberEvent): boolean {
  const state = states.findLast((candidate) => candidate.time < until - ELECTION_MS)
  return (
    state !== undefined && !isStartOrExit(state.kind) && state.run.lastTime > Math.max(time, state.time + ELECTION_MS)
  )
}
