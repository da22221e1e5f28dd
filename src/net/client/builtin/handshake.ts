/* Asks one server to grant a new session, or to resume an existing one. */

import { FormatError } from '../../../formats/errors.ts'
import { REPLY_HEADER_BYTES, replyHeader, requestFrame } from '../../../formats/wire/frames.ts'
import { connectFrame, type Handshake, NEW_SESSION, readConnectReply } from '../../../formats/wire/handshake.ts'
import { CLOSE_SESSION } from '../../../formats/wire/requests.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { RelayError } from '../../transport.ts'
import type { Address } from '../resolve.ts'
import type { SessionOptions } from '../types.ts'
import { type Connection, connectTo } from './connection.ts'

export interface DialOptions extends SessionOptions {
  readonly replyLimit: number
}

export interface GrantedSession {
  readonly connection: Connection
  readonly granted: Handshake
}

const NOT_READ_ONLY = -119
export const CLOSE_XID = 2 ** 31 - 1
export const CLOSE_FRAME = requestFrame(CLOSE_XID, CLOSE_SESSION)

/** Closes the session and its connection without waiting for a reply. */
export function abandonSession(connection: Connection, why: string): void {
  connection.send(CLOSE_FRAME)
  connection.end(connection.lost(why))
}

const isNewSession = ({ sessionId }: Handshake): boolean => sessionId === NEW_SESSION.sessionId

/** Connects and exchanges the first frames. Throws `server.*`, also when the signal fires, and `input.tls`. */
export async function performHandshake(
  address: Address,
  request: Handshake & { readonly lastZxid?: bigint },
  options: DialOptions,
  signal: AbortSignal,
): Promise<GrantedSession> {
  const connection = await connectAndLogRoute(address, options, signal)
  const abandon = (): void => {
    // The server may still grant the session, which would then remain open until it expires.
    if (isNewSession(request)) connection.send(CLOSE_FRAME)
    connection.end(new ZkopsError('server.timeout', `${connection.where} did not answer`))
  }
  using _listener = onAbort(signal, abandon)
  try {
    const reply = connection.roundTrip(connectFrame(request, request.lastZxid))
    if (signal.aborted) abandon()
    const granted = acceptGrant(await reply, request, connection)
    options.routeLog?.accepted(connection.fault)
    return { connection, granted }
  } catch (error) {
    const failure = error instanceof FormatError ? connection.invalid(error) : (error as ZkopsError)
    connection.end(failure)
    throw failure
  }
}

async function connectAndLogRoute(
  address: Address,
  { tls = null, replyLimit, routes, routeLog }: DialOptions,
  signal: AbortSignal,
): Promise<Connection> {
  const connection = await connectTo(address, { tls, replyLimit, routes, signal }).catch((error) => {
    // The signal is the time limit of this attempt. The route log records whether a relay was at fault, and not the
    // server.
    const isLate = isCode(error, 'interrupted')
    const fault = isLate ? new RelayError(hostPort(address), 'no relay was ready in time') : error
    routeLog?.attempted(async () => (fault instanceof RelayError ? fault : null))
    throw isLate ? new ZkopsError('server.timeout', `${hostPort(address)} did not answer`) : error
  })
  routeLog?.attempted(connection.fault)
  return connection
}

/** Throws unless the reply grants the requested session. Any other session that it grants is closed. */
function acceptGrant(frame: Buffer, request: Handshake, connection: Connection): Handshake {
  if (frame.length === REPLY_HEADER_BYTES && replyHeader(frame).error === NOT_READ_ONLY) {
    // Newer releases answer with an error header in place of a session.
    const message = `${connection.where} is in read-only mode, and needs localSessionsEnabled=true for that`
    throw new ZkopsError('server.not-read-only', message)
  }

  const granted = readConnectReply(frame)
  // ClickHouse Keeper cannot resume a session, and grants a new one instead.
  const isReplaced = !isNewSession(request) && granted.sessionId !== request.sessionId && !granted.readOnly
  const isGranted = granted.timeoutMs > 0
  if (isGranted && !isReplaced) return granted

  if (isGranted) connection.send(CLOSE_FRAME)
  if (isNewSession(request)) throw new ZkopsError('server.closed', `${connection.where} did not grant a session`)
  throw new ZkopsError('server.session-expired', `the session expired before ${connection.where} could resume it`, {
    hint: 'Check the network and the ensemble, and retry.',
  })
}
