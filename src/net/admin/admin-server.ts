/*
 * A client for the AdminServer (3.5 and later): GET /commands/<name> over HTTP or HTTPS, with JSON responses.
 *
 * Errors take three forms: status 200 with an `error` text (not serving, unknown command), status 500 with HTML
 * (`monitor` while not serving), and the response of another service on that port.
 *
 * Commands that read or replace all data (snapshot, restore) require `Authorization: <scheme> <credentials>` for a
 * user with all permissions on /. Otherwise they return 401 or 403.
 */

import type { OutgoingHttpHeaders } from 'node:http'
import { parseJson } from '../../formats/payload/json.ts'
import { isCode, systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { isRecord } from '../../support/is-record.ts'
import { type Endpoint, type ExchangeOptions, remainingTimeoutMs, type TlsMaterial } from '../exchange.ts'
import { httpGet } from './http-get.ts'

export const HTTP_STATUS = {
  ok: 200,
  unauthorized: 401,
  forbidden: 403,
  tooManyRequests: 429,
  serverError: 500,
  unavailable: 503,
} as const

/** The resolution of the Date header is one second, and caching can add another. */
const DATE_SLACK_MS = 2000

export interface AdminReply {
  /** The `error` field. Null if the command succeeded. */
  readonly error: string | null
  /** Integers of 16 or more digits are strings, because zxids and session ids do not fit a number. */
  readonly body: Readonly<Record<string, unknown>>
  /** The server's clock offset. Null if the response has no Date header. */
  readonly clock: ClockBounds | null
}

/** Lower and upper bounds on how far a clock is ahead of the local one, in milliseconds. */
export interface ClockBounds {
  readonly lowMs: number
  readonly highMs: number
}

export interface Credentials {
  readonly scheme: string
  /** `user:password` for digest. Null for ip and x509, which the server takes from the connection. */
  readonly credentials: string | null
}

interface AdminOptions extends ExchangeOptions {
  /** Most commands need no credentials. */
  readonly auth?: Credentials | null
  /** Sent in a second request if the first is answered with 401. */
  readonly onChallenge?: Credentials | null | undefined
}

/**
 * Throws as `exchange` does, `server.auth-failed` or `server.no-auth` if access is denied, and `server.answer` if the
 * peer is not an AdminServer.
 */
export async function adminCommand(endpoint: Endpoint, command: string, options: AdminOptions): Promise<AdminReply> {
  const headers: OutgoingHttpHeaders = { Accept: 'application/json' }
  if (options.auth) headers.Authorization = authorization(options.auth)
  const sentAt = Date.now()
  const response = await httpGet(endpoint, `/commands/${command}`, headers, options)
  if (response === null) throw notAdminServerError(endpoint, 'the response is not HTTP', NotHttpError)
  const { status } = response
  const clock = estimateClockOffset(response.date, sentAt, Date.now())
  const json = parseJson(response.body)?.value
  const body = isRecord(json) ? json : undefined

  if (status === HTTP_STATUS.unauthorized && isTrustedChallenge(body, options)) {
    const { onChallenge } = options
    if (onChallenge != null) {
      return adminCommand(endpoint, command, { ...options, auth: onChallenge, onChallenge: null })
    }
    // A denial by the AdminServer itself is handled with its other responses.
    const isFromProxy = body?.command === undefined
    if (isFromProxy) throw notAllowed(endpoint, command, status, null)
  }
  return { ...interpretResponse(endpoint, command, status, body), clock }
}

/** The port may be a guess, so not every 401 gets the password. */
function isTrustedChallenge(body: AdminReply['body'] | undefined, { onChallenge, auth }: AdminOptions): boolean {
  const isFromAdminServer = typeof body?.command === 'string'
  // Credentials with the Basic scheme are meant for a proxy.
  return isFromAdminServer || isBasic(onChallenge ?? auth)
}

export const isDenied = (status: number): boolean =>
  status === HTTP_STATUS.unauthorized || status === HTTP_STATUS.forbidden

/** `body` is undefined unless the response is a JSON object. Throws as `adminCommand` does. */
function interpretResponse(
  endpoint: Endpoint,
  command: string,
  status: number,
  body: AdminReply['body'] | undefined,
): Omit<AdminReply, 'clock'> {
  if (body !== undefined && typeof body.command === 'string') {
    const error = typeof body.error === 'string' ? body.error : null
    if (isDenied(status)) throw notAllowed(endpoint, command, status, error)
    return { error, body }
  }
  if (status === HTTP_STATUS.serverError) return { error: `HTTP status ${status}`, body: {} }
  throw notAdminServerError(endpoint, `HTTP status ${status} with an unexpected body`)
}

const isBasic = (auth: Credentials | null | undefined): boolean => auth?.scheme.toLowerCase() === 'basic'

/**
 * Builds the Authorization header. The server splits the header at spaces, so the credentials must not contain any.
 * Throws `usage`.
 */
export function authorization({ scheme, credentials }: Credentials): string {
  if (isBasic({ scheme, credentials })) return `Basic ${Buffer.from(credentials ?? '').toString('base64')}`
  const parts = credentials === null ? [scheme] : [scheme, credentials]
  if (parts.every((part) => /^[!-~]+$/.test(part))) return parts.join(' ')
  throw new ZkopsError('usage', 'invalid AdminServer credentials: the user and password must be ASCII without spaces', {
    hint: 'Choose another password for this user.',
  })
}

/** Status 401 means that authentication failed, and 403 that the user lacks permission. */
export function notAllowed(endpoint: Endpoint, command: string, status: number, error: string | null): ZkopsError {
  const why = error === null ? `HTTP status ${status}` : error
  return new ZkopsError(
    status === HTTP_STATUS.unauthorized ? 'server.auth-failed' : 'server.no-auth',
    `${hostPort(endpoint)} denied /commands/${command}: ${why}`,
    { hint: 'Pass --admin-auth-user and the password of a user with all permissions on /.' },
  )
}

/**
 * The server sets the Date header at some time between request and response, so the offset is known only as a range.
 */
function estimateClockOffset(date: string | undefined, sentMs: number, answeredMs: number): ClockBounds | null {
  const serverTimeMs = Date.parse(date ?? '')
  if (Number.isNaN(serverTimeMs)) return null
  return { lowMs: serverTimeMs - answeredMs, highMs: serverTimeMs + DATE_SLACK_MS - sentMs }
}

/** The peer did not respond with HTTP. The port may use TLS, so this error causes a retry with HTTPS. */
export class NotHttpError extends ZkopsError {}

function notAdminServerError(endpoint: Endpoint, why: string, ErrorClass = ZkopsError): ZkopsError {
  return new ErrorClass('server.answer', `${hostPort(endpoint)} is not an AdminServer: ${why}`)
}

export interface AdminAccess {
  /** If set, nothing is sent in plaintext. */
  readonly tls: TlsMaterial | null
  readonly auth: Credentials | null
}

export interface AdminSettings {
  /** The client port's TLS settings. They are tried if the AdminServer has none and does not respond to HTTP. */
  readonly tls: TlsMaterial | null
  readonly admin?: AdminAccess | null | undefined
}

/** Runs `request` with the AdminServer's TLS settings. Without any, it tries HTTP and then HTTPS (admin.forceHttps). */
export async function overHttpOrHttps<T>(
  { tls, admin }: AdminSettings,
  request: (tls: TlsMaterial | null) => Promise<T>,
): Promise<T> {
  if (admin?.tls != null) return request(admin.tls)
  try {
    return await request(null)
  } catch (error) {
    if (!(error instanceof NotHttpError)) throw error
    return request(tls ?? {}).catch((httpsError) => {
      // If the port does not use TLS either, the first error describes it better.
      throw isCode(httpsError, 'server.tls') && !provesPeerUsesTls(httpsError) ? error : httpsError
    })
  }
}

/** A certificate error or a TLS alert can only come from a peer that uses TLS. */
const provesPeerUsesTls = ({ cause }: ZkopsError): boolean =>
  /CERT|SIGNATURE|INVALID_CA|ALERT/.test(systemErrorCode(cause) ?? '')

/** Runs one command. Credentials are sent only if the server asks for them. Throws as `adminCommand` does. */
export function queryAdmin(
  { host, port }: Endpoint,
  command: string,
  options: Omit<AdminOptions, 'auth'> & AdminSettings,
): Promise<AdminReply> {
  const { timeoutMs, maxBytes, signal, routes, admin } = options
  let deadline = performance.now() + timeoutMs
  // The start of a relay must not take the time of the second attempt.
  const onServerTime = (ms: number): void => {
    deadline = performance.now() + timeoutMs - ms
  }
  const requestOptions = { maxBytes, signal, routes, onServerTime, onChallenge: admin?.auth }
  return overHttpOrHttps(options, (tls) =>
    adminCommand({ host, port, tls }, command, { ...requestOptions, timeoutMs: remainingTimeoutMs({ deadline }) }),
  )
}
