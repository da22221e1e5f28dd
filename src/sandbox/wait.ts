/* Waits for the servers of a sandbox to serve, and explains a failed start from the log of the server. */

import { setTimeout as sleep } from 'node:timers/promises'
import { interrupted, ZkopsError } from '../support/errors.ts'
import { textOrEmpty } from '../support/text-or-empty.ts'
import type { WaitOptions } from './ensemble.ts'
import { isServing, isTlsPortPending, observe, type SandboxServer, type SandboxStatus } from './observe.ts'
import { isRunning } from './process.ts'
import { processesOf } from './servers.ts'
import type { SandboxSpec } from './state.ts'

const POLL_MS = 100
const ERROR_LINE = / (ERROR|FATAL) |Exception|Caused by|Error:|Unrecognized|Invalid/
const SHOWN_LOG_LINES = 4

/** Polls until all servers serve. Throws `server.start-failed` with the reason from the failing server's log. */
export async function waitUntilServing(
  spec: SandboxSpec,
  { timeoutMs, progress, signal }: WaitOptions,
): Promise<SandboxStatus> {
  const deadline = performance.now() + timeoutMs
  progress.start(`waiting for ${spec.servers.length} servers`, spec.servers.length)
  for (;;) {
    if (signal?.aborted) throw interrupted()
    const status = await observe(spec, signal)
    if (isServing(status) && !(await isTlsPortPending(spec, status.servers[0]!))) {
      progress.finish()
      return status
    }

    const timedOut = performance.now() > deadline
    // A missing pid file does not mean that the server has exited, because it may not be written yet.
    const hasExited = (id: number): boolean => !processesOf(spec, [id]).every(isRunning)
    const exitedServer = status.servers.find(({ id, state }) => state === 'down' && hasExited(id))
    if (exitedServer !== undefined) throw await startFailure(spec, exitedServer, 'exited during startup')
    if (timedOut) {
      const server =
        status.servers.find(({ state }) => state === 'starting' || state === 'looking') ?? status.servers[0]!
      throw await startFailure(spec, server, `is not serving after ${timeoutMs / 1000} s (${server.state})`)
    }

    progress.update(status.servers.filter(({ state }) => state !== 'starting' && state !== 'down').length)
    await sleep(POLL_MS)
  }
}

async function startFailure(
  { name }: SandboxSpec,
  { id, logFile }: SandboxServer,
  problem: string,
): Promise<ZkopsError> {
  return new ZkopsError('server.start-failed', `server ${id} of ${name} ${problem}`, { hint: await logReason(logFile) })
}

/** Returns the last error lines of a server's log, or its last lines if there are no errors. */
async function logReason(logFile: string): Promise<string> {
  const lines = (await textOrEmpty(logFile)).trimEnd().split('\n')
  const errorLines = lines.filter((line) => ERROR_LINE.test(line))
  return (errorLines.length > 0 ? errorLines : lines).slice(-SHOWN_LOG_LINES).join('\n')
}
