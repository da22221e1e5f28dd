/* The end of a command. zkops waits for its children, because in a container its own process 1 may not reap them. */

import type { ChildProcess } from 'node:child_process'
import { withTimeout } from './with-timeout.ts'

const EXIT_WAIT_MS = 2000

type Step = () => Promise<unknown>

const steps: Step[] = []

let signal: AbortSignal | undefined

export function setCommandSignal(next: AbortSignal | undefined): void {
  signal = next
}

/** Cancels work that belongs to the whole command, and whose result several operations share. */
export const commandSignal = (): AbortSignal => signal ?? new AbortController().signal

/** The steps run once, in the reverse order of their registration. */
export function onShutdown(step: Step): void {
  if (!steps.includes(step)) steps.push(step)
}

export async function shutDown(): Promise<void> {
  while (steps.length > 0) await steps.pop()!()
}

/** Closes the input of a child, and waits briefly for its exit. */
export async function closeAndWait(child: ChildProcess): Promise<void> {
  child.stdin?.end()
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return
  await withTimeout(new Promise((resolve) => child.once('exit', resolve)), EXIT_WAIT_MS)
}
