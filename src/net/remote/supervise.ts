import type { ChildProcess } from 'node:child_process'
import { closeAndWait, onShutdown } from '../../support/shutdown.ts'
import { cleanUpAfterExit, GRACE_MS } from '../../support/watchdog.ts'
import { killGroup } from './process-group.ts'

export interface Supervision {
  /** Closes the input, and kills the process group unless the script ends within the grace period. */
  stop(): void
  /** The script has reported its end. */
  spare(): void
}

const running = new Set<ChildProcess>()
const closeAll = (): Promise<unknown> => Promise.all([...running].map(closeAndWait))

/**
 * Ends the `exec` processes that zkops no longer needs, also if zkops is killed.
 *
 * A script ends by itself once its pipes are closed, and then reaps its children. A signal could leave them to a process 1
 * that reaps nothing, so the process group is killed only after a grace period. An `exec` whose script has ended is never
 * killed: an ssh that a wrapper has started may carry the user's other sessions.
 *
 * `child` must lead a process group of its own.
 */
export function supervise(child: ChildProcess): Supervision {
  const { pid } = child
  if (pid === undefined) return { stop() {}, spare() {} }
  const release = cleanUpAfterExit({ pid })
  let isSpared = false
  let kill: NodeJS.Timeout | undefined
  const spare = (): void => {
    isSpared = true
    clearTimeout(kill)
    release()
  }
  running.add(child)
  onShutdown(closeAll)
  child.once('exit', () => {
    running.delete(child)
    spare()
  })
  return {
    spare,
    stop() {
      child.stdin?.destroy()
      child.unref()
      if (!isSpared) kill ??= setTimeout(killGroup, GRACE_MS, pid, 'SIGKILL').unref()
    },
  }
}
