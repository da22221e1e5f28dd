/*
 * Gives the commands that go through ssh one connection to each host, so that a limit on the rate of logins cannot end a
 * change halfway. A connection that has ended or no longer responds is replaced at the next command.
 */

import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../support/errors.ts'
import { readStart } from '../../support/file-status.ts'
import type { Invocation } from './command.ts'
import { refusalIn } from './ssh-borrowing.ts'
import { parseSsh, type SshCommand, timeLimitMs } from './ssh-command.ts'
import type { ConnectionState, SshConnection } from './ssh-connection.ts'
import { leaseConnection } from './ssh-pool.ts'

/** The way in which one command runs. */
export interface Session {
  readonly invocation: Invocation
  /** The error output of the shared connection, if the command exited because the connection ended. Otherwise empty. */
  connectionErrors(exitCode: number | null): Promise<string>
  /** Whether the user's connection has refused the command. It has then not run, and needs another session. */
  wasRefused(errors: string): boolean
  /** Calls `listener` whenever another command has to wait for a session, until this one ends. */
  onShortage(listener: () => void): void
  /**
   * Must be called once zkops is done with the command. `isSilent` means that the command neither printed nor exited.
   */
  end(isSilent: boolean): void
}

/** Completes the message of a timeout after `wasRefused`. */
export const SESSION_WAIT = "after waiting for a free session on your shared ssh connection (sshd's MaxSessions)"

const POLL_MS = 4
/** The pause before the user's connection is asked again for a session. */
const FULL_MS = 250
/** If a command is aborted after being silent for this long, later commands get a new connection. */
const SILENT_MS = 2000
/** An ssh master ends its sessions before it prints the reason, so zkops waits this long for that message. */
const REPORT_MS = 500
const SHEBANG = '#!'
const SSH_FAILED = 255
const TIMED_OUT = 124

const unsharedSession = (invocation: Invocation): Session => ({
  invocation,
  connectionErrors: async () => '',
  wasRefused: () => false,
  onShortage() {},
  end() {},
})

/**
 * Decides how a command runs. An ssh command waits for the shared login. If that fails, the session runs a stand-in
 * process that fails in the same way. Throws the reason of `signal`.
 */
export async function openSession(invocation: Invocation, signal: AbortSignal): Promise<Session> {
  const command = parseSsh(invocation)
  if (command === undefined || !isBinary(command.ssh)) return unsharedSession(invocation)
  const { connection, release } = leaseConnection(command)

  const deadline = performance.now() + timeLimitMs(command)
  while (mustWait(connection) && !signal.aborted && performance.now() < deadline) await sleep(POLL_MS)
  const { state } = connection
  if ((state === 'open' || state === 'borrowed') && !signal.aborted) return sharedSession(connection, command, release)

  // A login that is interrupted soon after its start is not suspect.
  const isLoginStuck = state === 'opening' && (!signal.aborted || performance.now() - connection.startedAt > SILENT_MS)
  release(isLoginStuck)
  signal.throwIfAborted()
  return unsharedSession(state === 'foreign' ? invocation : fallbackInvocation(connection, state, command))
}

function mustWait({ state, fullAt }: SshConnection): boolean {
  return state === 'opening' || (state === 'borrowed' && performance.now() - fullAt < FULL_MS)
}

function sharedSession(connection: SshConnection, command: SshCommand, release: (isSuspect: boolean) => void): Session {
  const startedAt = performance.now()
  const isOwn = connection.state === 'open'
  let shortageListener = (): void => {}
  return {
    invocation: connection.client(command),
    connectionErrors: async (exitCode) => (isOwn && exitCode === SSH_FAILED ? awaitDisconnectErrors(connection) : ''),
    wasRefused(errors) {
      const refusal = refusalIn(errors)
      if (refusal !== undefined) connection.noteRefusal(refusal)
      return refusal !== undefined
    },
    onShortage(listener) {
      shortageListener = listener
      connection.shortageListeners.add(listener)
    },
    end(isSilent) {
      connection.shortageListeners.delete(shortageListener)
      release(isSilent && performance.now() - startedAt > SILENT_MS)
    },
  }
}

/** What runs in place of a command whose connection was not open at the end of the wait. */
function fallbackInvocation(connection: SshConnection, state: ConnectionState, command: SshCommand): Invocation {
  if (state === 'opening') return failingProcess('', TIMED_OUT)
  if (state === 'closed') return failingProcess('', SSH_FAILED)
  // The failure is reproduced without a second login, which would double the wait and count towards an account lockout.
  if (state === 'failed') return failingProcess(connection.errors, connection.exitCode ?? SSH_FAILED)
  return connection.client(command)
}

async function awaitDisconnectErrors(connection: SshConnection): Promise<string> {
  const deadline = performance.now() + REPORT_MS
  while (connection.state === 'open' && performance.now() < deadline) await sleep(POLL_MS)
  await sleep(POLL_MS)
  return connection.state === 'open' ? '' : connection.errors
}

/** A process that fails as the login has failed. */
function failingProcess(errors: string, exitCode: number): Invocation {
  return { program: '/bin/sh', args: ['-c', `printf %s "$1" >&2; exit ${exitCode}`, 'ssh', errors] }
}

/** Whether the program exists and is not a script. A wrapper script named ssh may not accept the sharing options. */
function isBinary(program: string): boolean {
  const directories = program.includes('/') ? [''] : (process.env.PATH ?? '').split(delimiter)
  const fileStarts = directories.map((directory) => attempt(() => readStart(join(directory, program), SHEBANG.length)))
  const firstBytes = fileStarts.find(Boolean)
  return firstBytes !== undefined && firstBytes.toString('latin1') !== SHEBANG
}
