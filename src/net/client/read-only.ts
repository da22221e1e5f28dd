/* A read-only server disconnects a read-write client without giving a reason. */
import { ZkopsError } from '../../support/errors.ts'
import { type HostPort, hostPort } from '../../support/host-port.ts'
import { fourLetterCommand } from '../admin/four-letter.ts'
import type { SessionOptions } from './types.ts'

const PROBE_MS = 1000

/** Returns an error if a server is read-only and none accepts writes. Read-only mode always allows `isro`. */
export async function readOnlyError(
  endpoints: readonly HostPort[],
  { timeoutMs, tls, routes }: SessionOptions,
): Promise<ZkopsError | null> {
  const queryOptions = { timeoutMs: Math.min(PROBE_MS, timeoutMs), tls, routes }
  const modes = await Promise.all(
    endpoints.map(({ host, port }) => fourLetterCommand(host, port, 'isro', queryOptions).catch(() => '')),
  )
  const readOnly = endpoints.filter((_, i) => modes[i] === 'ro').map(hostPort)
  if (readOnly.length === 0 || modes.includes('rw')) return null
  const subject = `${readOnly.join(', ')} ${readOnly.length === 1 ? 'is' : 'are'}`
  return new ZkopsError('server.not-read-only', `cannot make changes: ${subject} in read-only mode, without a quorum`, {
    hint: 'Restore the quorum, or connect to a member that has one. "zkops znode export" can still save the data.',
  })
}
