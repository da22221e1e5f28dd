/* The conditions that must hold immediately before each reconfig request. */

import { hasLock } from '../../../change/ensemble/lock-znode.ts'
import { cutOffError, isCutOff } from '../../../ensemble/outage.ts'
import { overviewOf } from '../../../ensemble/overview.ts'
import type { Session } from '../../../net/client/session.ts'
import { observeEnsemble } from '../../../net/observe/ensemble.ts'
import { clock } from '../../../support/clock.ts'
import { type ErrorCode, isCode, isKind, ZkopsError } from '../../../support/errors.ts'
import type { PlannedChange } from '../checks/ensemble-checks.ts'
import { preflightChecks } from '../checks/host-checks.ts'
import { pathChecks } from '../checks/paths.ts'
import { observeJoiners } from '../observe/locate.ts'
import {
  type CommittedConfig,
  type EnsembleObservation,
  type JoinerObservation,
  observeAgain,
} from '../observe/observe.ts'
import type { ReconfigStep } from '../plan/plan.ts'
import { currentStateOf } from '../plan/planner-input.ts'
import type { Acceptable } from '../plan/refusals.ts'
import { addressesAfter } from './addresses-after.ts'

export interface GateContext {
  /** The ensemble as it was observed for the plan. */
  readonly seen: EnsembleObservation
  readonly requests: readonly ReconfigStep[]
  /** The accepted risks, which the journal records for a resume. */
  readonly accept: readonly Acceptable[]
  readonly signal: AbortSignal
}

const RETRY_MS = 200
/** A member that was just removed has to find the leader again, and waits up to a minute between attempts. */
const JOIN_TIMEOUT_MS = 90_000

/** Waits until this step's joiners are synced followers or observers that have the latest write. */
export async function joinersReady(
  context: GateContext,
  step: ReconfigStep,
  committed: CommittedConfig,
  lock: Session | null,
): Promise<readonly JoinerObservation[]> {
  const { seen, signal } = context
  const joinerLines = new Map([...step.to.lines].filter(([id]) => !committed.membership.servers.has(id)))
  if (joinerLines.size === 0) return []
  const deadline = clock.now() + JOIN_TIMEOUT_MS
  for (;;) {
    const joiners = await observeJoiners(joinerLines, seen, signal)
    const currentState = await currentStateOf(seen, committed, joiners)
    const unsyncedJoiners = joiners.filter(({ id }) => currentState.seen.get(id)?.synced !== true)
    // Once all joiners report that they are synced, the lock znode serves as a recent write that each must have.
    const [laggingJoiner] = unsyncedJoiners.length > 0 ? unsyncedJoiners : await joinersWithoutLock(joiners, seen, lock)
    if (laggingJoiner === undefined) return joiners
    if (clock.now() > deadline) {
      if (isCutOff(await observeAgain(seen, signal))) throw cutOffError()
      throw new ZkopsError('refused.joiner-behind', `server ${laggingJoiner.id} is not in sync with the leader`, {
        hint: `Check the log of server ${laggingJoiner.id}, and retry when srvr reports it as a follower or observer.`,
      })
    }
    await clock.sleep(RETRY_MS, signal)
  }
}

/** How long failed checks are retried after a step, while the members reconnect and reopen their election ports. */
const REOPEN_TIMEOUT_MS = 10_000

/** Repeats the preflight and path probes for one step. `joined` lists earlier steps' joiners. Throws `refused.*`. */
export async function requirePreflight(
  { seen, requests, accept, signal }: GateContext,
  step: Pick<PlannedChange, 'committed' | 'path' | 'joiners'>,
  joined: readonly JoinerObservation[],
): Promise<void> {
  const memberAddresses = addressesAfter(step.committed, seen, joined)
  const isFirstRequest = step.path[0] === requests[0]!.to
  const deadline = clock.now() + (isFirstRequest ? 0 : REOPEN_TIMEOUT_MS)
  // A member that an earlier step removed may not listen until it is added again, so the path checks are skipped for
  // that step. They have already run for the plan.
  const isRejoining = step.joiners.some(({ id }) => seen.access.committed!.membership.servers.has(id))
  for (;;) {
    const overview = overviewOf(
      await observeEnsemble(memberAddresses, { ...seen.sessions.access, discover: false, signal }),
    )
    const observation = { ...seen, overview }
    const checks = await Promise.all([
      isRejoining ? [] : pathChecks(observation, step, accept, signal),
      preflightChecks(observation, step, requests.at(-1)!.to, accept, signal),
    ])
    const failedCheck = checks.flat().find(({ result }) => result === 'refused')
    if (failedCheck === undefined) return
    if (clock.now() >= deadline) throw new ZkopsError(failedCheck.code as ErrorCode, failedCheck.detail)
    await clock.sleep(RETRY_MS, signal)
  }
}

/**
 * Returns the joiners that do not have the lock znode yet. A joiner that has no client port or rejects the login cannot
 * be checked, and counts as having the lock. After any other server error, it counts as lacking the lock.
 */
async function joinersWithoutLock(
  joiners: readonly JoinerObservation[],
  { sessions }: EnsembleObservation,
  lock: Session | null,
): Promise<readonly JoinerObservation[]> {
  if (lock === null) return []
  const seesLock = await Promise.all(
    joiners.map(({ member }) =>
      sessions
        .at(member, async (session) => {
          await session.sync('/')
          return hasLock(session, lock)
        })
        .catch((error) => {
          if (isCode(error, 'server.no-port', 'server.no-auth')) return true
          if (isKind(error, 'server')) return false
          throw error
        }),
    ),
  )
  return joiners.filter((_, i) => !seesLock[i])
}
