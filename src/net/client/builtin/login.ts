/* Authenticates a connection before it carries requests. An identity belongs to the connection, not to the session. */
import { FormatError } from '../../../formats/errors.ts'
import { juteReader } from '../../../formats/jute/reader.ts'
import { REPLY_HEADER_BYTES, replyHeader, requestFrame, XID } from '../../../formats/wire/frames.ts'
import * as wire from '../../../formats/wire/requests.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { onAbort } from '../../../support/on-abort.ts'
import { serverError } from '../errors.ts'
import type { SaslMechanism, SessionOptions } from '../types.ts'
import type { Connection } from './connection.ts'

/** DIGEST-MD5 takes two round trips and Kerberos three. */
const MAX_SASL_STEPS = 16

const SASL_HINT =
  'Check the user and the password, or the Client section of the JAAS file, and the server log. For DIGEST-MD5, servers of 3.9.6 and later need fips-mode=false.'

/** Sends one request on a connection that carries no other. Throws `server.*`. */
export async function sendExclusive<T>(
  connection: Connection,
  xid: number,
  request: wire.Request<T>,
  what: string,
  subject: string,
): Promise<T> {
  const reply = await connection.roundTrip(requestFrame(xid, request))
  try {
    const header = replyHeader(reply)
    if (header.error !== 0) throw serverError(header.error, what, subject)
    if (header.xid !== xid) throw new FormatError('value', `expected xid ${xid}, got ${header.xid}`, 0)
    return request.read(juteReader(reply, REPLY_HEADER_BYTES))
  } catch (error) {
    throw error instanceof FormatError ? connection.invalid(error) : error
  }
}

/** Servers reject `sasl` in an addauth request, so such credentials are those of a DIGEST-MD5 exchange. */
async function loginsOf({ sasl = null, auth = null }: SessionOptions): Promise<Pick<SessionOptions, 'sasl' | 'auth'>> {
  if (auth?.scheme !== 'sasl') return { sasl, auth }
  const { digestMd5 } = await import('../sasl/digest-md5.ts')
  const [user = '', ...passwordParts] = auth.credentials.split(':')
  return { sasl: digestMd5({ user, password: passwordParts.join(':') }), auth: null }
}

/** Throws `server.auth-failed`, `server.timeout`, the errors of the mechanism, and the signal's reason. */
export async function logIn(connection: Connection, options: SessionOptions, signal?: AbortSignal): Promise<void> {
  const { timeoutMs } = options
  if (options.sasl == null && options.auth == null) return
  const { sasl, auth } = await loginsOf(options)
  const steps = async (): Promise<void> => {
    if (sasl != null) await saslLogin(connection, sasl)
    if (auth == null) return
    const { scheme, credentials } = auth
    await sendExclusive(connection, XID.auth, wire.auth(scheme, credentials), 'authenticate with scheme', scheme)
  }
  const { promise: stopped, reject: stop } = Promise.withResolvers<never>()
  using _timer = setTimeout(() => {
    const message = `the ${sasl?.name ?? auth?.scheme} login to ${connection.where} did not finish within ${timeoutMs} ms`
    stop(new ZkopsError('server.timeout', message, { hint: 'Check the server and, for Kerberos, the KDC.' }))
  }, timeoutMs)
  using _listener = onAbort(signal, () => stop(signal?.reason))
  signal?.throwIfAborted()
  await Promise.race([steps(), stopped])
}

export async function saslLogin(connection: Connection, mechanism: SaslMechanism): Promise<void> {
  const failed = (why: string, cause?: unknown): ZkopsError =>
    new ZkopsError('server.auth-failed', `the ${mechanism.name} login to ${connection.where} failed: ${why}`, {
      hint: SASL_HINT,
      cause,
    })
  const exchange = await mechanism.start(connection.address.name, connection.address)
  let token = await exchange.step(null)
  for (let xid = 1; token !== null; xid++) {
    if (xid > MAX_SASL_STEPS) throw failed('the server keeps sending challenges')
    const reply = sendExclusive(connection, xid, wire.sasl(token), 'log in to', connection.where)
    const challenge = await reply.catch((error) => Promise.reject(failed(rejection(error), error)))
    token = await exchange.step(challenge)
  }
  if (!exchange.complete) throw failed('the server did not complete the exchange; it may not have SASL enabled')
}

function rejection(error: Error): string {
  // This is how 3.4 rejects a wrong password.
  if (isCode(error, 'server.connection-loss')) {
    return 'the server closed the connection, as it does for wrong credentials'
  }
  const rejected = isCode(error, 'server.auth-failed', 'server.session-closed-require-sasl')
  return rejected ? 'the server rejected the credentials' : (error as Error).message
}
