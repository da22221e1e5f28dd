/*
 * Restarts one member and waits for it:
 *
 * 1. The identity of its process is recorded, also in the journal.
 * 2. The restart commands run. Between a stop and a start, the old process must have exited. A restart command that
 *    hangs or loses its connection, as in a reboot, has failed only if the member keeps running.
 * 3. The member is back when it has a new process, the leader counts it as serving, and no other member was affected
 *    (rejoin.ts). The wait ends early if the process exits (failed-start.ts).
 */

import type { OpenJournal } from '../../change/ensemble/journal.ts'
import { CutShortError, type MemberAction } from '../../ensemble/member-actions.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { routesOf } from '../../ensemble/routes.ts'
import { isListening } from '../../net/listening.ts'
import { clock } from '../../support/clock.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { isRunning } from '../../support/process-identity.ts'
import { watchStart } from './failed-start.ts'
import { waitForRejoin } from './rejoin.ts'
import { hasRestarted, type Trace, traceOf } from './trace.ts'
import { actionMember, type RollMember, type RollView } from './view.ts'
import type { RolledMember, RollWork } from './work.ts'

const PORT_MS = 100

export interface Attempt {
  readonly n: number
  readonly member: RollMember
  /** The ensemble before the step began. */
  readonly view: RollView
  /** The member's process on its host, if the survey found it. */
  readonly pid: number | undefined
  readonly baseline: Baseline
  /** Whether this is the last step of the roll. */
  readonly last: boolean
}

export interface Step {
  readonly rolled: RolledMember
  readonly view: RollView
}

/** `trace` identifies the process before the restart. Throws `stopped.*`, `server.*`, `environment.*`, `interrupted`. */
export async function restartMember(
  { n, member, view: before, pid, last }: Attempt,
  trace: Trace,
  work: RollWork,
  journal: OpenJournal,
): Promise<Step> {
  const { kind, steps: all, actions, signal } = work
  const phase = kind.phases[all[n - 1]!.phase]!
  const steps = phase.actions?.(member) ?? actions.restart(actionMember(member))
  await phase.before?.(member)
  const started = clock.now()
  const port = watchPort(member, trace, work)
  const start = watchStart(member, pid, work)
  let wasDown = false
  let cutShort: ZkopsError | undefined
  try {
    for (const action of steps) {
      cutShort = await runAction(action, member.answer === null, signal)
      if (action.verb === 'stop') {
        await waitForExit(member, trace, work)
        wasDown = trace.process === null || wasDown
      }
    }
    const ran = clock.now()
    const view = await waitForRejoin(member, before, work, start, { cutShort, actions: steps }, last, async (now) => {
      const isRestarted =
        hasRestarted(trace, await traceOf(now), now, wasDown || port.seenAway) ?? (await start.isNew())
      // Without a pid or counters, this journal note is the only evidence of the restart when the roll is resumed.
      if (isRestarted === true && trace.process === null)
        await journal.step('note', n, `${member.name} was restarted`, { restarted: true })
      if (isRestarted === true) return undefined
      return isRestarted === false ? 'the same process is still running' : 'there is no evidence of a restart'
    })
    const timing = { commandsMs: Math.round(ran - started), readyMs: Math.round(clock.now() - ran), settleMs: 0 }
    return { rolled: { id: member.id, role: member.role, state: member.state, ...timing }, view }
  } finally {
    port.over = true
  }
}

/** Returns the error of a restart that only the member can judge. A stop may fail for a server that is already down. */
async function runAction(action: MemberAction, down: boolean, signal: AbortSignal): Promise<ZkopsError | undefined> {
  try {
    await action.run(signal)
  } catch (error) {
    if (action.verb === 'restart' && (error instanceof CutShortError || isCode(error, 'server.timeout'))) return error
    if (!(down && action.verb === 'stop' && isCode(error, 'stopped.command'))) throw error
  }
  return undefined
}

/** Restarts a member for a rollback, and waits until it serves. Throws the same errors as `restartMember`. */
export async function restartAgain(
  member: RollMember,
  before: RollView,
  work: RollWork,
  commands?: readonly MemberAction[],
): Promise<RollView> {
  const { actions, signal } = work
  const target = actionMember(member)
  const trace = await traceOf(member)
  const watch = watchStart(member, undefined, work)
  const steps = commands ?? actions.restart(target)
  const port = watchPort(member, trace, work)
  let cutShort: ZkopsError | undefined
  try {
    for (const action of steps) {
      cutShort = await runAction(action, true, signal).catch(async (error) => {
        const mayNeedStart = commands === undefined && action.verb === 'restart' && isCode(error, 'stopped.command')
        const start = mayNeedStart ? actions.start(target) : null
        if (start === null) throw error
        return void (await start.run(signal))
      })
      if (action.verb === 'stop') await waitForExit(member, trace, work)
    }
    return await waitForRejoin(member, before, work, watch, { cutShort, actions: steps }, false, async (now) => {
      const isNew =
        !member.ready || (hasRestarted(trace, await traceOf(now), now, port.seenAway) ?? (await watch.isNew()))
      return isNew ? undefined : 'there is no evidence of a restart'
    })
  } finally {
    port.over = true
  }
}

/** Polls the client port, for a member whose restart cannot be detected from its process. */
function watchPort({ address, answer }: RollMember, trace: Trace, { found }: RollWork) {
  const routes = routesOf(found.target)
  const port = address.clientPort ?? address.securePort
  const watch = { seenAway: false, over: port === null || answer === null || trace.process !== null }
  void clock.repeat(PORT_MS, async () => {
    if (!watch.over) watch.seenAway = (await isListening(address.host, port!, PORT_MS * 10, routes)) === false
    return !watch.over && !watch.seenAway
  })
  return watch
}

async function waitForExit(member: RollMember, trace: Trace, { waitMs, signal, found }: RollWork): Promise<void> {
  const routes = routesOf(found.target)
  const deadline = clock.now() + waitMs
  const port = member.address.clientPort ?? member.address.securePort
  const [pid, ...startedAt] = trace.process?.split(' ') ?? []
  const hasExited = async () => {
    if (pid !== undefined) return !isRunning({ pid: Number(pid), startedAt: startedAt.join(' ') })
    return port === null || (await isListening(member.address.host, port, PORT_MS * 10, routes)) !== true
  }
  while (!(await hasExited())) {
    if (clock.now() > deadline) {
      throw new ZkopsError('stopped.not-gone', `${member.name} did not exit within ${waitMs / 1000} s`, {
        hint: 'Find out why the process does not exit. SIGKILL does not harm its files.',
      })
    }
    await clock.sleep(PORT_MS, signal)
  }
}
