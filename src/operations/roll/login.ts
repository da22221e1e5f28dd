/*
 * Checks that clients can still log in. A restart brings new client certificates, JAAS files and settings into use, and
 * four-letter commands need none of them. The login is tried on a member before its restart and again afterwards.
 */
import { accessOf } from '../../ensemble/access.ts'
import { authOf, type SessionAccess } from '../../ensemble/session.ts'
import { isLoginFailure } from '../../net/client/sasl/errors.ts'
import { withSession } from '../../net/client/session.ts'
import { sessionEndpoint } from '../../net/observe/source.ts'
import type { Check } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { mustAvoidWrites } from '../ensemble/preflight.ts'
import type { RollMember, RollView } from './view.ts'
import type { RollEnv } from './work.ts'

/** The value of --accept that skips the check. */
const LOGIN = 'login'
const ATTEMPTS = 3
const RETRY_MS = 1000

/** Where the login worked before a restart: on the member `itself`, or, if it was not serving, on the `leader`. */
export type LoginBaseline = 'itself' | 'leader' | null

/** The credentials of the target. A roll does not prompt for a password. */
export async function rollAccess({ found: { target } }: Pick<RollEnv, 'found'>): Promise<SessionAccess> {
  const { timeoutMs, tls, sasl, routes } = await accessOf(target)
  const auth = await authOf(target, () => Promise.reject(new ZkopsError('usage', 'no prompt'))).catch(() => null)
  return { timeoutMs, tls, sasl, routes, auth }
}

export async function loginBaseline(member: RollMember, view: RollView, env: RollEnv): Promise<LoginBaseline> {
  const probeTarget = member.ready ? member : view.members.find(({ id }) => id === view.leaders[0])
  if (probeTarget === undefined || env.accept.includes(LOGIN) || mustAvoidWrites(view.members)) return null
  if ((await tryLogin(probeTarget, env)) !== undefined) return null
  return probeTarget === member ? 'itself' : 'leader'
}

/** Returns why the restarted member no longer accepts the login, or undefined if it does or nothing was expected. */
export async function loginRegression(
  member: RollMember,
  baseline: LoginBaseline,
  env: RollEnv,
): Promise<ZkopsError | undefined> {
  if (baseline === null || env.accept.includes(LOGIN)) return undefined
  for (let attempt = 1; ; attempt++) {
    const error = await tryLogin(member, env)
    // The client port of a member that was down may never have been reachable from here.
    if (error === undefined || (baseline === 'leader' && !isLoginFailure(error))) return undefined
    if (attempt === ATTEMPTS || isLoginFailure(error)) {
      const message = `${member.name} is serving, but the login that worked before the restart fails: ${error.message}`
      return new ZkopsError('stopped.login', message, {
        hint: `Correct the JAAS file, client certificates or authentication settings of ${member.name}, and restart it. If the change is intended, pass the new credentials or --accept ${LOGIN}.`,
      })
    }
    await clock.sleep(RETRY_MS, env.signal)
  }
}

async function tryLogin(member: RollMember, env: RollEnv): Promise<ZkopsError | undefined> {
  try {
    const access = await rollAccess(env)
    const at = sessionEndpoint(member, access.tls)
    if (at === null) return new ZkopsError('server.no-port', `the client port of ${member.name} is unknown`)
    const connect = hostPort({ host: member.address.host, port: at.port })
    // A server that requires a login grants the session, and closes it at the first request.
    await withSession({ connect, ...access, signal: env.signal }, (session) => session.exists('/'))
    return undefined
  } catch (error) {
    env.signal.throwIfAborted()
    if (!(error instanceof ZkopsError)) throw error
    return isCode(error, 'server.no-auth') ? undefined : error
  }
}

/** `tried` records for each restarted member whether the login was tested on it. */
export function loginCheck(tried: ReadonlyMap<number, boolean>): readonly Check[] {
  const ids = (wanted: boolean): string =>
    [...tried].flatMap(([id, wasTried]) => (wasTried === wanted ? [id] : [])).join(', ')
  const check = 'clients can log in'
  if (ids(true) === '') return []
  const rest = ids(false) === '' ? '' : `; not checked on servers ${ids(false)}`
  return [{ check, ok: true, detail: `a session was opened on servers ${ids(true)}${rest}` }]
}
