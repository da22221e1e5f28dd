import { type CodeName, type ErrorCode, isCode, ZkopsError } from '../../support/errors.ts'

interface KnownCode {
  readonly name: CodeName<'server'>
  readonly hint?: string
}

export const BAD_ARGUMENTS = -8

/** KeeperException codes by number; the addon's own constants end at -118. */
const CODES: Readonly<Record<string, KnownCode>> = {
  '-1': { name: 'system-error' },
  '-2': { name: 'runtime-inconsistency' },
  '-3': { name: 'data-inconsistency' },
  '-4': { name: 'connection-loss', hint: 'Check whether the request was applied before you retry.' },
  '-5': { name: 'marshalling-error', hint: 'The server could not decode the request.' },
  '-6': { name: 'unimplemented', hint: 'The server is too old for this operation, or runs standalone.' },
  '-7': { name: 'operation-timeout' },
  '-8': { name: 'bad-arguments' },
  '-9': { name: 'invalid-state' },
  '-12': { name: 'unknown-session' },
  '-13': {
    name: 'new-config-no-quorum',
    hint: 'Start or repair the joining servers first: too few voters of the new membership are connected and synced.',
  },
  '-14': {
    name: 'reconfig-in-progress',
    hint: 'Wait for the other reconfiguration to finish, then retry. If this persists, a proposed change cannot reach a quorum.',
  },
  '-15': { name: 'ephemeral-on-local-session' },
  '-100': { name: 'api-error' },
  '-101': { name: 'no-node' },
  '-102': {
    name: 'no-auth',
    hint: 'Log in as a user with the required permission: with --auth-user, --jaas or a client certificate.',
  },
  '-103': { name: 'bad-version', hint: 'The version changed in the meantime. Check the current state and retry.' },
  '-108': { name: 'no-children-for-ephemerals' },
  '-110': { name: 'node-exists' },
  '-111': { name: 'not-empty' },
  '-112': { name: 'session-expired' },
  '-113': { name: 'invalid-callback' },
  '-114': { name: 'invalid-acl' },
  '-115': { name: 'auth-failed', hint: 'Check the authentication scheme and the credentials.' },
  '-116': { name: 'closing' },
  '-117': { name: 'nothing' },
  '-118': { name: 'session-moved' },
  '-119': { name: 'not-read-only', hint: 'Connect to another server: this one has no quorum and is read-only.' },
  '-120': { name: 'ephemeral-on-local-session' },
  '-121': { name: 'no-watcher' },
  '-122': { name: 'request-timeout' },
  '-123': {
    name: 'reconfig-disabled',
    hint: "Set reconfigEnabled=true on every member. The leader's setting is the one that applies.",
  },
  '-124': {
    name: 'session-closed-require-sasl',
    hint: 'The server requires a login. Pass --auth-user for digest, --jaas or --auth-scheme sasl for SASL, or a client certificate for x509, as enforce.auth.schemes on the server specifies.',
  },
  '-125': { name: 'quota-exceeded' },
  '-127': { name: 'throttled', hint: 'Retry later: the server is overloaded and is dropping requests.' },
}

const TRANSIENT = [
  'server.connection-loss',
  'server.outcome-unknown',
  'server.timeout',
  'server.operation-timeout',
  'server.request-timeout',
  'server.throttled',
  'server.session-expired',
  'server.session-moved',
  'server.unknown-session',
  'server.not-read-only',
  'server.refused',
]

/** Whether the request may succeed later or on another server. A write that failed this way may have been applied. */
export const isTransient = (error: unknown): error is ZkopsError => isCode(error, ...TRANSIENT)

export function errorCodeOf(code: number | string): ErrorCode {
  return `server.${CODES[String(code)]?.name ?? 'error'}`
}

/** A rejection looks like `-110 node exists` and may contain znode data, so only its number is used. */
export function serverError(error: unknown, what: string, path: string): ZkopsError {
  const message = error instanceof Error ? error.message : String(error)
  // Synchronous failures have the form: fn: "…" args: "…" result: "ZINVALIDSTATE -9"
  const code = /^(-?\d+)/.exec(message)?.[1] ?? /result: "\w* ?(-?\d+)"$/.exec(message)?.[1] ?? '?'
  const entry = CODES[code]
  const description = entry?.name.replaceAll('-', ' ') ?? 'unknown error'
  return new ZkopsError(errorCodeOf(code), `cannot ${what} ${path}: ${description} (${code})`, { hint: entry?.hint })
}

/** Adds the affected request to a connection or session error. */
export function failedTo(what: string, path: string, cause: ZkopsError): ZkopsError {
  return new ZkopsError(cause.code, `cannot ${what} ${path}: ${cause.message}`, { hint: cause.hint, cause })
}

export function noAnswer(what: string, path: string, options: { connect: string; timeoutMs: number }): ZkopsError {
  const message = `cannot ${what} ${path}: ${options.connect} did not answer within ${options.timeoutMs} ms`
  return new ZkopsError('server.timeout', message, { hint: 'Check that the server is running and has a quorum.' })
}

export function stillThrottled(what: string, path: string, timeoutMs: number): ZkopsError {
  const why = `the server throttled it for ${timeoutMs} ms, even as the only request in flight (-127)`
  return new ZkopsError('server.throttled', `cannot ${what} ${path}: ${why}`, {
    hint: 'The server is overloaded. Connect to another member, wait longer with --timeout, or retry later.',
  })
}

/** A batch of reads that may succeed in smaller parts. */
export class BatchRefused extends ZkopsError {
  constructor({ code, message, hint }: ZkopsError) {
    super(code, message, { hint })
  }
}

/** A multi that the server rolled back. The code is that of the operation that failed. */
export class MultiError extends ZkopsError {
  /** The position of that operation in the request. */
  readonly index: number

  constructor(index: number, { code, message, hint }: ZkopsError) {
    super(code, message, { hint })
    this.index = index
  }
}

/** For a write that was sent but not answered. `cause` says why no reply came. */
export function outcomeUnknown(cause: ZkopsError): ZkopsError {
  return new ZkopsError('server.outcome-unknown', `${cause.message}; the change may or may not have been applied`, {
    hint: 'Check whether the change was applied before you retry.',
    cause,
  })
}

/** Returns the connection loss or timeout that caused `server.outcome-unknown`. Other errors are returned unchanged. */
export function underlyingError<T>(error: T): T | ZkopsError {
  return isCode(error, 'server.outcome-unknown') && error.cause instanceof ZkopsError ? error.cause : error
}
