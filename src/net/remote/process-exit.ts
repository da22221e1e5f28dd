import type { ChildProcess } from 'node:child_process'
import { killGroup } from './process-group.ts'

/** The time to wait for remaining output after the process has exited. */
export const DRAIN_MS = 100
const KILL_AFTER_MS = 3000
/** An ssh that a wrapper has made the master of a shared connection exits only with the last session. */
const LINGER_MS = 1000

/** The wait for a process to exit, which can be given up. */
export class ProcessExit {
  readonly #child: ChildProcess
  readonly #pid: number
  readonly #exitCode: Promise<number | null>
  readonly #abandonment = Promise.withResolvers<null>()
  #killTimer: NodeJS.Timeout | undefined
  #lingerTimer: NodeJS.Timeout | undefined

  constructor(child: ChildProcess, pid: number) {
    this.#child = child
    this.#pid = pid
    this.#exitCode = new Promise((resolve) => child.once('exit', resolve))
  }

  get isLingering(): boolean {
    return this.#lingerTimer !== undefined
  }

  /** Returns the exit code, or null if a signal ended the process or the wait was abandoned. */
  wait(): Promise<number | null> {
    return Promise.race([this.#exitCode, this.#abandonment.promise])
  }

  abandon(): void {
    this.#abandonment.resolve(null)
  }

  /** Gives a process whose work is complete a short time to exit. */
  linger(): void {
    this.#lingerTimer = setTimeout(() => this.abandon(), LINGER_MS)
  }

  /** Sends SIGTERM to the process group, and SIGKILL later. */
  kill(): void {
    killGroup(this.#pid, 'SIGTERM')
    this.#killTimer ??= setTimeout(() => {
      killGroup(this.#pid, 'SIGKILL')
      // A process in uninterruptible disk wait ignores SIGKILL.
      this.#child.unref()
      setTimeout(() => this.abandon(), DRAIN_MS)
    }, KILL_AFTER_MS)
  }

  /** A pending SIGKILL is still sent, but no longer keeps zkops alive. */
  releaseTimers(): void {
    clearTimeout(this.#lingerTimer)
    this.#killTimer?.unref()
  }
}
