/* Determines when a member was running and when it was waiting for a leader. */
import type { Member, MemberEvent } from '../../serverlog/members.ts'
import { keepsRole } from './problem.ts'

/** The upper bound on the duration of a normal election. */
export const ELECTION_MS = 2500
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
  const first = events.find(({ kind }) => kind !== 'listening')
  let open: Wait | undefined
  for (const [i, event] of states.entries()) {
    if (event.kind === 'looking') {
      const hasServed = event === first ? undefined : states[i - 1]?.kind !== 'start'
      if (open === undefined) waits.push((open = { rounds: [], hasServed, end: undefined }))
      open.rounds.push(event)
    } else if (open !== undefined && (event.kind === 'serving' || /^start|exited/.test(event.kind))) {
      if (event.kind === 'serving' && !keepsRole(event, states[i + 1])) continue
      open.end = event
      open = undefined
    }
  }
  return waits
}

/** Whether a member's log shows that it had finished starting at the time of another member's event. */
export function wasRunning({ states }: Member, { time, until }: MemberEvent): boolean {
  const state = states.findLast((one) => one.time < until - ELECTION_MS)
  return (
    state !== undefined &&
    !/^start|exited/.test(state.kind) &&
    state.run.lastTime > Math.max(time, state.time + ELECTION_MS)
  )
}
