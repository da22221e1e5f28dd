/* How long a script on a member may take. A longer --timeout extends the limits of all scripts of the command. */
import { MAX_WAIT_MS } from '../../support/limits.ts'

const DEFAULT_MS = 30_000
const MIN_EXEC_MS = 10_000

let allowedMs = 0

export function allowScriptTime(timeoutMs: number): void {
  allowedMs = timeoutMs
}

export const scriptTimeoutMs = (ownMs: number = DEFAULT_MS): number => Math.max(ownMs, allowedMs)

/** The limit for a step that a poll repeats. An `exec` may have to log in first, so it gets more time than a server. */
export const execTimeoutMs = (timeoutMs: number): number => Math.min(MAX_WAIT_MS, Math.max(MIN_EXEC_MS, 2 * timeoutMs))
