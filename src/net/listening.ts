/* Checks whether a port is listening by opening and closing a connection, without sending data. */
import { systemErrorCode } from '../support/errors.ts'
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
  return new Promise((resolve) => {
    const end = (listens: boolean | null): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(listens)
    }
    const timer = setTimeout(() => end(null), timeoutMs)
    socket.once('connect', () => end(true))
    socket.once('error', (error) => end(systemErrorCode(error) === 'ECONNREFUSED' ? false : null))
  })
}
