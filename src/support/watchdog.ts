/* A shell that outlives zkops for a moment, to end its processes and remove its temporary files if it is killed. */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { withoutInheritedDescriptors } from './inherited-descriptors.ts'
import { printfFormat } from './shell-words.ts'
import { closeAndWait, onShutdown } from './shutdown.ts'

/** The time that a process has to end by itself. */
export const GRACE_MS = 4000

/**
 * Reads lines of the form `PIDS:PIDS_TO_SIGNAL:DIRECTORIES`, each of which replaces the previous one. When the input
 * ends with zkops, it sends SIGTERM to the second list and removes the directories. It then polls the first list ten
 * times a second, and kills the process groups that are still running after GRACE_MS.
 */
const SCRIPT = `while IFS=: read -r first second third; do pids=$first idle=$second directories=$third; done
for pid in $idle; do kill -TERM -$pid; done
for directory in $directories; do rm -rf -- "$(printf "$directory")"; done
tenths=${GRACE_MS / 100}
while running=; for pid in $pids; do ! kill -0 $pid || running="$running $pid"; done; pids=$running; [ -n "$pids" ]; do
  [ $((tenths -= 1)) -ge 0 ] || for pid in $pids; do kill -9 -$pid; done
  [ $tenths -ge 0 ] || exit
  sleep 0.1
done`

const NO_LEFTOVERS = '::\n'

/** The leader of a process group, which ends by itself unless it `needsSignal`, or an absolute path. */
export type Leftover = { readonly pid: number; readonly needsSignal?: boolean } | { readonly directory: string }

const leftovers = new Set<Leftover>()
let watchdog: ChildProcess | undefined

/** Call it before running a script on a member. Offline commands start no process, so they have no watchdog. */
export function ensureWatchdog(): void {
  watchdog ??= start()
  sendLeftovers()
}

/** A watchdog, if there is one, cleans up after the end of zkops, unless the returned function has been called. */
export function cleanUpAfterExit(leftover: Leftover): () => void {
  leftovers.add(leftover)
  sendLeftovers()
  return () => {
    if (leftovers.delete(leftover)) sendLeftovers()
  }
}

/** Sends the current leftovers to the script. */
function sendLeftovers(): void {
  const pids: number[] = []
  const pidsToSignal: number[] = []
  const directories: string[] = []
  for (const leftover of leftovers) {
    if ('pid' in leftover) {
      pids.push(leftover.pid)
      if (leftover.needsSignal) pidsToSignal.push(leftover.pid)
    } else {
      directories.push(printfFormat(Buffer.from(leftover.directory)))
    }
  }
  watchdog?.stdin?.write(`${pids.join(' ')}:${pidsToSignal.join(' ')}:${directories.join(' ')}\n`)
}

function start(): ChildProcess {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const child = withoutInheritedDescriptors(['pipe', 'ignore', 'ignore'], (stdio) =>
    spawn('/bin/sh', ['-c', SCRIPT], { stdio, detached: true, cwd: '/' }),
  )
  // The watchdog must neither fail a command nor keep it from exiting.
  const input = child.stdin as Socket | null
  child.on('error', () => {}).unref()
  input?.on('error', () => {}).unref()
  onShutdown(async () => {
    const hasProcesses = [...leftovers].some((leftover) => 'pid' in leftover)
    if (hasProcesses) return
    // The remaining directories may still be in use, and are removed by their exit handlers.
    child.stdin?.write(NO_LEFTOVERS)
    watchdog = undefined
    await closeAndWait(child)
  })
  return child
}
