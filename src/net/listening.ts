/* Checks whether a port is listening by opening and closing a connection, without sending data. */
import { waitForConnect } from './reach.ts'
import { RelayError, type Routes, tryTransport } from './transport.ts'

/** Returns null if the host does not respond. */
export async function isListening(
  host: string,
  port: number,
  timeoutMs: number,
  routes: Routes | null,
): Promise<boolean | null> {
  const socket = await tryTransport({ host, port }, 'probe', { routes })
  if (socket instanceof RelayError) return null
  const { outcome } = await waitForConnect(socket, timeoutMs)
  if (outcome === 'open') return true
  return outcome === 'refused' ? false : null
}
