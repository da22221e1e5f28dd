/* Asks the servers of a connect string whether they refuse a client without the exported CLIENT_JVMFLAGS. */

import { exportedFlags } from '../../config/client/launcher.ts'
import type { Address } from '../../config/inventory/connect.ts'
import type { CredentialGap } from '../../config/inventory/host-credentials.ts'
import { withSession } from '../../net/client/session.ts'
import { diagnoseTls } from '../../net/tls-diagnosis.ts'
import { isCode, nullUnlessFatal } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { commandSignal } from '../../support/shutdown.ts'

/** The command has yet to connect, so a server that hangs gets only this share of its timeout. */
const PROBE_SHARE = 0.5

/** Contacts no server for a kind of credentials that `flags` do not have. */
export async function probeGap(
  connect: readonly Address[],
  { flags, lacksLogin }: { readonly flags: string; readonly lacksLogin: boolean },
  timeoutMs: number,
): Promise<CredentialGap | undefined> {
  const has = (pattern: RegExp): boolean => exportedFlags(flags).some(({ text }) => pattern.test(text))
  const options = { timeoutMs: timeoutMs * PROBE_SHARE, signal: commandSignal(), routes: null }
  if (has(/client\.secure=true/i)) {
    const problems = await Promise.all(connect.map(({ host, port }) => diagnoseTls({ host, port }, options)))
    if (problems.some((problem) => problem !== null)) return 'tls'
  }
  if (!lacksLogin || !has(/login\.config=/)) return undefined

  const isRefused = await withSession({ ...options, connect: connect.map(hostPort).join(',') }, async (session) => {
    await session.exists('/')
    return false
  }).catch((error) => isCode(error, 'server.session-closed-require-sasl') || nullUnlessFatal(error))
  return isRefused ? 'login' : undefined
}
