/* Stops and starts servers together, whether or not they are members, and waits for the effect. */

import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { accessOf } from '../../ensemble/access.ts'
import { memberActions } from '../../ensemble/member-actions.ts'
import { memberAddressesOf } from '../../ensemble/observe-target.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { surveyHost } from '../../ensemble/survey/survey.ts'
import { observeMember } from '../../net/observe/member.ts'
import { isSynced, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { call } from '../member/host.ts'
import { hasProcess, type Service } from '../member/service.ts'
import { type RestartWork, waitWhile } from '../restart/commands.ts'
import { causeText, startWatch } from '../restart/failed-start.ts'
import { onEach, type Site, siteName } from './site.ts'

export interface ServerWork extends Pick<RestartWork, 'waitMs' | 'signal' | 'progress' | 'loggedCause'> {
  /** It lists the servers, with their commands. */
  readonly target: Target
}

export interface ServiceSite extends Site {
  /** Undefined for a held pod. */
  readonly service: Service | undefined
}

const POLL_MS = 200
/** The host is examined only for a server that takes longer than this to respond. */
const QUIET_MS = 5000

/** A server without commands in the inventory is controlled through the unit that is installed for it. */
export function withUnitCommands<T extends InventoryServer>(server: T, unit: string): T {
  const command = (verb: string): ServerCommand => ({ command: call('systemctl', verb, unit), where: 'member' })
  return (server.restart ?? server.start) === null
    ? { ...server, start: command('start'), stop: server.stop ?? command('stop') }
    : server
}

/** Throws `usage` if a command contains a secret. */
export async function withService<T extends Site>(
  site: T,
  { target, waitMs }: Pick<ServerWork, 'target' | 'waitMs'>,
): Promise<T & ServiceSite> {
  const { executor, dataDir, dataLogDir } = site
  const clientPort = executor.ports.client ?? executor.ports.secure
  const member = { id: executor.id, host: executor.clientHost, clientPort, dataDir, dataLogDir }
  const servers = [executor, ...target.servers.filter(({ id }) => id !== executor.id)]
  const actions = await memberActions({
    target: { ...target, servers },
    members: [member],
    exec: undefined,
    timeoutMs: waitMs,
  })
  return { ...site, service: actions.stopAndStart(member) }
}

export function serviceRefusal(site: ServiceSite): Refusal | null {
  const why = `cannot stop and start ${siteName(site)}. Set stop and start in zkops.yaml (zkops help inventory)`
  return site.service === undefined ? refusal('no-executor', why) : null
}

export const commandsText = (sites: readonly ServiceSite[], verb: keyof Service): string =>
  `runs: ${sites.flatMap(({ service }) => service?.[verb].text ?? []).join('; ') || 'nothing'}`

export async function queryServer(
  { executor }: Pick<Site, 'executor'>,
  { target, signal }: ServerWork,
): Promise<ObservedMember> {
  const address = memberAddressesOf(target).find(({ id }) => id === executor.id)!
  return observeMember(address, { ...(await accessOf(target)), signal })
}

export async function stillRuns(site: ServiceSite, work: ServerWork): Promise<boolean> {
  const member = await queryServer(site, work)
  return member.answer !== null || ((await hasProcess(site, site.service, work.signal)) ?? isUnreached(member))
}

/** A server that is down is stopped too, because its supervisor may be about to start it. Throws `stopped.*`. */
export async function stopServer(site: ServiceSite, work: ServerWork): Promise<void> {
  await site.service?.stop.run(work.signal).catch(async (error) => {
    if (!isCode(error, 'stopped.command') || (await stillRuns(site, work))) throw error
  })
  await waitWhile({ name: siteName(site) }, work, () => stillRuns(site, work))
}

/** Starts the servers that do not run, reports each change of their state, and waits until all serve. */
export async function startServers(sites: readonly ServiceSite[], work: ServerWork, mayRun: boolean): Promise<void> {
  const sinceMs = Date.now()
  await onEach(sites, async (site) => (mayRun && (await stillRuns(site, work))) || site.service?.start.run(work.signal))
  const failed = new AbortController()
  const signal = AbortSignal.any([work.signal, failed.signal])
  await Promise.all(sites.map((site) => waitUntilServing(site, sinceMs, { ...work, signal }))).finally(() =>
    failed.abort(),
  )
}

async function waitUntilServing(site: Site, sinceMs: number, work: ServerWork): Promise<void> {
  const { executor, dataDir, dataLogDir } = site
  const { waitMs, signal, progress } = work
  const watch = startWatch(undefined, {
    survey: async () => (await surveyHost(executor, { signal, dataDir, dataLogDir })).survey,
    cause: async () => (await work.loggedCause(executor, sinceMs, signal).catch(nullOnFailure)) ?? undefined,
  })
  for (let [started, reported] = [clock.now(), '']; ; await clock.sleep(POLL_MS, signal)) {
    const member = await queryServer(site, work)
    const { answer } = member
    const serves = isSynced(member) || ['serving', 'standalone'].includes(stateOf(member))
    const state = serves
      ? `is in sync${answer!.zxid ? ` at zxid ${hex64(answer!.zxid)}` : ''}`
      : answer === null
        ? 'does not answer yet'
        : `is looking for the leader or syncing${answer.zabState ? ` (${answer.zabState})` : ''}`
    if (state !== reported) progress.step(`${siteName(site)} ${state}`)
    if (serves) return
    reported = state
    const waitedMs = clock.now() - started
    const hasExited = answer === null && waitedMs > QUIET_MS && (await watch.hasExited())
    if (!hasExited && waitedMs <= waitMs) continue
    const cause = await watch.cause()
    const what = hasExited ? 'exited during startup' : `${state}, after ${Math.round(waitMs / 1000)} s`
    const failure = member.failures.find(({ code }) => code === 'server.tls') ?? member.failures.at(-1)
    const advice = failure?.code === 'server.tls' ? 'Check its certificate and stores' : 'For a slow start, pass --wait'
    const hint = cause ? causeText(cause) : `${failure?.message ?? 'Its log shows no cause'}. ${advice}.`
    throw new ZkopsError('stopped.not-back', `${siteName(site)} ${what}`, { hint })
  }
}
