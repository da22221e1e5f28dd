/*
 * Opens a session with the target of a live command: reads or prompts for its password, and sets up TLS.
 * The session is always closed afterwards.
 */

import { clientAddresses, selectingFlags } from '../config/inventory/target.ts'
import { isLoginFailure } from '../net/client/sasl/errors.ts'
import { type ConnectionEvent, type Session, type SessionOptions, withSession } from '../net/client/session.ts'
import { isCode, ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { hostPort } from '../support/host-port.ts'
import { recordOwnSession } from '../support/own-sessions.ts'
import { quoted } from '../support/shell-words.ts'
import { announce, warn } from '../support/warn.ts'
import { accessOf } from './access.ts'
import { passwordOf, type SecretPrompt } from './inventory/password.ts'
import type { FoundTarget, Target } from './inventory/target.ts'

export type SessionAuth = NonNullable<SessionOptions['auth']>

export type SessionAccess = Required<Pick<SessionOptions, 'timeoutMs' | 'tls' | 'sasl' | 'auth' | 'routes'>>

export interface LiveContext {
  readonly prompt: SecretPrompt
  readonly signal: AbortSignal
  /** Overrides the target's digest credentials. Null disables the digest login. */
  readonly auth?: SessionAuth | null
  /** See SessionOptions. */
  readonly readOnly?: boolean
  /** The work only reads, although it needs a server with a quorum. `readOnly` implies this. */
  readonly onlyReads?: boolean
  /** Called after the event has been announced on stderr. */
  readonly onConnection?: (event: ConnectionEvent) => void
}

export interface LiveSession {
  readonly session: Session
  readonly target: Target
  /** Findings about the inventory. */
  readonly findings: readonly Finding[]
  /** Converts a path to the full path on the servers, which includes the chroot. */
  readonly real: (path: string) => string
}

type SessionWork<T> = (live: LiveSession, sessionOptions: SessionOptions) => Promise<T>

/**
 * The addresses to connect to. If the target was discovered from a running server, a peer whose configuration was not
 * found may belong to another ensemble, so such peers are left out unless no other address remains.
 */
function sessionAddresses({ source, servers, connect, tls }: Target): Target['connect'] {
  // A removed server that still runs passes its clients' requests on to the ensemble.
  if (source.kind === 'host' && source.notMember !== undefined) throw source.notMember
  if (source.kind !== 'host' || !source.isRunning) return connect
  const confirmedHosts = clientAddresses(
    servers.filter(({ config }) => config !== null),
    tls !== null,
  )
  const confirmedAddresses = connect.filter((address) => confirmedHosts.map(hostPort).includes(hostPort(address)))
  return confirmedAddresses.length > 0 ? confirmedAddresses : connect
}

/** Runs `work` in a session, and then closes the session. Throws as `sessionAccess` and `withSession` do. */
export async function withLiveSession<T>(found: FoundTarget, context: LiveContext, work: SessionWork<T>): Promise<T> {
  const { target } = found
  let hasBegun = false
  try {
    return await runSession(found, context, (live, sessionOptions) => {
      hasBegun = true
      return work(live, sessionOptions)
    })
  } catch (error) {
    if (hasBegun || target.hostCredentials !== 'default' || !isLoginFailure(error)) throw error
    const { message } = error as ZkopsError
    if (!context.readOnly && !context.onlyReads) {
      const hint = 'No changes were made. Fix the login of zkCli.sh, or pass --no-host-credentials to write without it.'
      throw new ZkopsError('refused.login', message, { hint, cause: error })
    }
    // A login that neither the user nor the servers have asked for must not stop a read that needs none.
    warn(`${message}. Continuing without the login of zkCli.sh.`)
    return runSession({ ...found, target: { ...target, sasl: undefined } }, context, work)
  }
}

async function runSession<T>(
  { target, findings }: FoundTarget,
  { prompt, auth, signal, readOnly = false, onConnection }: LiveContext,
  work: SessionWork<T>,
): Promise<T> {
  const { chroot } = target
  const connect = sessionAddresses(target)
  // Any `auth` of the caller, including null for no login, replaces the target's, so no password is read or prompted
  // for.
  const access = await sessionAccess(auth === undefined ? target : { ...target, auth: null }, prompt)
  const sessionOptions: SessionOptions = {
    connect: connect.map(hostPort).join(','),
    ...access,
    auth: auth === undefined ? access.auth : auth,
    readOnly,
    signal,
    onConnection(event) {
      announceConnection(event)
      onConnection?.(event)
    },
  }

  const real = (path: string): string => prefixChroot(chroot, path)
  const runWork = (session: Session): Promise<T> => {
    recordOwnSession(session.id)
    return work({ session, target, findings, real }, sessionOptions).catch(async (error) => {
      throw (await missingChrootError(error, session, target)) ?? error
    })
  }
  try {
    return await withSession(sessionOptions, runWork)
  } catch (error) {
    if (readOnly || !isCode(error, 'server.timeout', 'server.connection-loss')) throw error
    // A read-only server drops read-write clients, which looks like a network failure, so check for that cause.
    const { readOnlyError } = await import('../net/client/read-only.ts')
    throw (await readOnlyError(connect, sessionOptions)) ?? error
  }
}

function announceConnection(event: ConnectionEvent): void {
  if (event.type === 'lost') return announce(`${event.message}; reconnecting`)
  const mode = event.readOnly ? ' in read-only mode' : ''
  const expiry = event.hasExpired
    ? '; the old session has expired, so any ephemeral znodes that it had are deleted'
    : ''
  if (event.announced || event.hasExpired) announce(`reconnected to ${event.server}${mode}${expiry}`)
}

/** The target's command-line flags, with the chroot removed from the value of --connect. */
export const flagsWithoutChroot = (target: Target): string =>
  selectingFlags(target).replace(
    / --connect ('[^']*'|\S+)/,
    () => ` --connect ${quoted(target.connect.map(hostPort).join(','))}`,
  )

/**
 * If the chroot does not exist, every path is missing, so the error names the chroot instead. Null for any other cause.
 */
async function missingChrootError(error: unknown, session: Session, target: Target): Promise<ZkopsError | null> {
  const { chroot, source } = target
  if (chroot === null || !isCode(error, 'input.no-znode', 'server.no-node')) return null
  const isChrootMissing = await session.exists(chroot).then(
    (stat) => stat === null,
    () => false,
  )
  if (!isChrootMissing) return null
  return new ZkopsError(error.code, `the chroot ${chroot} does not exist on the servers`, {
    hint:
      source.kind === 'inventory'
        ? `Correct the path at the end of connect in ${source.file}.`
        : `Correct the path at the end of --connect. To list the top-level znodes, run: zkops znode ls /${flagsWithoutChroot(target)}`,
  })
}

/** The timeout and all credentials for a session: TLS, SASL and digest. Throws `usage` and `input.*`. */
export async function sessionAccess(target: Target, prompt: SecretPrompt): Promise<SessionAccess> {
  const { timeoutMs, tls, sasl, routes } = await accessOf(target)
  return { timeoutMs, tls, sasl, routes, auth: await authOf(target, prompt) }
}

/** Returns only the digest credentials; use `sessionAccess` to open a session. Throws as passwordOf does. */
export async function authOf({ auth }: Target, prompt: SecretPrompt): Promise<SessionAuth | null> {
  if (auth === null) return null
  return { scheme: auth.scheme, credentials: `${auth.user}:${await passwordOf(auth, prompt)}` }
}

export function prefixChroot(chroot: string | null, path: string): string {
  if (chroot === null) return path
  return path === '/' ? chroot : `${chroot}${path}`
}
