/* Four-letter commands need no login, so a report must test the credentials itself or it would hide a failed login. */
import { isLoginFailure } from '../net/client/sasl/errors.ts'
import { withSession } from '../net/client/session.ts'
import { acceptsWrites, type ObservedMember, type ObserveOptions, stateOf } from '../net/observe/model.ts'
import { sessionEndpoint } from '../net/observe/source.ts'
import { isKind, ZkopsError } from '../support/errors.ts'
import { hostPort } from '../support/host-port.ts'
import { warn } from '../support/warn.ts'

/** More attempts would delay the report on an ensemble that accepts no sessions. */
const MAX_ATTEMPTS = 2

/** Throws `server.auth-failed` or `environment.kerberos`. */
export async function verifyLogins(members: readonly ObservedMember[], options: ObserveOptions): Promise<void> {
  const { timeoutMs, tls, sasl, routes, admin, signal } = options
  const rejected = members
    .flatMap(({ failures }) => failures)
    .find(({ source, code }) => source === 'admin' && code === 'server.auth-failed')
  if (admin?.auth != null && rejected !== undefined) {
    throw new ZkopsError('server.auth-failed', rejected.message, {
      hint: 'Check --admin-auth-user, --admin-auth-scheme and the password.',
    })
  }
  if (sasl == null || sasl.isImplicit) return
  const serving = members.filter((member) => acceptsWrites(stateOf(member)))
  let problem = 'no member accepts sessions'
  for (const member of serving.slice(0, MAX_ATTEMPTS)) {
    const endpoint = sessionEndpoint(member, tls)
    if (endpoint === null) continue
    const connect = hostPort({ host: member.address.host, port: endpoint.port })
    try {
      return await withSession({ connect, timeoutMs, tls, sasl, routes, ...(signal && { signal }) }, async () => {})
    } catch (error) {
      if (isLoginFailure(error) || !isKind(error, 'server')) throw error
      problem = error.message
    }
  }
  warn(`the SASL login was not tested: ${problem}.`)
}
