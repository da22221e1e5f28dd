/* What a member did after an event: whether it restarted, and when it served again. */

import type { MemberEvent } from '../../serverlog/members.ts'
import { isSecondInstance, isStartOrExit, lastOfEachMember, type Recovery, recoveredAt } from './problem.ts'
import { mayBeAtLeast } from './unknown-times.ts'

const SHORT_SERVICE_MS = 1000

/** Returns the state changes of an event's member after the event's last occurrence. */
export function statesAfter({ member, order, until }: MemberEvent): readonly MemberEvent[] {
  return member.states.filter((state) => state.order > order && mayBeAtLeast(state.time, until))
}

/** A member can fail right after it joins, and a 3.4 follower counts as serving as soon as it starts to sync. */
export function keepsRole(serving: MemberEvent, next: MemberEvent | undefined): boolean {
  if (next !== undefined) return !(next.kind === 'looking' && next.time - serving.time < SHORT_SERVICE_MS)
  const { states, lastTime } = serving.member
  // The previous service, if the states end with: serving, looking, a role, serving.
  const previousService = states.at(-4)
  const isFlapping = previousService?.kind === 'serving' && serving.time - previousService.time < SHORT_SERVICE_MS
  return !isFlapping || lastTime - serving.time >= SHORT_SERVICE_MS
}

/** The state in which an event's member next served and kept its role. */
export function nextLastingService(event: MemberEvent): MemberEvent | undefined {
  return statesAfter(event).find(
    (state, i, laterStates) => state.kind === 'serving' && keepsRole(state, laterStates[i + 1]),
  )
}

/** Describes when the member next finished loading its data. */
export function restartAfter(event: MemberEvent): Recovery | undefined {
  const laterStates = statesAfter(event)
  const startIndex = laterStates.findIndex(({ kind }) => kind === 'start')
  const hasRestarted = startIndex !== -1
  // A process may retry after a failed start. But what follows the failure of a second instance is from the first one.
  const mayContinue = event.kind === 'start-failed' && !isSecondInstance(event)
  if (!hasRestarted && !mayContinue) return undefined

  const runStates = hasRestarted ? laterStates.slice(startIndex) : laterStates
  const serving = runStates.find(({ kind }) => kind === 'serving')
  if (serving !== undefined) return recoveredAt('restarted and serving', serving.time)
  if (event.kind !== 'start-failed') return undefined

  const last = runStates.at(-1)
  // A standalone server of 3.4 logs nothing when it is ready.
  const isSilent = last?.kind === 'start' && last.run.isStandalone && last.run.version?.startsWith('3.4.')
  // A new process loads its data before it logs LOOKING, but a running one does so afterwards.
  const hasLoaded = ({ kind }: MemberEvent): boolean => (kind === 'looking' ? hasRestarted : !isStartOrExit(kind))
  const readyState = isSilent ? last : runStates.find(hasLoaded)
  return readyState && recoveredAt('started without an error', readyState.time)
}

/** Describes when the member next served and kept its role. */
export function servingAfter(event: MemberEvent): Recovery | undefined {
  const serving = nextLastingService(event)
  return serving && recoveredAt('serving again', serving.time)
}

/** The latest recovery among the members of these events, if all have recovered. */
export function recoveryOfAll(events: readonly MemberEvent[], recoveryAfter = servingAfter): Recovery | undefined {
  const ends = lastOfEachMember(events).map(recoveryAfter)
  return ends.includes(undefined) ? undefined : ends.sort((a, b) => a!.time - b!.time).at(-1)
}
