/*
 * Queries one member through its sources in order of preference: AdminServer, four-letter commands, client session.
 *
 * The next source starts when the previous one has failed or a third of the timeout has passed. The first valid
 * response wins. The timeout applies even if a peer stays silent, sends endless data or stops halfway.
 */

import { isCode, type ZkopsError } from '../../support/errors.ts'
import type { Route } from '../transport.ts'
import { fromAdmin } from './from-admin.ts'
import { EmptyReply, fromFourLetter } from './from-four-letter.ts'
import type { MemberAddress, MemberResponse, ObservedMember, ObserveOptions, Source } from './model.ts'
import { nothingReported } from './model.ts'
import { withPlatformState } from './platform-state.ts'
import { failureOf, type SourceContext, type SourceQuery } from './source.ts'
import { type FailureBySource, memberFromSources } from './source-outcome.ts'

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

  const failureBySource: FailureBySource = {}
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
  return memberFromSources(address, answer, failureBySource)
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
