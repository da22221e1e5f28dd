/*
 * Server processes are identified by pid and start time, because pids are reused.
 *
 * A server is started through a shell wrapper that records its own pid and start time and then executes the JVM. A
 * server therefore never runs unrecorded, even if zkops is killed immediately after starting it.
 */
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../support/errors.ts'
import { withoutInheritedDescriptors } from '../support/inherited-descriptors.ts'
import { isRunning, type ProcessIdentity, procStat } from '../support/process-identity.ts'
import { textOrEmptySync } from '../support/text-or-empty.ts'

export { isRunning, type ProcessIdentity } from '../support/process-identity.ts'

/** True if the process is stopped by SIGSTOP. */
export function isPaused({ pid }: ProcessIdentity): boolean {
  return procStat(pid)?.state === 'T'
}

/** Signals this exact process. Returns false if it has exited. */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): boolean {
  if (!isRunning(identity)) return false
  return attempt(() => process.kill(identity.pid, signal)) !== undefined
}

/** Returns false if the process is still running after `timeoutMs`. */
export async function waitForExit(identity: ProcessIdentity, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  while (isRunning(identity)) {
    if (performance.now() > deadline) return false
    await sleep(20)
  }
  return true
}

// The umask is needed because the server rewrites its zoo.cfg, which holds the superuser's digest.
const WRAPPER = `
set -e
umask 077
if [ -r /proc/$$/stat ]; then start=$(cut -d' ' -f22 /proc/$$/stat); else start=$(ps -o lstart= -p $$); fi
printf '%s\\n%s\\n' "$$" "$start" > "$1.tmp"
mv "$1.tmp" "$1"
[ -e "$1" ] && [ ! -e "$1.stop" ] || exit 1
shift
exec "$@"
`

/**
 * Prevents a wrapper from executing the JVM. To stop all servers, create this marker first and then read the pid files.
 * A wrapper writes its pid first and then checks for the marker, so at least one side sees the other.
 */
export async function forbidStart(pidFile: string): Promise<void> {
  await writeFile(`${pidFile}.stop`, '').catch(() => {})
}

/** Starts `command` in a new session, appends its output to `logFile`, and records its identity in `pidFile`. */
export function spawnServer(options: {
  readonly command: readonly string[]
  readonly cwd: string
  readonly pidFile: string
  readonly logFile: string
}): void {
  const log = openSync(options.logFile, 'a', 0o600)
  const child = withoutInheritedDescriptors(['ignore', log, log], (stdio) =>
    spawn('sh', ['-c', WRAPPER, 'sh', options.pidFile, ...options.command], {
      cwd: options.cwd,
      detached: true,
      stdio,
    }),
  )
  // A failed start is detected as an unresponsive server, and the reason is in its log.
  child.on('error', () => {})
  child.unref()
  closeSync(log)
}

/** Returns undefined if the pid file does not exist yet. */
export function readIdentity(pidFile: string): ProcessIdentity | undefined {
  const [pid, startedAt] = textOrEmptySync(pidFile).split('\n')
  return pid && startedAt ? { pid: Number(pid), startedAt: startedAt.trim() } : undefined
}
