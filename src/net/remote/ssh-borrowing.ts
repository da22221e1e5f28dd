/*
 * Runs a command on the user's own shared ssh connection, which may be the only way past a second factor.
 *
 * An ssh client that gets no session from its master logs in by itself. Here, its ProxyCommand only prints a mark
 * instead. That avoids a failed login for each command, and proves that the command has not run.
 */

import { randomBytes } from 'node:crypto'
import type { Invocation } from './command.ts'
import { type SshCommand, withoutQuiet, withSettings } from './ssh-command.ts'

/** `full`: all sessions that sshd's MaxSessions allows are in use. `gone`: the master has ended, or declines. */
export type Refusal = 'full' | 'gone'

let mark: string | undefined

export function borrowingClient(command: SshCommand, socket: string, overrides: readonly string[]): Invocation {
  mark ??= `zkops${randomBytes(8).toString('hex')}`
  const path = socket.replaceAll('%', '%%')
  // With ControlPersist, ssh discards the error output of its ProxyCommand.
  const sharing = ['ControlMaster=no', `ControlPath="${path}"`, 'ControlPersist=no', 'LogLevel=ERROR']
  // The quotes keep the mark out of the process list, which a command on this same host may print.
  const proxy = `ProxyCommand=sh -c 'echo "${mark[0]}"${mark.slice(1)} >&2'`
  return withSettings(withoutQuiet(command), [...sharing, proxy, ...overrides])
}

/** Why a borrowing client with this error output has not run its command. Undefined if it has. */
export function refusalIn(errors: string): Refusal | undefined {
  if (mark === undefined || !errors.includes(mark)) return undefined
  return errors.includes('Session open refused by peer') ? 'full' : 'gone'
}
