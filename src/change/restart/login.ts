/* Opens the sessions of a roll. */
import { accessOf } from '../../ensemble/access.ts'
import { authOf, type SessionAccess } from '../../ensemble/session.ts'
import { type Session, withSession } from '../../net/client/session.ts'
import { noClientPort, sessionEndpoint } from '../../net/observe/source.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import type { RestartEnv } from './commands.ts'
import type { RollMember } from './view.ts'

/** The credentials of the target. A roll does not prompt for a password. */
export async function rollAccess({ found: { target } }: Pick<RestartEnv, 'found'>): Promise<SessionAccess> {
  const { timeoutMs, tls, sasl, routes } = await accessOf(target)
  const auth = await authOf(target, () => Promise.reject(new ZkopsError('usage', 'no prompt'))).catch(() => null)
  return { timeoutMs, tls, sasl, routes, auth }
}

export async function withMemberSession<T>(
  member: RollMember,
  env: RestartEnv,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const access = await rollAccess(env)
  const at = sessionEndpoint(member, access.tls)
  if (at === null) throw noClientPort(member)
  const connect = hostPort({ host: member.address.host, port: at.port })
  return withSession({ connect, ...access, signal: env.signal }, work)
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
