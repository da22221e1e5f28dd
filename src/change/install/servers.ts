/* Stops and starts servers together, whether or not they are members, and waits for the effect. */

import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { accessOf } from '../../ensemble/access.ts'
import { type ActionMember, memberActions, noServiceRefusal } from '../../ensemble/member-actions.ts'
import { memberAddressesOf } from '../../ensemble/observe-target.ts'
import { routesOf } from '../../ensemble/routes.ts'
import { type Service, type Supervisor, serviceOf } from '../../ensemble/supervisor/model.ts'
import { hasStopped, waitWhile } from '../../ensemble/supervisor/stopped.ts'
import { surveyHost } from '../../ensemble/survey/survey.ts'
import { isListening } from '../../net/listening.ts'
import { observeMember } from '../../net/observe/member.ts'
import { isSynced, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import type { PodHold } from '../../net/platform/pod-set.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { LoggedCause, RestartWork } from '../restart/commands.ts'
import { causeText, type StartFailure, startWatch } from '../restart/failed-start.ts'
import { onEach, type Site, siteName } from './site.ts'

export interface ServerWork extends Pick<RestartWork, 'waitMs' | 'signal' | 'progress' | 'loggedCause'> {
  /** It lists the servers, with their commands. */
  readonly target: Target
  /** Set with --hold. Pods have no service of their own, because those of a set are held and released together. */
  readonly movePods?: ((verb: keyof Service, sites: readonly Site[]) => Promise<void>) | undefined
}

export interface ServiceSite extends Site {
  readonly supervisor: Supervisor
  /** Undefined for a pod, and if the supervisor is uncertain. */
  readonly service: Service | undefined
  readonly pod?: PodHold | undefined
}

const POLL_MS = 200
/** The host is examined only for a server that takes longer than this to respond. */
const QUIET_MS = 3000

/** A server without commands in the inventory is controlled through the unit that is installed for it. */
export function withUnitCommands<T extends InventoryServer>(server: T, unit: string): T {
  const command = (verb: string): ServerCommand => ({ command: call('systemctl', verb, unit), where: 'member' })
  const hasOwnWayToStart = server.restart != null || server.start !== null
  if (hasOwnWayToStart) return server
  return { ...server, start: command('start'), stop: server.stop ?? command('stop') }
}

/** Asks the host for the supervisor of a server, which is `up` if it has answered. Throws `usage` if a command contains a secret. */
export async function withService<T extends Site>(
  site: T,
  { target, waitMs, signal }: ServerWork,
  up = false,
): Promise<T & ServiceSite> {
  const { executor, dataDir, dataLogDir } = site
  const others = target.servers.filter(({ id }) => id !== executor.id)
  const member = { ...inventoryMember(executor), dataDir, dataLogDir, up }
  const actions = await memberActions({
    target: { ...target, servers: [executor, ...others] },
    members: [member, ...others.map(inventoryMember)],
    exec: undefined,
    timeoutMs: waitMs,
  })
  await actions.observe([member], signal)
  const supervisor = actions.supervisor(member)
  return { ...site, supervisor, service: serviceOf(supervisor) }
}

function inventoryMember({ id, clientHost, ports, dataDir, dataLogDir }: InventoryServer): ActionMember {
  return { id, host: clientHost, clientPort: ports.client ?? ports.secure, dataDir, dataLogDir }
}

export function serviceRefusal(site: ServiceSite): Refusal | null {
  if (site.service !== undefined) return site.supervisor.obstacle ?? site.supervisor.stopObstacle ?? null
  return noServiceRefusal(siteName(site), site.supervisor)
}

export const POD_ACTIONS: Readonly<Record<keyof Service, string>> = {
  stop: 'kubectl patch and delete (hold: the pod gets sleep in place of its server)',
  start: 'kubectl delete and patch (release: the pod and its StatefulSet are as before)',
}

export function commandsText(sites: readonly ServiceSite[], verb: keyof Service): string {
  const commands = sites.flatMap(({ service }) => service?.[verb].text ?? [])
  if (sites.some(({ pod }) => pod)) commands.push(POD_ACTIONS[verb])
  return `runs: ${commands.join('; ') || 'nothing'}`
}

export async function queryServer(
  { executor }: Pick<Site, 'executor'>,
  { target, signal }: Pick<ServerWork, 'target' | 'signal'>,
): Promise<ObservedMember> {
  const address = memberAddressesOf(target).find(({ id }) => id === executor.id)!
  return observeMember(address, { ...(await accessOf(target)), signal })
}

/** True unless the server is known to have stopped. Throws the failures of `exec`. */
export async function stillRuns(site: ServiceSite, work: ServerWork): Promise<boolean> {
  const { host, clientPort } = inventoryMember(site.executor)
  const answer = await hasStopped({
    responds: async () => (await queryServer(site, work)).answer !== null,
    sighting: () => site.supervisor.sighting(work.signal),
    isPortOpen: async () =>
      clientPort !== null && isListening(host, clientPort, work.target.timeoutMs, routesOf(work.target)),
  })
  return answer !== 'yes'
}

/** A server that is down is stopped too, because its supervisor may be about to start it. Throws `stopped.*`. */
export async function stopServer(site: ServiceSite, work: ServerWork): Promise<void> {
  await site.service?.stop.run(work.signal).catch(async (error) => {
    // A stop command may fail because the server is already down, which is the wanted result.
    if (!isCode(error, 'stopped.command') || (await stillRuns(site, work))) throw error
  })
  await waitWhile(siteName(site), work, () => stillRuns(site, work))
}

/**
 * Starts the servers, reports each change of their state, and waits until all serve. If some `mayRun` already, each is
 * checked first, and those that run are not started again.
 */
export async function startServers(sites: readonly ServiceSite[], work: ServerWork, mayRun: boolean): Promise<void> {
  const sinceMs = Date.now()
  await onEach(sites, async (site) => {
    const isRunning = mayRun && (await stillRuns(site, work))
    if (!isRunning) await site.service?.start.run(work.signal)
  })
  await work.movePods?.('start', sites)

  // The first failure ends the waits for the other servers.
  const waits = new AbortController()
  const signal = AbortSignal.any([work.signal, waits.signal])
  await Promise.all(sites.map((site) => waitUntilServing(site, sinceMs, { ...work, signal }))).finally(() =>
    waits.abort(),
  )
}

async function waitUntilServing(site: ServiceSite, sinceMs: number, work: ServerWork): Promise<void> {
  const { executor, dataDir, dataLogDir, supervisor } = site
  const { waitMs, signal, progress } = work
  const watch = startWatch(undefined, {
    state: () => supervisor.state(signal),
    survey: async () => (await surveyHost(executor, { signal, dataDir, dataLogDir })).survey,
    cause: async () => (await work.loggedCause(executor, sinceMs, signal).catch(nullOnFailure)) ?? undefined,
  })
  const startedMs = clock.now()
  let reportedState = ''
  for (;;) {
    const member = await queryServer(site, work)
    const state = progressText(member)
    if (state !== reportedState) progress.step(`${siteName(site)} ${state}`)
    if (serves(member)) return supervisor.settle(signal, waitMs)
    reportedState = state

    const waitedMs = clock.now() - startedMs
    const mayHaveExited = member.answer === null && waitedMs > QUIET_MS
    const exit = mayHaveExited ? await watch.failure() : undefined
    if (exit !== undefined || waitedMs > waitMs) {
      const problem = exit === undefined ? `${state}, after ${Math.round(waitMs / 1000)} s` : 'exited during startup'
      const hint = failureHint(member, await watch.cause(), exit)
      throw new ZkopsError('stopped.not-back', `${siteName(site)} ${problem}`, { hint })
    }
    await clock.sleep(POLL_MS, signal)
  }
}

export const serves = (member: ObservedMember): boolean =>
  isSynced(member) || ['serving', 'standalone'].includes(stateOf(member))

function progressText(member: ObservedMember): string {
  const { answer } = member
  if (answer === null) return 'does not answer yet'
  if (serves(member)) return `is in sync${answer.zxid ? ` at zxid ${hex64(answer.zxid)}` : ''}`
  return `is looking for the leader or syncing${answer.zabState ? ` (${answer.zabState})` : ''}`
}

function failureHint(member: ObservedMember, cause: LoggedCause | undefined, exit: StartFailure | undefined): string {
  const lines: string[] = []
  if (cause !== undefined) lines.push(causeText(cause))
  if (exit?.reason) lines.push(exit.reason)
  return lines.length > 0 ? lines.join('\n') : silenceHint(member)
}

function silenceHint({ failures }: ObservedMember): string {
  const failure = failures.find(({ code }) => code === 'server.tls') ?? failures.at(-1)
  const advice = failure?.code === 'server.tls' ? 'Check its certificate and stores' : 'For a slow start, pass --wait'
  return `${failure?.message ?? 'Its log shows no cause'}. ${advice}.`
}
