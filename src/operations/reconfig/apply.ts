/*
 * Applies a planned membership change:
 *
 * 1. Under the locks, the state that the plan is based on is checked again. With --install, the joiners are started.
 * 2. Before each step, joiners are verified to be in sync by reading the newly written lock znode from them, and the
 *    preflight runs again.
 * 3. Each request is conditional on the version that the previous one produced. It is complete when the configuration
 *    that is read back matches the target.
 * 4. The result is verified, the removed servers are stopped if that was requested, and the journal is closed.
 *
 * After an interruption, the journal and the configuration show which steps were done (resume.ts).
 */

import { type Journal, progressOf } from '../../change/ensemble/journal.ts'
import { hasLock, LOCK_PATH, requireLock } from '../../change/ensemble/lock-znode.ts'
import { type ChangeStep, type Halt, type OnlineChange, type Run, runChange } from '../../change/ensemble/runner.ts'
import { portableFlags } from '../../change/ensemble/unfinished.ts'
import { changeStepOf, type Phase } from '../../change/install/job.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import { cutOffError, isCutOff } from '../../ensemble/outage.ts'
import { overviewOf } from '../../ensemble/overview.ts'
import type { Session } from '../../net/client/session.ts'
import { observeEnsemble } from '../../net/observe/ensemble.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Applied, Check, Plan } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { type ErrorCode, errorKind, isCode, isKind, ZkopsError } from '../../support/errors.ts'
import { entriesOf } from './current-state.ts'
import type { PlannedChange } from './ensemble-checks.ts'
import { preflightChecks } from './host-checks.ts'
import type { Joining } from './install.ts'
import { addressesAfter, observeJoiners } from './locate.ts'
import {
  type CommittedConfig,
  currentStateOf,
  type EnsembleObservation,
  type JoinerObservation,
  observeAgain,
  readCommittedConfig,
} from './observe.ts'
import { pathChecks } from './paths.ts'
import { installSteps, type ReconfigJournal, type ReconfigStep } from './plan.ts'
import type { Acceptable } from './refusals.ts'
import { request, versionChangedError } from './request.ts'
import { type Stop, stopRemoved } from './stop-removed.ts'
import { verifyReconfig } from './verify.ts'

export interface ReconfigWork {
  readonly plan: Plan
  readonly requests: readonly ReconfigStep[]
  readonly committed: CommittedConfig
  readonly seen: EnsembleObservation
  /** The accepted risks, which the journal records for a resume. */
  readonly accept: readonly Acceptable[]
  /** The members that the whole change removes. */
  readonly leaving: readonly ObservedMember[]
  readonly stops: readonly Stop[]
  readonly joining?: Omit<Joining, 'after'> & { readonly after: readonly Phase[] }
  /** The journal being resumed, and the number of completed steps. */
  readonly resumed: { readonly journal: Journal; readonly done: number } | null
  readonly signal: AbortSignal
}

/** Throws `refused.*` if nothing was changed, and `stopped.*` if the change is incomplete. */
export function applyReconfig(work: ReconfigWork): Promise<Applied> {
  const { seen, plan, requests, committed, accept, stops, resumed, signal } = work
  const steps = requests.map(({ to, ...parts }) => ({ ...parts, to: entriesOf(to) }))
  const data = { accept, steps, stop: stops.length > 0, install: work.joining?.record }
  const offset = installSteps(resumed?.journal ?? work)
  const done = Array.from({ length: offset + (resumed?.done ?? 0) }, (_, i) => i + 1).slice(
    work.joining?.before.length ? offset : 0,
  )
  const change: OnlineChange<ReconfigJournal> = {
    head: {
      kind: 'reconfig',
      ...ensembleName(seen.target, seen.sessions.addresses),
      flags: portableFlags(seen.target.flags),
      plan,
      data,
    },
    resumed: resumed && { journal: resumed.journal, done, changed: offset + done.length > 0 },
    signal,
    withLock: (run) =>
      seen.sessions.with(async (session) => {
        const lock = await requireLock(session, plan.kind)
        const now = await readCommittedConfig(session)
        if (now === null || now.version !== committed.version)
          throw versionChangedError(now ?? committed, committed.version)
        return run(lock)
      }),
  }
  return runChange(change, (run) => runSteps(work, run))
}

const NO_LOCK: Check = {
  check: 'PRE9 lock in the ensemble',
  ok: null,
  detail: `${LOCK_PATH} cannot be created, so only the local lock was held: changes from other hosts were not blocked`,
}

async function runSteps(work: ReconfigWork, run: Run): Promise<Applied> {
  const { requests, plan, seen, resumed, signal } = work
  const { journal, lock } = run
  const { flags } = seen.target
  const recorded = resumed?.journal ?? work
  const before = installSteps(recorded) + (resumed?.done ?? 0)
  const phaseStep = (one: Phase): ChangeStep => {
    const n = recorded.plan.steps.find(({ action, target }) => action === one.action && target === one.target)?.n
    return { ...changeStepOf(one, n ?? 0, work.joining!.progress), unlocked: true }
  }
  const runPhases = async (phases: readonly Phase[] | undefined, done: number): Promise<void> => {
    const halt = await run.steps(phases?.map(phaseStep) ?? [])
    if (halt !== null) throw stoppedError({ ...halt, step: undefined }, done + halt.index, flags, true)
  }
  await runPhases(work.joining?.before, 0)
  let committed = work.committed
  const joined: JoinerObservation[] = []
  const observe = () => observeAgain(seen, signal)
  const steps = requests.map((step, i): ChangeStep => {
    const n = before + i + 1
    const send = async () => {
      committed = await request(step, committed.version, { sessions: seen.sessions, flags, observe, signal })
      return { version: committed.version }
    }
    const gate = async () => {
      const joiners = await joinersReady(work, step, committed, lock.session)
      await requirePreflight(work, { committed, path: [step.to], joiners }, joined)
      joined.push(...joiners)
      return {
        n,
        detail: plan.steps[installSteps(work) + i]!.detail,
        evidence: { version: committed.version },
        atomic: true,
        run: send,
      }
    }
    return { n, gate }
  })
  const halt = await run.steps(steps)
  if (halt !== null) {
    const cutOff = isKind(halt.error, 'server') && isCutOff(await observe())
    const error = cutOff ? cutOffError() : halt.error
    throw stoppedError({ ...halt, error }, before + halt.index, flags)
  }
  const postChecks = await verifyReconfig(committed, {
    target: seen.target,
    sessions: seen.sessions,
    addresses: addressesAfter(committed, seen, joined),
    signal,
    removed: work.leaving,
    stopping: work.stops.length > 0,
    updatesInventory: work.joining !== undefined,
    down: new Set(seen.overview.members.filter(({ answer }) => answer === null).map((member) => idOf(member)!)),
  })
  const done = resumed === null ? new Set<number>() : progressOf(resumed.journal).done
  const context = { seen, run, before: before + requests.length, done, signal }
  const { open, verified, ...halted } = await stopRemoved(work.stops, postChecks, context)
  if (halted.stopped === undefined) {
    await runPhases(work.joining?.after, plan.steps.length - 1)
    await journal.end('done', `version ${hex64(committed.version)}`)
  }
  const all = [...(lock.session === null ? [NO_LOCK] : []), ...postChecks, ...verified]
  return {
    stepsDone: plan.steps.length - (open && open + (work.joining?.after.length ?? 0)),
    verified: all,
    journal: journal.file,
    undo: plan.undo,
    ...halted,
  }
}

/** Converts a refusal or a server error that came after `done` steps into `stopped.*`. */
function stoppedError({ error, step }: Halt, done: number, flags: string, lacksHint = false): ZkopsError {
  const { code, message, hint } = error
  const kind = errorKind(code)
  if (kind !== 'refused' && kind !== 'server' && !lacksHint) return error
  const state =
    kind === 'server' && step !== undefined
      ? `the outcome of step ${step} is unknown`
      : `${done} ${done === 1 ? 'step was' : 'steps were'} already done`
  const next = `To continue, run "zkops reconfig resume${flags}". To abort, run "zkops reconfig abort${flags}".`
  const details = { hint: hint === undefined ? next : `${hint} ${next}`, cause: error }
  return new ZkopsError(`stopped${code.slice(kind.length)}` as ErrorCode, `${message}; ${state}`, details)
}

const RETRY_MS = 200
/** A member that was just removed has to find the leader again, and waits up to a minute between attempts. */
const JOIN_MS = 90_000

/** Waits until this step's joiners are synced followers or observers that have the latest write. */
async function joinersReady(
  work: ReconfigWork,
  step: ReconfigStep,
  committed: CommittedConfig,
  lock: Session | null,
): Promise<readonly JoinerObservation[]> {
  const { seen, signal } = work
  const lines = new Map([...step.to.lines].filter(([id]) => !committed.membership.servers.has(id)))
  if (lines.size === 0) return []
  const until = clock.now() + JOIN_MS
  for (;;) {
    const joiners = await observeJoiners(lines, seen, signal)
    const currentState = await currentStateOf(seen, committed, joiners)
    const behind = joiners.filter(({ id }) => currentState.seen.get(id)?.synced !== true)
    const [unverified] = behind.length > 0 ? behind : await joinersWithoutLock(joiners, seen, lock)
    if (unverified === undefined) return joiners
    if (clock.now() > until) {
      if (isCutOff(await observeAgain(seen, signal))) throw cutOffError()
      throw new ZkopsError('refused.joiner-behind', `server ${unverified.id} is not in sync with the leader`, {
        hint: `Check the log of server ${unverified.id}, and retry when srvr reports it as a follower or observer.`,
      })
    }
    await clock.sleep(RETRY_MS, signal)
  }
}

/** After a step, the members reconnect and reopen their election ports. */
const REOPEN_MS = 10_000

/** Repeats the preflight and path probes for one step. `joined` lists earlier steps' joiners. Throws `refused.*`. */
async function requirePreflight(
  { seen, requests, accept, signal }: ReconfigWork,
  step: Pick<PlannedChange, 'committed' | 'path' | 'joiners'>,
  joined: readonly JoinerObservation[],
): Promise<void> {
  const memberAddresses = addressesAfter(step.committed, seen, joined)
  const until = clock.now() + (step.path[0] === requests[0]!.to ? 0 : REOPEN_MS)
  // A member removed by an earlier step may not listen until it is added again. Its paths were probed for the plan.
  const isRejoining = step.joiners.some(({ id }) => seen.access.committed!.membership.servers.has(id))
  for (;;) {
    const overview = overviewOf(
      await observeEnsemble(memberAddresses, { ...seen.sessions.access, discover: false, signal }),
    )
    const now = { ...seen, overview }
    const checks = await Promise.all([
      isRejoining ? [] : pathChecks(now, step, accept, signal),
      preflightChecks(now, step, requests.at(-1)!.to, accept, signal),
    ])
    const fault = checks.flat().find(({ result }) => result === 'refused')
    if (fault === undefined) return
    if (clock.now() >= until) throw new ZkopsError(fault.code as ErrorCode, fault.detail)
    await clock.sleep(RETRY_MS, signal)
  }
}

/** Returns the joiners that do not have the lock znode yet. A joiner that accepts no session counts as having it. */
async function joinersWithoutLock(
  joiners: readonly JoinerObservation[],
  { sessions }: EnsembleObservation,
  lock: Session | null,
): Promise<readonly JoinerObservation[]> {
  if (lock === null) return []
  const seen = await Promise.all(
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
  return joiners.filter((_, i) => !seen[i])
}
