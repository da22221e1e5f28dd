/*
 * A trial is the canary test of one member: it opens a session there and runs rounds of create, read, watch and delete.
 * The times exclude the delay of a relay.
 */

import { holdSession } from '../../../ensemble/held-session.ts'
import { RouteLog } from '../../../net/client/route-log.ts'
import { SESSION_SERVER_IDS } from '../../../net/client/session-id.ts'
import type { OpenSession, SessionOptions } from '../../../net/client/types.ts'
import type { TlsMaterial } from '../../../net/exchange.ts'
import { serverOf } from '../../../net/observe/from-client.ts'
import { isKeeper } from '../../../net/observe/keeper.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { noClientPort, sessionEndpoint } from '../../../net/observe/source.ts'
import { isKind, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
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

export const byStep = <T>(value: (step: Step) => T): Record<Step, T> =>
  Object.fromEntries(STEPS.map((step) => [step, value(step)])) as Record<Step, T>
