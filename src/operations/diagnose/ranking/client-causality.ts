/* Which problems can cause a fault in a client's log: another fault of that client, or a fault of a server. */

import type { Problem } from '../problem.ts'

const CLIENT_TLS = new Set(['client.tls', 'client.wrong-protocol'])

const CLIENT_LOGIN = new Set(['client.sasl', 'server.invalid-acl', 'server.no-auth'])

const CLIENT_REFUSED = new Set(['client.refused', 'client.status-failed'])

const CLIENT_DISCONNECTED = new Set([
  'client.closed',
  'client.connect-timeout',
  'client.status-failed',
  'client.timeout',
  'diagnose.no-leader',
  'server.connection-loss',
  'server.session-expired',
])

/** After these faults, nothing may be listening on the client port. */
const SERVER_DOWN = new Set([
  'data.disk-full',
  'data.not-writable',
  'diagnose.admin-port-in-use',
  'diagnose.bind-failed',
  'diagnose.fatal-error',
  'diagnose.out-of-memory',
  'diagnose.port-in-use',
])

/** Every other fault of a server can explain why a client lost its connection. */
const NO_CAUSE_OF_DISCONNECT = new Set([
  'data.digest-mismatch',
  'data.snapshot-failed',
  'diagnose.admin-port-in-use',
  'diagnose.foreign-protocol',
  'diagnose.log-flood',
  'diagnose.server-lists-differ',
  'diagnose.unknown-error',
  'diagnose.unknown-warning',
])

export function canAffectClient(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  const { clientFault } = effect.shown
  if (clientFault === undefined) return false
  if (cause.shown.member.isClient) {
    // A `server.*` code is the error of a request, which is an outcome and causes no further fault.
    const isFollowUp = clientFault.category === 'result' || effect.code === 'client.closed'
    return isSameMember && !cause.code.startsWith('server.') && isFollowUp
  }

  if (CLIENT_TLS.has(effect.code)) return cause.code === 'diagnose.tls'
  if (CLIENT_LOGIN.has(effect.code)) return cause.code === 'diagnose.sasl'
  const isServerDown = cause.stopsStart === true || SERVER_DOWN.has(cause.code)
  if (CLIENT_REFUSED.has(effect.code) && isServerDown) return true
  return CLIENT_DISCONNECTED.has(effect.code) && !NO_CAUSE_OF_DISCONNECT.has(cause.code)
}
