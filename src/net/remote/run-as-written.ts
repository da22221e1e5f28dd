/* Starts the process of a command in its ssh session, within its time limit. */

import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'
import { ensureWatchdog } from '../../support/watchdog.ts'
import type { Invocation, MemberCommand } from './command.ts'
import { commandStarter, type Spawned, spawnGroup } from './process-group.ts'
import type { CommandResult, RunOptions } from './run.ts'
import { RunningCommand } from './running-command.ts'
import { openSession, SESSION_WAIT } from './shared-ssh.ts'

/** Like `runCommand`, but leaves sudo alone. */
export async function runAsWritten(command: MemberCommand, options: RunOptions): Promise<CommandResult> {
  const { timeoutMs, signal } = options
  // Only zkops's own scripts have `isComplete`.
  const spawn = options.isComplete === undefined ? await commandStarter() : spawnScript
  signal.throwIfAborted()
  const cancellation = new AbortController()
  let delayText = ''
  const timeoutError = (): ZkopsError =>
    new ZkopsError('server.timeout', `${command.text} did not finish within ${timeoutMs / 1000} s${delayText}`)
  using timer = setTimeout(() => cancellation.abort(timeoutError()), timeoutMs)
  using _listener = onAbort(signal, () => cancellation.abort(signal.reason))

  for (;;) {
    const result = await runInSession(command, { ...options, signal: cancellation.signal }, spawn, timer)
    if (result !== 'refused') return result
    delayText = `, ${SESSION_WAIT}`
  }
}

async function runInSession(
  command: MemberCommand,
  options: RunOptions,
  spawn: typeof spawnScript,
  timer: NodeJS.Timeout,
): Promise<CommandResult | 'refused'> {
  const session = await openSession(command, options.signal)
  let child: ChildProcess | undefined
  try {
    const spawned = spawnCommand(command, session.invocation, options, spawn)
    child = spawned.child
    if (child.pid === undefined) throw cannotStartError(command.text, session.invocation, await spawned.startError())
    const result = await new RunningCommand(child, child.pid, options, timer).complete()
    if (session.wasRefused(result.output)) return 'refused'
    const connectionErrors = await session.connectionErrors(result.exitCode)
    return { ...result, stderr: result.stderr + connectionErrors, output: result.output + connectionErrors }
  } finally {
    const hasPrintedNothing = (child?.stdout as Socket | undefined)?.bytesRead === 0
    session.end(options.signal.aborted && hasPrintedNothing)
  }
}

function spawnScript(invocation: Invocation, stdin: 'ignore' | 'pipe'): Spawned {
  ensureWatchdog()
  const child = spawnGroup(invocation, stdin, true)
  return { child, startError: () => new Promise((resolve) => child.once('error', resolve)) }
}

function spawnCommand(
  { text, mergesOutput }: MemberCommand,
  invocation: Invocation,
  { input }: RunOptions,
  spawn: typeof spawnScript,
): Spawned {
  const withMergedOutput = {
    program: 'sh',
    args: ['-c', 'exec "$@" 2>&1', 'sh', invocation.program, ...invocation.args],
  }
  try {
    return spawn(mergesOutput ? withMergedOutput : invocation, input === undefined ? 'ignore' : 'pipe')
  } catch (error) {
    throw cannotStartError(text, invocation, error)
  }
}

function cannotStartError(text: string, { program }: Invocation, cause: unknown): ZkopsError {
  const code = systemErrorCode(cause) ?? 'unknown'
  const why = code === 'ENOENT' ? `: the program ${program} was not found on this machine` : ''
  return new ZkopsError('environment.command', `cannot start ${text}${why} (${code})`, {
    cause,
    hint: 'Check that the program is installed on this host and that the command in the inventory is correct.',
  })
}
