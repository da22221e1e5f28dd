/*
 * Manages a started process: sends its input, forwards its output, and waits for its exit. A script is one of zkops's
 * own commands, whose output shows when it has ended. Its process may then linger for a short time.
 */

import type { ChildProcess } from 'node:child_process'
import type { Readable } from 'node:stream'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { onAbort } from '../../support/on-abort.ts'
import { recordOutput } from './output-tail.ts'
import { DRAIN_MS, ProcessExit } from './process-exit.ts'
import type { CommandResult, RunOptions } from './run.ts'
import { type Supervision, supervise } from './supervise.ts'

export class RunningCommand {
  readonly #child: ChildProcess
  readonly #options: RunOptions
  readonly #timeout: NodeJS.Timeout
  /** Only a script is supervised. */
  readonly #supervision: Supervision | undefined
  readonly #recordedOutput: ReturnType<typeof recordOutput>
  readonly #outputClosed: Promise<unknown>
  readonly #allClosed: Promise<unknown>
  readonly #exit: ProcessExit
  readonly #drain = new AbortController()
  #inputStream: Readable | undefined
  /** The first reason for which the command was terminated. */
  #failure: unknown

  /** `timeout` aborts the signal of `options`, and is cleared once a script is complete. */
  constructor(child: ChildProcess, pid: number, options: RunOptions, timeout: NodeJS.Timeout) {
    this.#child = child
    this.#options = options
    this.#timeout = timeout
    this.#supervision = options.isComplete === undefined ? undefined : supervise(child)
    this.#recordedOutput = recordOutput(child)
    this.#outputClosed = new Promise((resolve) => child.stdout!.once('close', resolve))
    this.#allClosed = new Promise((resolve) => child.once('close', resolve))
    this.#exit = new ProcessExit(child, pid)
  }

  /** Runs the command to its end. If it was terminated, throws the reason. */
  async complete(): Promise<CommandResult> {
    const { signal } = this.#options
    this.#child.stdout!.on('data', (piece: Buffer) => this.#receiveOutput(piece))
    this.#child.stderr!.on('data', (piece: Buffer) => this.#options.onErrorOutput?.(piece))
    using _listener = onAbort(signal, () => this.#terminate(signal.reason))
    try {
      if (signal.aborted) this.#terminate(signal.reason)
      this.#sendInput()
      const exitCode = await this.#exit.wait()
      await this.#awaitRemainingOutput()
      return { exitCode, ...this.#recordedOutput() }
    } finally {
      this.#release()
    }
  }

  #sendInput(): void {
    const { stdin } = this.#child
    const { input } = this.#options
    // A command may exit without reading all of its input.
    stdin?.on('error', () => {})
    if (typeof input === 'function') {
      this.#inputStream = input().on('error', (error) => this.#terminate(error))
      this.#inputStream.pipe(stdin!)
    } else {
      stdin?.end(input)
    }
  }

  #receiveOutput(piece: Buffer): void {
    try {
      if (this.#failure === undefined) this.#options.onOutput?.(piece)
    } catch (error) {
      this.#terminate(error)
    }
    pauseForBacklog(this.#child, this.#options)

    const hasScriptJustEnded = !this.#exit.isLingering && this.#options.isComplete?.()
    if (hasScriptJustEnded) this.#liftTimeout()
  }

  #liftTimeout(): void {
    this.#supervision?.spare()
    clearTimeout(this.#timeout)
    this.#exit.linger()
  }

  /** Throws the reason if the command was terminated. */
  async #awaitRemainingOutput(): Promise<void> {
    await Promise.race([this.#allClosed, sleep(DRAIN_MS, undefined, { signal: this.#drain.signal }).catch(() => {})])
    if (this.#failure !== undefined) throw this.#failure

    const outputWaitMs = this.#exit.isLingering ? 0 : (this.#options.outputWaitMs ?? 0)
    await Promise.race([this.#outputClosed, sleep(outputWaitMs, undefined, { ref: false })])
    // On a busy machine the timers can fire before the event loop has read the pipes.
    await setImmediate()
    // A failure after the exit matters only if `onOutput` may have missed or rejected some output.
    if (this.#failure !== undefined && this.#options.onOutput !== undefined) throw this.#failure
  }

  #terminate(reason: unknown): void {
    this.#failure ??= reason
    // A script is ended by its supervision, once it is no longer awaited.
    if (this.#supervision === undefined) this.#exit.kill()
    else this.#exit.abandon()
  }

  #release(): void {
    this.#drain.abort()
    this.#inputStream?.destroy()
    this.#exit.releaseTimers()
    this.#supervision?.stop()
    this.#child.stdout?.destroy()
    this.#child.stderr?.destroy()
  }
}

function pauseForBacklog(child: ChildProcess, options: RunOptions): void {
  // The wait for output after the exit is limited, so a pause at that point could lose output.
  if (child.exitCode !== null) return
  const backlog = options.backlog?.()
  if (backlog === undefined) return
  child.stdout!.pause()
  void backlog.then(() => child.stdout!.resume())
}
