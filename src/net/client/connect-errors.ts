/* The errors for a session that cannot be opened, shared by both clients. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ZkopsError } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { ConnectError } from '../connect-failure.ts'
import type { SessionOptions } from './types.ts'

/** A server logs a warning for each probe, so ports are probed only if a session takes this long. */
const PROBE_AFTER_MS = 500

export function refused(connect: string, why: string): ZkopsError {
  return new ConnectError('server.refused', connect, why, {
    hint: 'Check that the server is running and that this is its client port.',
  })
}

export function noSession({ connect, timeoutMs, tls }: SessionOptions, why?: string): ZkopsError {
  const message = `${connect} did not accept a session within ${timeoutMs} ms${why === undefined ? '' : `: ${why}`}`
  return new ZkopsError('server.timeout', message, {
    hint: tls
      ? 'Check that the ensemble has a quorum and that this is its TLS client port. On a slow host, raise --timeout.'
      : 'Check that the ensemble has a quorum and that this is a client port. A TLS port needs --tls-ca.',
  })
}

/** Returns an error if every port requires TLS. Throws once the signal fires. */
export async function missingTls(
  endpoints: readonly HostPort[],
  { timeoutMs, routes }: Pick<SessionOptions, 'timeoutMs' | 'routes'>,
  signal: AbortSignal,
  afterMs = PROBE_AFTER_MS,
): Promise<ZkopsError | null> {
  await sleep(afterMs, undefined, { signal })
  const { diagnoseTls } = await import('../tls-diagnosis.ts')
  const options = { timeoutMs: timeoutMs / 3, signal, routes }
  const problems = await Promise.all(endpoints.map(({ host, port }) => diagnoseTls({ host, port }, options)))
  const [first] = problems
  return first == null || problems.includes(null) ? null : new ZkopsError('server.tls', first.message, first)
}
