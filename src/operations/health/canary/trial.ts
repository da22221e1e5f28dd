/* The canary test of one member: its session and the results of its rounds. */

import { holdSession } from '../../../ensemble/held-session.ts'
import { type MemberPlace, placeOf } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { RouteLog } from '../../../net/client/route-log.ts'
import type { OpenSession, SessionOptions } from '../../../net/client/types.ts'
import type { TlsMaterial } from '../../../net/exchange.ts'
import { serverOf } from '../../../net/observe/from-client.ts'
import { isKeeper } from '../../../net/observe/keeper.ts'
import { idOf, type MemberState, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { noClientPort, sessionEndpoint } from '../../../net/observe/source.ts'
import { isKind, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import type { Count, NonNegative } from '../../../support/json-types.ts'
import type { Percentile } from './judge.ts'
import { type Round, runRound, STEPS, type Step, type Times } from './round.ts'

/** The step `state` means that the member's state ruled out a test. */
export interface TrialFailure {
  readonly step: Step | 'state' | 'session'
  readonly error: ZkopsError
}

export interface Trial {
  readonly member: ObservedMember
  /** Null if no session could be opened. */
  readonly held: OpenSession | null
  readonly connectMs?: number
  readonly failure: TrialFailure | null
  readonly routeLog?: RouteLog
}

export interface TrialOptions extends Pick<SessionOptions, 'auth' | 'sasl' | 'routes' | 'timeoutMs' | 'client'> {
  readonly tls: TlsMaterial | null
}

/** A session id contains only the lowest byte of the server id. */
const SESSION_SERVER_IDS = 256
const CONNECT_ROUND_TRIPS = 2

/** Opens a session on the member. Server errors are returned as a failure, and all others are thrown. */
export async function openTrial(member: ObservedMember, options: TrialOptions): Promise<Trial> {
  const failedTrial = (step: TrialFailure['step'], error: ZkopsError): Trial => ({
    member,
    held: null,
    failure: { step, error },
  })
  const stateError = untestableError(member)
  if (stateError !== undefined) return failedTrial('state', stateError)
  const endpoint = sessionEndpoint(member, options.tls)
  if (endpoint === null) return failedTrial('session', noClientPort({ address: member.address }))

  const startedAt = performance.now()
  try {
    const connect = hostPort({ host: member.address.host, port: endpoint.port })
    const routeLog = new RouteLog()
    const held = await holdSession({ ...options, connect, tls: endpoint.tls, routeLog })

    const id = idOf(member)
    const isPortUncertain = endpoint.tls !== null && mayHaveGuessedTlsPort(member)
    if (isPortUncertain && id !== null && serverOf(held.session) !== id % SESSION_SERVER_IDS) {
      await held.close()
      return failedTrial('session', unknownSecurePort(id))
    }
    const connectMs = Math.max(0, performance.now() - startedAt - CONNECT_ROUND_TRIPS * delayOf(member))
    return { member, held, connectMs, failure: null, routeLog }
  } catch (error) {
    if (!isKind(error, 'server')) throw error
    return failedTrial('session', error)
  }
}

/**
 * If a member is known by its plaintext port, its TLS port may be a guess and belong to another member on the same host.
 * In a ZooKeeper ensemble, the session id shows which server has really answered.
 */
function mayHaveGuessedTlsPort(member: ObservedMember): boolean {
  return member.address.clientPort !== null && stateOf(member) !== 'standalone' && !isKeeper(member)
}

/** The delay that a relay adds to each round trip. It does not count as server latency. */
const delayOf = ({ answer }: ObservedMember): number => answer?.relay?.delayMs ?? 0

const unknownSecurePort = (id: number): ZkopsError =>
  new ZkopsError('server.no-port', `the TLS client port of server ${id} is unknown: list it in --connect`)

function untestableError(member: ObservedMember): ZkopsError | undefined {
  if (member.answer === null) {
    return new ZkopsError('server.refused', member.failures.at(-1)?.message ?? 'the server does not respond')
  }
  switch (stateOf(member)) {
    case 'looking':
      return new ZkopsError(
        'server.timeout',
        'the server responds but is not serving: it has no leader or is still starting',
      )
    case 'read-only':
      return new ZkopsError('server.not-read-only', 'the server is read-only because it has no quorum')
    default:
      return undefined
  }
}

export interface TrialResult extends Trial {
  readonly reader: ObservedMember | null
  readonly rounds: readonly Times[]
}

export type TrialPlan = Omit<Round, 'writer' | 'reader'> & { readonly count: number; isOver(): boolean }

/** Runs up to `count` rounds in sequence, until one fails or `isOver` returns true. */
export async function runTrial(
  trial: Trial,
  reader: Trial,
  { count, isOver, ...round }: TrialPlan,
): Promise<TrialResult> {
  const rounds: Times[] = []
  const writer = trial.held!.session
  const readerSession = reader.held!.session
  while (rounds.length < count && !isOver()) {
    const result = await runRound({ ...round, writer, reader: readerSession })
    if ('error' in result) return { ...trial, reader: reader.member, rounds, failure: result }
    rounds.push(withoutDelays(result, delayOf(trial.member), delayOf(reader.member)))
  }
  return { ...trial, reader: reader.member, rounds }
}

/** Attributes a failed round to the relay of its writer or reader, if that is at fault. The sessions must be closed. */
export async function withRouteFault(trial: TrialResult, trials: readonly TrialResult[]): Promise<TrialResult> {
  if (trial.failure === null) return trial
  let { error } = trial.failure
  for (const { routeLog } of [trial, ...trials.filter(({ member }) => member === trial.reader)]) {
    error = (await routeLog?.explain(error)) ?? error
  }
  return { ...trial, failure: { ...trial.failure, error } }
}

/**
 * Subtracts the round-trip delays of the relays. `read` takes two round trips, a sync and a read. `watch` takes half of
 * each: the request to the writer and the notification from the reader.
 */
function withoutDelays(times: Times, writerMs: number, readerMs: number): Times {
  const delays: Times = { create: writerMs, read: 2 * readerMs, watch: (writerMs + readerMs) / 2, delete: writerMs }
  return byStep((step) => Math.max(0, times[step] - delays[step]))
}

const byStep = <T>(value: (step: Step) => T): Record<Step, T> =>
  Object.fromEntries(STEPS.map((step) => [step, value(step)])) as Record<Step, T>

export type StepTimes = Readonly<Record<Percentile | 'max', NonNegative>>

export interface CanaryMember extends MemberPlace {
  readonly role: 'participant' | 'observer' | null
  readonly state: MemberState
  /** @description Why a member that does not respond is unknown instead of down. */
  readonly unreachable?: ObservedMember['unreachable']
  /** @description Every step succeeded in every round. */
  readonly ok: boolean
  /** @description Time to establish the session. */
  readonly connectMs: number | null
  /** @description This time and the next three are medians over all rounds, or null if the step was not reached. */
  readonly createMs: number | null
  /** @description Time to sync and read on another member. */
  readonly readMs: number | null
  /** @description Time from a change on this member until the watch fires on the other. */
  readonly watchMs: number | null
  readonly deleteMs: number | null
  /** @description The member that performed the read; the member itself if no other could. */
  readonly reader: string | null
  readonly rounds: Count
  /** @description Percentiles in milliseconds; null without --performance. */
  readonly performance: Readonly<Record<Step, StepTimes>> | null
  /** @description Why the test failed. */
  readonly reason: string | null
}

export function canaryMember(
  { member, reader, rounds, connectMs, failure }: TrialResult,
  hasManyRounds: boolean,
): CanaryMember {
  const steps = rounds.length === 0 ? null : byStep((step) => percentilesOf(rounds.map((times) => times[step])))
  return {
    ...placeOf(member),
    role: member.address.role,
    state: stateOf(member),
    unreachable: member.unreachable,
    ok: failure === null,
    connectMs: connectMs === undefined ? null : roundToHundredths(connectMs),
    createMs: steps?.create.p50 ?? null,
    readMs: steps?.read.p50 ?? null,
    watchMs: steps?.watch.p50 ?? null,
    deleteMs: steps?.delete.p50 ?? null,
    reader: reader === null ? null : memberKey(reader),
    rounds: rounds.length,
    performance: hasManyRounds ? steps : null,
    reason: failure === null ? null : failure.error.message,
  }
}

/** Uses the nearest-rank method. */
export function percentilesOf(values: readonly number[]): StepTimes {
  const sorted = values.toSorted((a, b) => a - b)
  const percentile = (percent: number) =>
    roundToHundredths(sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)]!)
  return { p50: percentile(50), p95: percentile(95), p99: percentile(99), max: percentile(100) }
}

const roundToHundredths = (ms: number): number => Math.round(ms * 100) / 100
