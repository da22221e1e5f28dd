/*
 * Gives the commands that go through ssh one connection to each host, so that a limit on the rate of logins cannot end a
 * change halfway. A connection that has ended or no longer responds is replaced at the next command.
 */
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../support/errors.ts'
import { readStart } from '../../support/file-status.ts'
import { onShutdown } from '../../support/shutdown.ts'
import { ensureWatchdog } from '../../support/watchdog.ts'
import type { Invocation } from './command.ts'
import { parseSsh, type SshCommand, timeLimitMs } from './ssh-command.ts'
import { SshConnection } from './ssh-connection.ts'

/** The way in which one command runs. */
export interface Session {
  readonly invocation: Invocation
  /** What ssh has printed about the connection, if its end has caused this exit code of the command. */
  connectionErrors(exitCode: number | null): Promise<string>
  /** Must be called once zkops is done with the command. `isSilent` says that it has neither printed anything nor exited. */
  end(isSilent: boolean): void
}

const POLL_MS = 4
/** A command that is given up after it was silent for this long casts doubt on its connection. */
const SILENT_MS = 2000
/** The time after which a connection that could not be shared is tried again. */
const RETRY_MS = 60_000
/** A master ends its sessions before it says why. */
const REPORT_MS = 500
const SHEBANG = '#!'
const SSH_FAILED = 255
const TIMED_OUT = 124

/** The connection for new commands, by the words of its login. */
const connectionByLogin = new Map<string, SshConnection>()
/** The number of commands that use or await each connection. A replaced one stays until its last command ends. */
const userCounts = new Map<SshConnection, number>()

const unsharedSession = (invocation: Invocation): Session => ({
  invocation,
  connectionErrors: async () => '',
  end() {},
})

/** Waits for the login, if the command is one of ssh. Throws the reason of `signal`. */
export async function openSession(invocation: Invocation, signal: AbortSignal): Promise<Session> {
  const command = parseSsh(invocation)
  if (command === undefined || !isBinary(command.ssh)) return unsharedSession(invocation)
  const key = JSON.stringify({ ...command, remote: [] })
  const connection = connectionFor(key, command)
  const leave = (isSuspect: boolean): void => {
    if (isSuspect && connectionByLogin.get(key) === connection) connectionByLogin.delete(key)
    addUsers(connection, -1)
    if (connectionByLogin.get(key) !== connection) closeIfUnused(connection)
  }
  addUsers(connection, 1)

  const deadline = performance.now() + timeLimitMs(command)
  while (connection.state === 'opening' && !signal.aborted && performance.now() < deadline) await sleep(POLL_MS)
  const { state } = connection
  const startedAt = performance.now()
  if (state === 'open' && !signal.aborted) {
    return {
      invocation: connection.client(command),
      connectionErrors: async (exitCode) => (exitCode === SSH_FAILED ? lastErrors(connection) : ''),
      end: (isSilent) => leave(isSilent && performance.now() - startedAt > SILENT_MS),
    }
  }

  // A login that is interrupted soon after its start is not suspect.
  const isLoginStuck = state === 'opening' && (!signal.aborted || startedAt - connection.startedAt > SILENT_MS)
  leave(isLoginStuck)
  signal.throwIfAborted()
  if (state === 'opening') return unsharedSession(failingProcess('', TIMED_OUT))
  if (state === 'closed') return unsharedSession(failingProcess('', SSH_FAILED))
  // A second attempt would double the wait, and count towards the lockout of the account.
  if (state === 'failed') return unsharedSession(failingProcess(connection.errors, connection.exitCode ?? SSH_FAILED))
  return unsharedSession(state === 'foreign' ? invocation : connection.client(command))
}

async function lastErrors(connection: SshConnection): Promise<string> {
  const deadline = performance.now() + REPORT_MS
  while (connection.state === 'open' && performance.now() < deadline) await sleep(POLL_MS)
  await sleep(POLL_MS)
  return connection.state === 'open' ? '' : connection.errors
}

function connectionFor(key: string, command: SshCommand): SshConnection {
  const existing = connectionByLogin.get(key)
  if (existing !== undefined && isUsable(existing)) return existing
  if (existing !== undefined) closeIfUnused(existing)
  ensureWatchdog()
  onShutdown(closeAll)
  const connection = new SshConnection(command)
  connectionByLogin.set(key, connection)
  return connection
}

function isUsable({ state, startedAt }: SshConnection): boolean {
  if (state === 'unshared' || state === 'foreign') return performance.now() - startedAt < RETRY_MS
  return state === 'opening' || state === 'open'
}

function addUsers(connection: SshConnection, change: number): void {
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

/** A process that fails as the login has failed. */
function failingProcess(errors: string, exitCode: number): Invocation {
  return { program: '/bin/sh', args: ['-c', `printf %s "$1" >&2; exit ${exitCode}`, 'ssh', errors] }
}

/** A wrapper script with the name of ssh may not accept options. */
function isBinary(program: string): boolean {
  const directories = program.includes('/') ? [''] : (process.env.PATH ?? '').split(delimiter)
  const fileStarts = directories.map((directory) => attempt(() => readStart(join(directory, program), SHEBANG.length)))
  const start = fileStarts.find(Boolean)
  return start !== undefined && start.toString('latin1') !== SHEBANG
}
