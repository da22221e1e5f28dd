/*
 * Queries one member through its sources in order of preference: AdminServer, four-letter commands, client session.
 *
 * The next source starts when the previous one has failed or a third of the timeout has passed. The first valid
 * response wins. The timeout applies even if a peer stays silent, sends endless data or stops halfway.
 */

import { isCode, type ZkopsError } from '../../support/errors.ts'
import { SLOW_ADMIN_ADVICE } from '../../support/setup-gaps.ts'
import type { Route } from '../transport.ts'
import { fromAdmin } from './from-admin.ts'
import { EmptyReply, fromFourLetter } from './from-four-letter.ts'
import type { MemberAddress, MemberResponse, ObservedMember, ObserveOptions, Source, SourceFailure } from './model.ts'
import { nothingReported, ownData } from './model.ts'
import { withPlatformState } from './platform-state.ts'
import { failureOf, type SourceContext, type SourceQuery } from './source.ts'

export async function observeMember(address: MemberAddress, options: ObserveOptions): Promise<ObservedMember> {
  const route = await routeTo(address, options)
  const member = await (route === null ? querySources(address, options) : queryThroughRelay(address, route, options))
  return withPlatformState(member, options)
}

/** Null for a direct connection. */
export async function routeTo(address: MemberAddress, { routes }: ObserveOptions): Promise<Route | null> {
  return routes?.to({ host: address.host, port: address.clientPort ?? address.securePort ?? 0 }, address.id) ?? null
}

/**
 * A relay carries one query at a time. To exclude its delay, the timeout applies to each query separately, and the
 * slowest query determines the response time.
 */
async function queryThroughRelay(
  address: MemberAddress,
  route: Route,
  options: ObserveOptions,
): Promise<ObservedMember> {
  try {
    await route.ready(options.signal)
  } catch (error) {
    return { address, answer: null, failures: [failureOf('4lw', error)] }
  }
  const { isFallback, delayMs } = route
  let slowestMs = 0
  const member = await querySources(address, options, (ms) => {
    slowestMs = Math.max(slowestMs, ms)
  })
  if (member.answer === null) return member
  return { ...member, answer: { ...member.answer, answerMs: slowestMs, relay: { isFallback, delayMs } } }
}

async function querySources(
  address: MemberAddress,
  options: ObserveOptions,
  onServerTime?: SourceContext['onServerTime'],
): Promise<ObservedMember> {
  const controller = new AbortController()
  const signal = options.signal === undefined ? controller.signal : AbortSignal.any([controller.signal, options.signal])
  const deadline = performance.now() + options.timeoutMs
  let fallbackTimer: NodeJS.Timeout | undefined
  const context = {
    ...options,
    address,
    deadline,
    signal,
    /** A query through a relay has been answered, so the deadline and the fallback timer start again. */
    onServerTime(ms: number): void {
      context.deadline = performance.now() + options.timeoutMs
      fallbackTimer?.refresh()
      onServerTime?.(ms)
    },
  }

  const failureBySource: Partial<Record<Source, SourceFailure>> = {}
  const queryRecordingFailure = (source: Source, querySource: SourceQuery): Promise<MemberResponse> =>
    querySource(context).catch((error) => {
      failureBySource[source] = failureOf(source, error)
      throw error
    })
  // Without an AdminServer, the first source counts as failed, so that the fallback starts at once.
  const adminResponse = address.admin === null ? Promise.reject() : queryRecordingFailure('admin', fromAdmin)
  const fallbackResponse = new Promise((start) => {
    fallbackTimer = setTimeout(start, options.timeoutMs / 3)
    adminResponse.catch(start)
  }).then(() => queryRecordingFailure('4lw', fromFourLetterOrSession))
  const answer = await Promise.any([adminResponse, fallbackResponse]).catch(() => null)
  clearTimeout(fallbackTimer)
  controller.abort()

  // The service on the default AdminServer port is seldom the cause, so the client port's failure comes last.
  const failures = [failureBySource.admin, failureBySource['4lw']].filter((failure) => failure !== undefined)
  if (answer === null) return { address, answer, failures }
  const isAdminLate = answer.via !== 'admin' && address.admin !== null && failureBySource.admin === undefined
  return {
    address,
    answer: isAdminLate ? withLateAdmin(answer) : withAdminProblem(answer, failureBySource.admin),
    failures,
  }
}

/** Attributes data that the whitelist blocks to the AdminServer, which had not responded in time to supply it. */
function withLateAdmin(answer: MemberResponse): MemberResponse {
  const missingData = answer.missingData.map((missing) => {
    if (!missing.setting.startsWith('4lw.')) return missing
    const why = `the AdminServer did not answer within a third of the timeout, and ${missing.why}`
    return { ...missing, why, remedy: SLOW_ADMIN_ADVICE }
  })
  return { ...answer, missingData, isAdminLate: true }
}

/** Reports an AdminServer that is up but rejects the TLS settings or the login. */
function withAdminProblem(answer: MemberResponse, failure: SourceFailure | undefined): MemberResponse {
  const remedy = ADMIN_REMEDIES[failure?.code ?? '']
  if (failure === undefined || remedy === undefined) return answer
  const missingData = {
    ...ownData((its) => `the data of ${its} AdminServer`),
    why: failure.message,
    setting: 'admin in zkops.yaml',
    remedy,
  }
  return { ...answer, missingData: [...answer.missingData, missingData] }
}

/** Keyed by the error code of the AdminServer's failure. */
const ADMIN_REMEDIES: Readonly<Record<string, string>> = {
  'server.tls':
    'For an AdminServer with HTTPS, pass its CA certificate with --admin-tls-ca, or set admin.tls in zkops.yaml. For one with HTTP, remove those settings.',
  'server.auth-failed': 'Pass --admin-auth-user and --admin-password-file, or set admin.auth in zkops.yaml.',
}

/** Tries a session only if the server responds but allows no command. A closed port would refuse a session too. */
async function fromFourLetterOrSession(context: SourceContext): Promise<MemberResponse> {
  try {
    return await fromFourLetter(context)
  } catch (error) {
    // An empty reply may come from ClickHouse Keeper, which a session can identify.
    if (error instanceof EmptyReply) {
      const { detectKeeperBySession } = await import('./from-client.ts')
      const keeperResponse = await detectKeeperBySession(context).catch(() => undefined)
      if (keeperResponse === undefined) throw error
      return keeperResponse
    }
    if (!isCode(error, 'server.not-allowed')) throw error
    const { fromClient } = await import('./from-client.ts')
    return fromClient(context).catch(() => unknownStateResponse(error))
  }
}

/** The result for a server that is up but allows no query. */
function unknownStateResponse({ message }: ZkopsError): MemberResponse {
  return {
    via: '4lw',
    state: 'unknown',
    ...nothingReported(),
    missingData: [{ what: 'anything', why: message, setting: '4lw.commands.whitelist=srvr,mntr,conf' }],
    answerMs: 0,
  }
}
