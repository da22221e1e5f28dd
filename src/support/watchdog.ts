/* A shell that outlives zkops for a moment, to end its processes and remove its temporary files if it is killed. */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { withoutInheritedDescriptors } from './inherited-descriptors.ts'
import { printfFormat } from './shell-words.ts'
import { closeAndWait, onShutdown } from './shutdown.ts'

/** The time that a process has to end by itself. */
export const GRACE_MS = 4000

/** Each line of the input replaces the previous one. The input ends with zkops. */
const SCRIPT = `while IFS=: read -r first second third; do pids=$first idle=$second directories=$third; done
for pid in $idle; do kill -TERM -$pid; done
for directory in $directories; do rm -rf -- "$(printf "$directory")"; done
tenths=${GRACE_MS / 100}
while running=; for pid in $pids; do ! kill -0 $pid || running="$running $pid"; done; pids=$running; [ -n "$pids" ]; do
  [ $((tenths -= 1)) -ge 0 ] || for pid in $pids; do kill -9 -$pid; done
  [ $tenths -ge 0 ] || exit
  sleep 0.1
done`

/** The leader of a process group, which ends by itself unless it `needsSignal`, or an absolute path. */
export type Leftover = { readonly pid: number; readonly needsSignal?: boolean } | { readonly directory: string }

const leftovers = new Set<Leftover>()
let watchdog: ChildProcess | undefined

/** Call it before running a script on a member. Offline commands start no process, so they have no watchdog. */
export function ensureWatchdog(): void {
  watchdog ??= start()
  update()
}

/** A watchdog, if there is one, cleans up after the end of zkops, unless the returned function has been called. */
export function cleanUpAfterExit(leftover: Leftover): () => void {
  leftovers.add(leftover)
  update()
  return () => {
    if (leftovers.delete(leftover)) update()
  }
}

const processIds = (): readonly number[] =>
  [...leftovers].flatMap((leftover) => ('pid' in leftover ? leftover.pid : []))

function update(): void {
  const directories = [...leftovers].flatMap((leftover) =>
    'pid' in leftover ? [] : printfFormat(Buffer.from(leftover.directory)),
  )
  const idle = [...leftovers].flatMap((leftover) => ('pid' in leftover && leftover.needsSignal ? leftover.pid : []))
  watchdog?.stdin?.write(`${processIds().join(' ')}:${idle.join(' ')}:${directories.join(' ')}\n`)
}

function start(): ChildProcess {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const child = withoutInheritedDescriptors(['pipe', 'ignore', 'ignore'], (stdio) =>
    spawn('/bin/sh', ['-c', SCRIPT], { stdio, detached: true, cwd: '/' }),
  )
  child.on('error', () => {}).unref()
  ;(child.stdin as Socket | null)?.on('error', () => {}).unref()
  onShutdown(async () => {
    if (processIds().length > 0) return
    // The remaining directories may still be in use, and are removed by their exit handlers.
    child.stdin?.write('::\n')
    watchdog = undefined
    await closeAndWait(child)
  })
  return child
}
