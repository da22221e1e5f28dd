/*
 * Stops and disables removed servers on request. Otherwise a removed server keeps running and serving clients
 * unnoticed. The commands (`stop`, `disable`) are determined before anything changes. A server is
 * stopped only after the remaining members were verified to work without it. The results carry the label POST7, one of
 * the numbered checks after a change (docs/reconfig.md).
 */

import type { ChangeStep, Run } from '../../change/ensemble/runner.ts'
import { type ActionMember, type MemberAction, memberActions, noCommandError } from '../../ensemble/member-actions.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import type { Supervisor } from '../../ensemble/supervisor/model.ts'
import { hasStopped } from '../../ensemble/supervisor/stopped.ts'
import { verifyExecutors } from '../../ensemble/verify-executors.ts'
import { observeMember } from '../../net/observe/member.ts'
import { idOf, isReplaced, type ObservedMember } from '../../net/observe/model.ts'
import { type Applied, type Check, type PlanStep, reversibleStep, throwIfRefused } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import type { Joining } from './install.ts'
import type { EnsembleObservation } from './observe.ts'
import { safeToStop } from './verify.ts'

export interface Stop {
  readonly member: ObservedMember
  readonly action: MemberAction
  readonly supervisor: Supervisor
}

/** systemd waits while the server closes its sessions and exits. */
const COMMAND_TIMEOUT_MS = 90_000
const STOP_TIMEOUT_MS = 30_000
const STOP_EXAMPLE = 'Set stop in zkops.yaml, for example stop: sudo systemctl stop zookeeper'

/** Marks the members on whose hosts a joiner is installed, because their stop commands would stop that joiner. */
export function withSuccessors(
  leaving: readonly ObservedMember[],
  joining: Joining | undefined,
): readonly ObservedMember[] {
  const hostOf = (id: number | null) => joining?.seen.target.servers.find((server) => server.id === id)?.host
  const hosts = joining?.pending.map(hostOf) ?? []
  return leaving.map((member) =>
    hosts.includes(hostOf(member.address.id)) ? { ...member, hasSuccessor: true } : member,
  )
}

/**
 * Skips a server whose address its replacement now uses. Throws `usage` if a server has no stop command, and
 * `refused.*` for a bad executor.
 */
export async function stopsOf(
  removedMembers: readonly ObservedMember[],
  { target, overview }: EnsembleObservation,
  signal: AbortSignal = new AbortController().signal,
): Promise<readonly Stop[]> {
  const leaving = removedMembers.filter((member) => !isReplaced(member))
  const members = leaving.map(actionMember)
  const actions = await memberActions({ target, members, exec: undefined, timeoutMs: COMMAND_TIMEOUT_MS })
  const ids = members.map(({ id }) => id)
  const staying = overview.members.filter((member) => idOf(member) !== null && !ids.includes(idOf(member)!))
  const allMembers = [...leaving, ...staying].map(actionMember)
  const { refused, findings } = await verifyExecutors({ actions, members: allMembers, ids, purpose: 'stop', signal })
  throwIfRefused(refused)
  for (const { message } of findings) warn(message)
  return leaving.flatMap((member, i) => {
    const supervisor = actions.supervisor(members[i]!)
    const { finalStop = supervisor.stop, disable } = supervisor
    if (finalStop === undefined) throw noCommandError(ids[i]!, 'stopped', supervisor, STOP_EXAMPLE)
    const stopActions = disable === undefined ? [finalStop] : [finalStop, disable]
    return stopActions.map((action) => ({ member, action, supervisor }))
  })
}

function actionMember(member: ObservedMember): ActionMember {
  const { host, clientPort, securePort } = member.address
  const dataDir = member.answer?.settings.get('dataDir')?.replace(/\/version-2\/?$/, '') ?? null
  return {
    id: idOf(member)!,
    host,
    clientPort: clientPort ?? securePort,
    dataDir,
    dataLogDir: null,
    up: member.answer !== null,
  }
}

export const stopStep = ({ member, action }: Stop): Omit<PlanStep, 'n'> =>
  reversibleStep(action.verb, `server ${idOf(member)}`, action.text)

interface StopContext {
  readonly seen: EnsembleObservation
  readonly run: Run
  /** The steps that are known to be complete. */
  readonly done: ReadonlySet<number>
  readonly signal: AbortSignal
}

/** Reports a failed command as `stopped.command`. Interruptions and bugs pass through. */
async function runAction(action: MemberAction, signal: AbortSignal): Promise<undefined> {
  await action.run(signal).catch((error) => {
    if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
    throw new ZkopsError('stopped.command', error.message, { hint: error.hint, cause: error })
  })
}

/** Stops the servers one at a time, and aborts on the first failure. `open` counts the steps that remain. */
export async function stopRemoved(
  stops: readonly (Stop & { readonly n: number })[],
  verified: readonly Check[],
  context: StopContext,
): Promise<Pick<Applied, 'verified' | 'stopped'> & { readonly open: number }> {
  const checks: Check[] = []
  const { run, done, signal } = context
  const steps = stops.map(({ member, action, supervisor, n }): ChangeStep => {
    const id = idOf(member)!
    const command = () => runAction(action, signal)
    const after = async (): Promise<void> => {
      checks.push(action.verb === 'stop' ? await verifyStopped(member, supervisor, context) : disabledCheck(id))
    }
    return {
      // The membership is final, and the lock's session may be connected to the server that is being stopped.
      unlocked: true,
      async gate() {
        const safetyCheck = verified.find(({ check }) => check === safeToStop(id))
        // `n` is the number of the step in the plan. Null skips a step that an earlier run has completed.
        if (safetyCheck?.ok === true) return done.has(n) ? null : { n, detail: action.text, run: command, after }
        const why = `server ${id} was left running, because stopping it may be unsafe (${safetyCheck?.detail ?? 'not verified'})`
        throw new ZkopsError('stopped.not-proved', why)
      },
    }
  })

  const halt = await run.steps(steps)
  if (halt === null) return { open: 0, verified: checks }
  const { code, message, hint } = halt.error
  if (!isCode(halt.error, 'stopped.command', 'stopped.not-proved')) throw halt.error
  const why = code === 'stopped.command' ? `the membership was changed, but ${message}` : message
  const { flags } = context.seen.target
  const retry = `To retry, run "zkops reconfig resume${flags}". To leave the server as it is, run "zkops reconfig abort${flags}".`
  const stopped = { code, why, hint: hint === undefined ? retry : `${hint}\n${retry}` }
  return { open: stops.length - halt.index, verified: checks, stopped }
}

const disabledCheck = (id: number): Check => ({
  check: `POST7 server ${id} is disabled`,
  ok: null,
  detail: 'the command succeeded; effect not verified',
})

/** Waits until the server has stopped. */
async function verifyStopped(
  { address }: ObservedMember,
  supervisor: Supervisor,
  context: StopContext,
): Promise<Check> {
  const { seen, signal } = context
  const check = `POST7 server ${address.id} is stopped`
  const poll = async () => {
    const member = await observeMember(address, { ...seen.sessions.access, signal })
    return hasStopped({
      responds: async () => member.answer !== null,
      sighting: async () => (await supervisor.sighting(signal).catch(nullOnFailure)) ?? undefined,
      // A replacement or a proxy may have the port, so an open port would not show that this server runs.
      isPortOpen: async () => (isUnreached(member) ? null : false),
    })
  }
  const answer = await pollUntil(clock.now() + STOP_TIMEOUT_MS, signal, poll, (stopped) => stopped !== 'no')
  if (answer === 'yes') return { check, ok: true, detail: 'the server no longer answers' }
  if (answer === 'no') return { check, ok: false, detail: 'the command succeeded, but the server still runs' }
  return { check, ok: null, detail: 'the command succeeded; the host is not reachable from here' }
}
