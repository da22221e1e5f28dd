/*
 * Ends the `exec` processes that zkops no longer needs, also if zkops is killed.
 *
 * A script ends by itself once its pipes are closed, and then reaps its children. A signal could leave them to a process 1
 * that reaps nothing, so the process group is killed only after a grace period. An `exec` whose script has ended is never
 * killed: an ssh that shares its connection stays for the user's other sessions.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { withoutInheritedDescriptors } from '../../support/inherited-descriptors.ts'
import { killGroup } from './process-group.ts'

/** The time that a script has to end after its pipes were closed. */
export const GRACE_MS = 4000
/** zkops waits this long for its children when it exits, because its own process 1 may not reap them either. */
const EXIT_WAIT_MS = 1000

/** Each line of the input lists the process groups to kill after the input has ended, which it does with zkops. */
const WATCHDOG = `while read -r line; do pids=$line; done
tenths=${GRACE_MS / 100}
while running=; for pid in $pids; do ! kill -0 $pid || running="$running $pid"; done; pids=$running; [ -n "$pids" ]; do
  [ $((tenths -= 1)) -ge 0 ] || for pid in $pids; do kill -9 -$pid; done
  [ $tenths -ge 0 ] || exit
  sleep 0.1
done`

export interface Supervision {
  /** Closes the input, and kills the process group unless the script ends within the grace period. */
  stop(): void
  /** The script has reported its end. */
  spare(): void
}

const running = new Map<ChildProcess, { isSpared: boolean }>()
let watchdog: ChildProcess | undefined
let exitWait: NodeJS.Timeout | undefined

/** Call it before the start of a process that will be supervised, so that zkops can be killed right after that start. */
export function ensureWatchdog(): ChildProcess {
  return (watchdog ??= startWatchdog())
}

/** `child` must lead a process group of its own. */
export function supervise(child: ChildProcess): Supervision {
  const state = { isSpared: false }
  let kill: NodeJS.Timeout | undefined
  if (child.pid !== undefined) running.set(child, state)
  updateWatchdog()
  child.once('exit', () => {
    clearTimeout(kill)
    running.delete(child)
    updateWatchdog()
    if (exitWait !== undefined && running.size === 0) stopWatchdog()
  })
  return {
    stop() {
      child.stdin?.destroy()
      child.unref()
      if (running.has(child) && !state.isSpared) kill ??= setTimeout(killGroup, GRACE_MS, child.pid, 'SIGKILL').unref()
    },
    spare() {
      clearTimeout(kill)
      state.isSpared = true
      updateWatchdog()
    },
  }
}

function updateWatchdog(): void {
  const pids = [...running].flatMap(([{ pid }, { isSpared }]) => (isSpared ? [] : [pid]))
  ensureWatchdog().stdin?.write(`${pids.join(' ')}\n`)
}

function startWatchdog(): ChildProcess {
  const child = withoutInheritedDescriptors(['pipe', 'ignore', 'ignore'], (stdio) =>
    spawn('/bin/sh', ['-c', WATCHDOG], { stdio, detached: true, cwd: '/' }),
  )
  child.on('error', () => {}).unref()
  ;(child.stdin as Socket | null)?.on('error', () => {}).unref()
  process.once('beforeExit', () => {
    exitWait = setTimeout(() => {}, EXIT_WAIT_MS)
    for (const { stdin } of running.keys()) stdin?.destroy()
    if (running.size === 0) stopWatchdog()
  })
  return child
}

function stopWatchdog(): void {
  watchdog?.once('exit', () => clearTimeout(exitWait)).stdin?.end()
}
