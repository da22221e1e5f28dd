/* What a member did after an event: whether it restarted, and when it served again. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { BRIEF_RUN_MS } from '../../../support/crash-loop.ts'
import { isSecondInstance, isStartOrExit, lastOfEachMember, type Recovery, recoveredAt } from '../problem.ts'
import { mayBeAtLeast } from './unknown-times.ts'

const SHORT_SERVICE_MS = 1000
/** The server, its start script and its supervisor report one exit within this time. */
const SAME_EXIT_MS = 2000
/** Kubernetes waits for up to five minutes before a restart. */
const LOOP_PERIOD_MS = 6 * 60_000

/** Returns the state changes of an event's member after the event's last occurrence. */
export function statesAfter({ member, order, until }: MemberEvent): readonly MemberEvent[] {
  return member.states.filter((state) => state.order > order && mayBeAtLeast(state.time, until))
}

/**
 * Whether a `serving` state lasted. `next` is the state after it, or undefined at the end of the log. A member can fail
 * right after it joins, and a 3.4 follower counts as serving as soon as it starts to sync, so a very short service does
 * not count.
 */
export function keepsRole(serving: MemberEvent, next: MemberEvent | undefined): boolean {
  if (next !== undefined) return !(next.kind === 'looking' && next.time - serving.time < SHORT_SERVICE_MS)
  const { states, lastTime } = serving.member
  // A flapping member's states end with: serving, looking, a role, serving. Its last service counts only if the log
  // continues for long enough.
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

/**
 * Describes when the member served again after a restart. After a failed start, loading the data is enough. Returns
 * undefined if the log shows neither.
 */
export function restartAfter(event: MemberEvent): Recovery | undefined {
  const laterStates = statesAfter(event)
  const startIndex = laterStates.findIndex(({ kind }) => kind === 'start')
  const hasRestarted = startIndex !== -1
  // A process may retry after a failed start, so it can recover without a restart. This excludes a second instance,
  // because the states after its failure were logged by the first instance.
  const mayContinue = event.kind === 'start-failed' && !isSecondInstance(event)
  if (!hasRestarted && !mayContinue) return undefined

  const runStates = hasRestarted ? laterStates.slice(startIndex) : laterStates
  const serving = runStates.find(({ kind }) => kind === 'serving')
  if (serving !== undefined) return recoveredAt('restarted and serving', serving.time)
  if (event.kind !== 'start-failed') return undefined

  const lastState = runStates.at(-1)
  // A standalone server of 3.4 logs nothing when it is ready, so a start that no failure follows counts as ready.
  const startsSilently =
    lastState?.kind === 'start' && lastState.run.isStandalone && lastState.run.version?.startsWith('3.4.')
  // A new process loads its data before it logs LOOKING, but a running one does so afterwards. LOOKING therefore shows
  // that the data was loaded only after a restart.
  const hasLoaded = ({ kind }: MemberEvent): boolean => (kind === 'looking' ? hasRestarted : !isStartOrExit(kind))
  const readyState = startsSilently ? lastState : runStates.find(hasLoaded)
  return readyState && recoveredAt('started without an error', readyState.time)
}

/**
 * An exit is history once a later process has started, even if the log does not show how far that got: a start script
 * overwrites its output at each start. The latest exit of a crash loop is the exception.
 */
export function startAfterExit(exit: MemberEvent): Recovery | undefined {
  const recovery = restartAfter(exit)
  if (recovery !== undefined || isLatestOfLoop(exit)) return recovery
  const laterRun = statesAfter(exit).find(
    ({ kind, time }) => kind === 'start' || (isStartOrExit(kind) && time - exit.time > SAME_EXIT_MS),
  )
  if (laterRun === undefined) return undefined
  const description = laterRun.kind === 'start' ? 'started again' : 'a later process ran'
  return { ...recoveredAt(description, laterRun.time), mayBeDown: true }
}

/** Whether the member has also exited shortly before, and the log ends too soon to show that the next process lasts. */
export function isLatestOfLoop({ member, time }: MemberEvent): boolean {
  const agesMs = member.states
    .filter(({ kind }) => kind === 'exited' || kind === 'start-failed')
    .map((end) => time - end.time)
  const isLatest = agesMs.every((ageMs) => ageMs >= -SAME_EXIT_MS)
  const repeats = agesMs.some((ageMs) => ageMs > SAME_EXIT_MS && ageMs < LOOP_PERIOD_MS)
  return isLatest && repeats && member.lastTime - time < BRIEF_RUN_MS
}

/** Describes when the member next served and kept its role. */
export function servingAfter(event: MemberEvent): Recovery | undefined {
  const serving = nextLastingService(event)
  return serving && recoveredAt('serving again', serving.time)
}

/** The latest recovery among the members of these events, if all have recovered. */
export function recoveryOfAll(events: readonly MemberEvent[], recoveryAfter = servingAfter): Recovery | undefined {
  const recoveries = lastOfEachMember(events).map(recoveryAfter)
  return recoveries.includes(undefined) ? undefined : recoveries.sort((a, b) => a!.time - b!.time).at(-1)
}
