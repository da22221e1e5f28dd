import { isCode, ZkopsError } from '../../../support/errors.ts'

export function loginFailed(mechanism: string, host: string, why: string, hint: string): ZkopsError {
  return new ZkopsError('server.auth-failed', `cannot log in to ${host} with SASL ${mechanism}: ${why}`, { hint })
}

/** A server without SASL responds with success and no token. */
export function saslDisabled(mechanism: string, host: string): ZkopsError {
  const hint = 'Start the server with a JAAS file that has a Server section, or connect without a SASL login.'
  return loginFailed(mechanism, host, 'SASL is not enabled on the server', hint)
}

/** Returns whether the credentials are at fault, as opposed to the connection or the ensemble. */
export const isLoginFailure = (error: unknown): boolean => isCode(error, 'server.auth-failed', 'environment.kerberos')
