/*
 * Keeps one ssh connection for each login. A command leases the connection while it runs, so that one that has been
 * replaced is closed only after its last command.
 */

import { onShutdown } from '../../support/shutdown.ts'
import { ensureWatchdog } from '../../support/watchdog.ts'
import type { SshCommand } from './ssh-command.ts'
import { SshConnection } from './ssh-connection.ts'

/** The time after which a connection that could not be shared is tried again. */
const RETRY_MS = 60_000

/** The connection for new commands, by the words of its login. */
const connectionByLogin = new Map<string, SshConnection>()
/** The number of commands that use or await each connection. A replaced one stays until its last command ends. */
const userCounts = new Map<SshConnection, number>()

interface Lease {
  readonly connection: SshConnection
  /** Must be called once. A suspect connection is not given to later commands. */
  release(isSuspect: boolean): void
}

/** The connection may still be opening. */
export function leaseConnection(command: SshCommand): Lease {
  const loginKey = JSON.stringify({ ...command, remote: [] })
  const connection = reuseOrOpenConnection(loginKey, command)
  const release = (isSuspect: boolean): void => {
    if (isSuspect && connectionByLogin.get(loginKey) === connection) connectionByLogin.delete(loginKey)
    adjustUserCount(connection, -1)
    if (connectionByLogin.get(loginKey) !== connection) closeIfUnused(connection)
  }
  adjustUserCount(connection, 1)
  return { connection, release }
}

function reuseOrOpenConnection(loginKey: string, command: SshCommand): SshConnection {
  const existing = connectionByLogin.get(loginKey)
  if (existing !== undefined && isUsable(existing)) return existing
  if (existing !== undefined) closeIfUnused(existing)
  ensureWatchdog()
  onShutdown(closeAll)
  const connection = new SshConnection(command)
  connectionByLogin.set(loginKey, connection)
  return connection
}

function isUsable({ state, startedAt }: SshConnection): boolean {
  if (state === 'unshared' || state === 'foreign') return performance.now() - startedAt < RETRY_MS
  return state === 'opening' || state === 'open' || state === 'borrowed'
}

function adjustUserCount(connection: SshConnection, change: number): void {
  userCounts.set(connection, (userCounts.get(connection) ?? 0) + change)
}

function closeIfUnused(connection: SshConnection): void {
  if (userCounts.get(connection) === 0) void connection.close().then(() => userCounts.delete(connection))
}

async function closeAll(): Promise<void> {
  connectionByLogin.clear()
  await Promise.all([...userCounts.keys()].map((connection) => connection.close()))
  userCounts.clear()
}
