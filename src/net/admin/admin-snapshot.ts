/* GET /commands/snapshot (3.9 and later): the server writes a snapshot and streams the file. */

import type { IncomingMessage } from 'node:http'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { converse, type Endpoint, remainingTimeoutMs } from '../exchange.ts'
import type { Routes } from '../transport.ts'
import { authorization, type Credentials, HTTP_STATUS, isDenied, NotHttpError, notAllowed } from './admin-server.ts'

export interface AdminSnapshotOptions {
  readonly auth: Credentials | null
  /** The deadline for taking and transferring the snapshot, as a `performance.now()` timestamp. */
  readonly deadline: number
  readonly signal: AbortSignal
  readonly routes: Routes | null
}

/** ZooKeeper 3.9 reads admin.rateLimiterIntervalInMS as microseconds, so by default it allows a snapshot every 300 ms. */
const RETRY_DELAY_MS = 350
const MAX_ATTEMPTS = 5
const MAX_ERROR_CHARS = 64 << 10
const SNAPSHOT_PATH = '/commands/snapshot?streaming=true'
const ADDRESS_HINT =
  'Pass the AdminServer address of a serving member with ZooKeeper 3.9 or later (3.10 needs admin.enableServer=true), or back up the data directory.'

type Write = (bytes: Uint8Array) => void

class RateLimitError extends ZkopsError {}

const REFUSALS: Readonly<Record<number, readonly [why: string, hint: string]>> = {
  [HTTP_STATUS.tooManyRequests]: [
    'the server limits the rate of snapshots',
    'Wait for admin.rateLimiterIntervalInMS to pass, and retry.',
  ],
  [HTTP_STATUS.serverError]: [
    'the server failed',
    'Check its log, and that serializeLastProcessedZxid.enabled is not false.',
  ],
  [HTTP_STATUS.unavailable]: [
    'the command is disabled',
    'Set admin.snapshot.enabled=true, or back up the data directory.',
  ],
}

/** Streams the snapshot to `write` and returns the zxid in its name. Throws `server.*` and errors from `write`. */
export async function adminSnapshot(endpoint: Endpoint, write: Write, options: AdminSnapshotOptions): Promise<bigint> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await downloadOnce(endpoint, write, options)
    } catch (error) {
      // A retry needs time for the delay and for the request after it.
      const isLastAttempt = attempt === MAX_ATTEMPTS || remainingTimeoutMs(options) < 2 * RETRY_DELAY_MS
      if (!(error instanceof RateLimitError) || isLastAttempt) throw error
      await clock.sleep(RETRY_DELAY_MS)
    }
  }
}

/** Makes one attempt, and turns every response other than a complete snapshot into an error. */
async function downloadOnce(endpoint: Endpoint, write: Write, options: AdminSnapshotOptions): Promise<bigint> {
  const { response, errorText } = await sendRequest(endpoint, write, options)
  const subject = `cannot take a snapshot on ${hostPort(endpoint)}`
  if (!response?.statusCode) {
    throw new NotHttpError(
      'server.answer',
      `${subject}: ${extractErrorField(errorText) ?? 'the response is not HTTP'}`,
      {
        hint: ADDRESS_HINT,
      },
    )
  }
  if (isSnapshot(response)) {
    if (response.complete) return BigInt(zxidText(response))
    throw new ZkopsError('server', `${subject}: the transfer was interrupted`, { hint: 'Run the command again.' })
  }

  const status = response.statusCode
  if (isDenied(status)) throw notAllowed(endpoint, 'snapshot', status, null)
  const reportedError = extractErrorField(errorText) ?? `HTTP status ${status} without a snapshot`
  const [why, hint] = REFUSALS[status] ?? [reportedError, ADDRESS_HINT]
  const ErrorClass = status === HTTP_STATUS.tooManyRequests ? RateLimitError : ZkopsError
  throw new ErrorClass('server.answer', `${subject}: ${why}`, { hint })
}

const extractErrorField = (body: string): string | undefined => /"error"\s*:\s*"([^"]{1,200})"/.exec(body)?.[1]

const zxidText = ({ headers }: IncomingMessage): string => String(headers.last_zxid)

/** An error can have status 200 too, so a snapshot is recognized by the zxid in its last_zxid header. */
const isSnapshot = (response: IncomingMessage): boolean =>
  response.statusCode === HTTP_STATUS.ok && /^(0x[0-9a-f]{1,16}|\d{1,19})$/.test(zxidText(response))

interface Received {
  /** Undefined if the peer did not respond with HTTP. */
  readonly response: IncomingMessage | undefined
  /** The start of a body that is not a snapshot. */
  readonly errorText: string
}

/** Sends the request, and passes the body to `write` if it is a snapshot. */
async function sendRequest(endpoint: Endpoint, write: Write, options: AdminSnapshotOptions): Promise<Received> {
  const { get } = process.getBuiltinModule('node:http')
  const headers = { Host: hostPort(endpoint), ...(options.auth && { Authorization: authorization(options.auth) }) }
  const { signal, routes } = options
  const limits = { signal, routes, timeoutMs: remainingTimeoutMs(options), maxBytes: Number.POSITIVE_INFINITY }
  let response: IncomingMessage | undefined
  let writeError: unknown
  let errorText = ''
  let responseClosed: Promise<unknown> | undefined

  // The error events of the request and the response are ignored: `converse` reports socket errors, and the caller
  // detects a missing or incomplete response.
  await converse(endpoint, SNAPSHOT_PATH, limits, (socket) => {
    get({ path: SNAPSHOT_PATH, headers, createConnection: () => socket }, (message) => {
      response = message.on('error', () => {})
      responseClosed = new Promise((resolve) => message.on('close', resolve))
      message.on('data', (chunk: Buffer) => {
        try {
          if (isSnapshot(message)) return write(chunk)
          errorText += chunk.toString()
          if (errorText.length > MAX_ERROR_CHARS) socket.destroy()
        } catch (error) {
          writeError ??= error
          socket.destroy()
        }
      })
    }).on('error', () => {})
  })
  // The socket has closed, but the response may still have buffered data to deliver.
  await responseClosed
  if (writeError !== undefined) throw writeError
  return { response, errorText }
}
