/*
 * The sessions of a roll. One holds the ensemble lock, to block changes from other machines. Membership changes take
 * the same lock. If no session can be opened, the roll proceeds without the lock and reports that.
 */

import { accessOf } from '../../ensemble/access.ts'
import { answeringAddresses } from '../../ensemble/client-address.ts'
import { holdSession } from '../../ensemble/held-session.ts'
import { authOf, type SessionAccess } from '../../ensemble/session.ts'
import { isLoginFailure } from '../../net/client/sasl/errors.ts'
import { type Session, withSession } from '../../net/client/session.ts'
import type { OpenSession } from '../../net/client/types.ts'
import { noClientPort, sessionEndpoint } from '../../net/observe/source.ts'
import { type Check, type Refusal, refusal } from '../../support/change.ts'
import { isCode, nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import type { HeldLock } from '../ensemble/held-lock.ts'
import { holderText, isStaleHolder, LOCK_PATH, lockHolder } from '../ensemble/lock-znode.ts'
import type { RestartEnv } from './commands.ts'
import type { RollMember } from './view.ts'

/** Long enough for an election, and for the restart of the member that the session is connected to. */
const SESSION_MS = 30_000

/** The files of zkCli.sh may have a new password that the servers accept only after a restart, so that login is optional. */
const hasHostLogin = ({ found }: RestartEnv): boolean => found.target.hostCredentials !== undefined

export function lockCheck({ problem }: HeldLock): Check {
  const detail = problem === undefined ? `${LOCK_PATH} was held` : `only the local lock was held: ${problem}`
  return { check: 'ensemble lock', ok: problem === undefined ? true : null, detail }
}

/**
 * Opens no session if the lock cannot be created. A session is itself a transaction, and 3.5 does not start on a log
 * that has transactions but no snapshot.
 */
export async function lockSession(env: RestartEnv): Promise<OpenSession> {
  const members = env.observer.first.members.filter(({ isOutsider }) => !isOutsider)
  if (members.some(({ version }) => version?.startsWith('3.4.'))) {
    throw new ZkopsError('server.unimplemented', `${LOCK_PATH} requires container znodes, which 3.4 lacks`)
  }
  const access = await rollAccess(env)
  const connect = answeringAddresses(members, access.tls !== null).join(',')
  if (connect === '') throw new ZkopsError('server.no-port', 'no member responds')
  const options = { connect, ...access, sessionTimeoutMs: SESSION_MS, signal: env.signal }
  return holdSession(options, LOCK_PATH).catch((error) => {
    if (!hasHostLogin(env) || !isLoginFailure(error)) throw error
    return holdSession({ ...options, sasl: null }, LOCK_PATH)
  })
}

/** Returns a refusal if another change holds the lock. That change may be the reason why other checks failed. */
export async function lockRefusal(env: RestartEnv): Promise<Refusal | null> {
  if (env.observer.first.leaders.length !== 1) return null
  try {
    const held = await lockSession(env)
    const holder = await lockHolder(held.session).finally(held.close)
    if (holder === null || holder === 'unknown' || isStaleHolder(holder)) return null
    return refusal('locked', `the ensemble is locked by ${holderText(holder)}. Wait until that change has finished`)
  } catch (error) {
    return nullUnlessFatal(error)
  }
}

/** The credentials of the target. A roll does not prompt for a password. */
export async function rollAccess({ found: { target } }: Pick<RestartEnv, 'found'>): Promise<SessionAccess> {
  const { timeoutMs, tls, sasl, routes } = await accessOf(target)
  const auth = await authOf(target, () => Promise.reject(new ZkopsError('usage', 'no prompt'))).catch(() => null)
  return { timeoutMs, tls, sasl, routes, auth }
}

export type SessionEnv = Pick<RestartEnv, 'found' | 'signal' | 'wasDynamic'>

export async function withMemberSession<T>(
  member: RollMember,
  env: SessionEnv,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const access = await rollAccess(env)
  const endpoint = sessionEndpoint(member, access.tls)
  if (endpoint === null) throw noClientPort(member)
  const connect = hostPort({ host: member.address.host, port: endpoint.port })
  return withSession({ connect, ...access, signal: env.signal }, work)
}

/** Throws if the session of the lock would fail to log in, so that a plan fails like its execution. */
export async function requireLogin(env: RestartEnv): Promise<void> {
  const { sasl } = await rollAccess(env)
  if (sasl == null || hasHostLogin(env) || env.observer.first.leaders.length !== 1) return
  const held = await lockSession(env).catch((error) =>
    isLoginFailure(error) ? Promise.reject(error) : nullUnlessFatal(error),
  )
  await held?.close()
}

export async function loginFailure(member: RollMember, env: RestartEnv): Promise<ZkopsError | undefined> {
  try {
    // A server that requires a login grants the session, and closes it at the first request.
    await withMemberSession(member, env, (session) => session.exists('/'))
    return undefined
  } catch (error) {
    env.signal.throwIfAborted()
    if (!(error instanceof ZkopsError)) throw error
    return isCode(error, 'server.no-auth') ? undefined : error
  }
}
