import { requestFrame, XID } from '../../../formats/wire/frames.ts'
import { PING } from '../../../formats/wire/requests.ts'
import type { Connection } from './connection.ts'

const PING_FRAME = requestFrame(XID.ping, PING)
const CHECKS_PER_TIMEOUT = 12

/**
 * Pings after a quarter of the session timeout without a request. Ends a silent connection after two thirds of it, which
 * leaves a third to find another server. Returns the interval, which the caller must clear.
 */
export function startHeartbeat(connection: Connection, timeoutMs: number): NodeJS.Timeout {
  const beat = (): void => {
    const now = performance.now()
    const silentMs = now - connection.heardAt
    const unansweredMs = now - (connection.waitingSince ?? now)
    if (silentMs > (timeoutMs * 2) / 3 && unansweredMs > timeoutMs / 3) {
      connection.end(connection.lost(`no response for ${Math.round(silentMs)} ms`))
    } else if (now - connection.sentAt > timeoutMs / 4) {
      connection.send(PING_FRAME)
    }
  }
  // Pending input is read first, so that a pause of this process is not blamed on the server.
  return setInterval(() => setImmediate(beat), timeoutMs / CHECKS_PER_TIMEOUT)
}
