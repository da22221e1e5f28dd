import { type ErrorCode, type ErrorDetails, ZkopsError } from '../support/errors.ts'

const CAUSES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  ETIMEDOUT: 'timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ENOTFOUND: 'unknown host',
  EAI_AGAIN: 'temporary failure in name resolution',
}

/** The message for a failed connection. `cause` is a system error code or a description. */
const cannotConnect = (address: string, cause: string): string =>
  `cannot connect to ${address}: ${cause in CAUSES ? `${CAUSES[cause]} (${cause})` : cause}`

export type ConnectFault = 'refused' | 'unresolved'

function faultOf(cause: string): ConnectFault | undefined {
  if (/ENOTFOUND|EAI_/.test(cause)) return 'unresolved'
  return cause.includes('ECONNREFUSED') ? 'refused' : undefined
}

/** A connection that could not be opened. `cause` is the code or the message of the system error. */
export class ConnectError extends ZkopsError {
  readonly fault: ConnectFault | undefined

  constructor(code: ErrorCode, address: string, cause: string, details?: ErrorDetails) {
    super(code, cannotConnect(address, cause), details)
    this.fault = faultOf(cause)
  }
}
