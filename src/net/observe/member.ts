/*
 * Queries one member through its sources in order of preference: AdminServer, four-letter commands, client session.
 *
 * The next source starts when the previous one has failed or a third of the timeout has passed. The first valid
 * response wins. The timeout applies even if a peer stays silent, sends endless data or stops halfway.
 */

import { isCode, type ZkopsError } from '../../support/errors.ts'
import { settingAdvice } from '../../support/setup-gaps.ts'
import type { Route } from '../transport.ts'
import { fromAdmin } from './from-admin.ts'
import { EmptyReply, fromFourLetter } from './from-four-letter.ts'
import type { MemberAddress, MemberResponse, ObservedMember, ObserveOptions, Source, SourceFailure } from './model.ts'
import { nothingReported } from './model.ts'
import { withPlatformState } from './platform-state.ts'
import { failureOf, type SourceContext, type SourceQuery } from './source.ts'

const SOURCES: readonly (readonly [Source, SourceQuery])[] = [
  ['admin', fromAdmin],
  ['4lw', fromFourLetterOrSession],
]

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
  const times = [0]
  const member = await querySources(address, options, (ms) => times.push(ms))
  const answer = member.answer && { ...member.answer, answerMs: Math.max(...times), relay: { isFallback, delayMs } }
  return { ...member, answer }
}

async function querySources(
  address: MemberAddress,
  options: ObserveOptions,
  onServerTime?: SourceContext['onServerTime'],
): Promise<ObservedMember> {
  const controller = new AbortController()
  const signal = options.signal === undefined ? controller.signal : AbortSignal.any([controller.signal, options.signal])
  const { tls, sasl, routes } = options
  const deadline = performance.now() + options.timeoutMs
  const hedge: Hedge = { afterMs: options.timeoutMs / 3 }
  const context = {
    address,
    tls,
    sasl,
    routes,
    admin: options.admin,
    deadline,
    signal,
    onServerTime(ms: number): void {
      context.deadline = performance.now() + options.timeoutMs
      hedge.timer?.refresh()
      onServerTime?.(ms)
    },
  }
  const sources = address.admin === null ? SOURCES.slice(1) : SOURCES
  const failures: SourceFailure[] = []
  try {
    const answer = await firstResponse(sources, context, hedge, failures)
    // The service on the default AdminServer port is seldom the cause, so the client port's failure comes last.
    const [admin, others] = [true, false].map((isAdmin) =>
      failures.filter(({ source }) => (source === 'admin') === isAdmin),
    )
    const isAdminLate = answer?.via !== 'admin' && address.admin !== null && admin!.length === 0
    const explained = isAdminLate ? withLateAdmin(answer) : withAdminProblem(answer, admin![0])
    return { address, answer: explained, failures: [...admin!, ...others!] }
  } finally {
    controller.abort()
  }
}

/** Attributes data that the whitelist blocks to the AdminServer, which had not responded in time to supply it. */
function withLateAdmin(answer: MemberResponse | null): MemberResponse | null {
  if (answer === null) return null
  const missingData = answer.missingData.map((one) => {
    if (!one.setting.startsWith('4lw.')) return one
    const why = `the AdminServer did not answer within a third of the timeout, and ${one.why}`
    return { ...one, why, remedy: `${settingAdvice(one.setting)}, or raise --timeout if the AdminServer is slow.` }
  })
  return { ...answer, missingData }
}

/** Reports an AdminServer that is up but rejects the TLS settings or the login. */
function withAdminProblem(answer: MemberResponse | null, failure: SourceFailure | undefined): MemberResponse | null {
  const remedy = ADMIN_REMEDIES[failure?.code ?? '']
  if (answer === null || failure === undefined || remedy === undefined) return answer
  const missingData = {
    what: 'the data of its AdminServer',
    why: failure.message,
    setting: 'admin in zkops.yaml',
    remedy,
  }
  return { ...answer, missingData: [...answer.missingData, missingData] }
}

const ADMIN_REMEDIES: Readonly<Record<string, string>> = {
  'server.tls':
    'For an AdminServer with HTTPS, pass its CA certificate with --admin-tls-ca, or set admin.tls in zkops.yaml. For one with HTTP, remove those settings.',
  'server.auth-failed': 'Pass --admin-auth-user and --admin-password-file, or set admin.auth in zkops.yaml.',
}

/** The timer starts the next source while the previous one has not answered. */
interface Hedge {
  readonly afterMs: number
  timer?: NodeJS.Timeout
}

function firstResponse(
  sources: readonly (readonly [Source, SourceQuery])[],
  context: SourceContext,
  hedge: Hedge,
  failures: SourceFailure[],
): Promise<MemberResponse | null> {
  return new Promise((resolve) => {
    let next = 0
    let running = 0
    const start = () => {
      clearTimeout(hedge.timer)
      const [source, query] = sources[next++]!
      running++
      if (next < sources.length) hedge.timer = setTimeout(start, hedge.afterMs)
      query(context).then(
        (answer) => {
          clearTimeout(hedge.timer)
          resolve(answer)
        },
        (error) => {
          failures.push(failureOf(source, error))
          running--
          if (next < sources.length) start()
          else if (running === 0) resolve(null)
        },
      )
    }
    start()
  })
}

/** Tries a session only if the server responds but allows no command. A closed port would refuse a session too. */
async function fromFourLetterOrSession(context: SourceContext): Promise<MemberResponse> {
  try {
    return await fromFourLetter(context)
  } catch (error) {
    if (error instanceof EmptyReply) {
      const { detectKeeperBySession } = await import('./from-client.ts')
      return (await detectKeeperBySession(context).catch(() => undefined)) ?? Promise.reject(error)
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
