/* Decides whether a session has failed because of its relays or because of the servers. */
import { isCode } from '../../support/errors.ts'
import { RelayError } from '../transport.ts'

/** Resolves to null if the server is responsible for the end of the connection. */
export type ConnectionFault = () => Promise<RelayError | null>

const UNANSWERED = ['server.timeout', 'server.operation-timeout', 'server.connection-loss']
/** A session can reconnect for days. */
const MAX_CONNECTIONS = 16

/** The connections of a session, from the latest one that a server accepted. */
export class RouteLog {
  #faults: readonly ConnectionFault[] = []

  attempted(fault: ConnectionFault): void {
    this.#faults = [...this.#faults, fault].slice(-MAX_CONNECTIONS)
  }

  accepted(fault: ConnectionFault): void {
    this.#faults = [fault]
  }

  /** Replaces a timeout or lost connection if no connection has shown anything about a server. Call it after closing. */
  async explain<E>(error: E): Promise<E | RelayError> {
    if (!isCode(error, ...UNANSWERED) || error instanceof RelayError) return error
    const faults = await Promise.all(this.#faults.map((fault) => fault()))
    return faults.includes(null) ? error : (faults[0]?.inPlaceOf(error) ?? error)
  }
}
