/* Starts servers together, waits until they serve, and explains a start that fails. */

import { surveyHost } from '../../hosts/survey/survey.ts'
import { type ObservedMember, platformOf, stateOf } from '../../net/observe/model.ts'
import { clock } from '../../support/clock.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import type { LoggedCause } from '../restart/commands.ts'
import { causeText, type StartFailure, StartWatch } from '../restart/failed-start.ts'
import { queryServer, type ServerWork, type ServiceSite, serves, stillRuns } from './servers.ts'
import { onEach, siteName } from './site.ts'

const POLL_MS = 200
/** The host is examined only for a server that takes longer than this to respond. */
const QUIET_MS = 3000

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
  const hasPeers = sites.length > 1
  const waits = new AbortController()
  const signal = AbortSignal.any([work.signal, waits.signal])
  await Promise.all(sites.map((site) => waitUntilServing(site, { sinceMs, hasPeers }, { ...work, signal }))).finally(
    () => waits.abort(),
  )
}

async function waitUntilServing(
  site: ServiceSite,
  { sinceMs, hasPeers }: { readonly sinceMs: number; readonly hasPeers: boolean },
  work: ServerWork,
): Promise<void> {
  const { executor, dataDir, dataLogDir, supervisor } = site
  const { waitMs, signal, progress } = work
  const watch = new StartWatch(undefined, {
    state: () => supervisor.state(signal),
    survey: async () => (await surveyHost(executor, { signal, dataDir, dataLogDir })).survey,
    cause: async () => (await work.loggedCause(executor, sinceMs, signal).catch(nullUnlessFatal)) ?? undefined,
  })
  const startedMs = clock.now()
  let reportedState = ''
  for (;;) {
    const member = await queryServer(site, work)
    if (hasPeers) requireNotStandalone(site, member)
    const state = progressText(member)
    if (state !== reportedState) progress.step(`${siteName(site)} ${state}`)
    if (serves(member)) return supervisor.settle(signal, waitMs)
    reportedState = state

    const waitedMs = clock.now() - startedMs
    const exit = mayHaveExited(member, waitedMs) ? await watch.failure() : undefined
    if (exit !== undefined || waitedMs > waitMs) {
      const problem = exit === undefined ? `${state}, after ${Math.round(waitMs / 1000)} s` : 'exited during startup'
      const hint = failureHint(member, await watch.cause(), exit)
      throw new ZkopsError('stopped.not-back', `${siteName(site)} ${problem}`, { hint })
    }
    await clock.sleep(POLL_MS, signal)
  }
}

const mayHaveExited = ({ answer }: ObservedMember, waitedMs: number): boolean => answer === null && waitedMs > QUIET_MS

function requireNotStandalone(site: ServiceSite, member: ObservedMember): void {
  if (stateOf(member) !== 'standalone') return
  throw new ZkopsError('stopped.not-back', `${siteName(site)} runs standalone, apart from the other members`, {
    hint: 'Check that its start command runs QuorumPeerMain with the zoo.cfg that lists them.',
  })
}

function progressText(member: ObservedMember): string {
  const { answer } = member
  const platform = platformOf(member)
  if (platform?.isCrashLoop) return `is in a crash loop: ${platform.reason}`
  if (answer === null) return 'does not answer yet'
  // The zxid is left out, because a leader reports its new epoch, and a follower its last transaction.
  if (serves(member)) return 'is in sync'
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
