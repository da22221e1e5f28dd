/*
 * Decides whether a log record means that a server failed to start. Many messages are fatal during startup and
 * survivable later, so the answer depends on the state of the run, which is the server process that wrote the record.
 * That state is undefined if the log has shown none yet. In a match, `header` is the first line of the record, and
 * `line` is the one that matched the rule, which may be in a stack trace.
 */

import type { Run } from './events.ts'
import { type Match, recordLines } from './evidence.ts'
import { levelOf } from './record.ts'
import { MAIN_THREAD_DIED } from './rules/fatal.ts'
import { ABORT } from './rules/start.ts'

const FATAL_KINDS: ReadonlySet<string> = new Set(['start-failed', 'fatal-error', 'out-of-memory'])
const LOAD_FAILED = /exiting abnormally|Unable to load database/
const STARTING_FRAME = /at \S*(?:ZooKeeperServerMain|QuorumPeerMain)\.(?:main|runFromConfig)/

/** `isLaunching` is true between the start script's banner and the first log record. */
export function isStartFailure({ state }: Run, match: Match, isLaunching: boolean): boolean {
  const { rule, header, line } = match
  const matchesLoggedMessage = line === header && header.isStamped
  if (matchesLoggedMessage && !FATAL_KINDS.has(rule.kind)) return false
  if (isLaunching) return true
  const isRunning = state !== undefined && state !== 'start' && state !== 'start-failed'
  if (isRunning) {
    // A running member that fails to reload its data exits in the same way as one that fails at startup.
    return rule.kind === 'start-failed' && (lacksHeapForData(match) || LOAD_FAILED.test(header.text))
  }
  return abortsStartup(match, { isKnownToBeStarting: state !== undefined })
}

/** Whether a record is fatal for a run that has not finished starting, or whose state is unknown. */
function abortsStartup(match: Match, { isKnownToBeStarting }: { readonly isKnownToBeStarting: boolean }): boolean {
  const { rule, header } = match
  if (LOAD_FAILED.test(header.text)) return true
  // The main thread of a standalone server keeps running after startup, and can throw an OutOfMemoryError later.
  if (rule.kind === 'out-of-memory') return isKnownToBeStarting
  if (isFatalStartError(match) || mainThreadThrew(match)) return true
  // A failed snapshot write logs "Severe unrecoverable error" both at startup and later.
  return isKnownToBeStarting && ABORT.test(header.text)
}

function lacksHeapForData({ rule }: Match): boolean {
  return rule.code === 'data.heap'
}

function isFatalStartError(match: Match): boolean {
  const { rule, header } = match
  if (rule.kind !== 'start-failed') return false
  // A line without a timestamp has not passed through the logger: it is the last output of the JVM or the launcher.
  return !header.isStamped || lacksHeapForData(match) || ABORT.test(header.text)
}

function mainThreadThrew(match: Match): boolean {
  const { rule, header } = match
  if (MAIN_THREAD_DIED.test(header.text)) return true
  // A quorum member logs this trace, and continues to start without its AdminServer.
  if (rule.code === 'diagnose.admin-port-in-use') return false
  // A trace whose first line was cut off still shows that the main class threw it.
  const isBareTrace = levelOf(header.text) === undefined
  return isBareTrace && recordLines(match).some((text) => STARTING_FRAME.test(text))
}
