/* Tries whether an `exec` can carry a file, so that a change learns it before it stops or writes anything. */
import type { Executor } from './command.ts'
import { runScript } from './script.ts'

export interface InputFault {
  /** A terminal also alters the files that a script prints. */
  readonly isTerminal: boolean
  /** The fault and its remedy, as a clause. */
  readonly why: string
}

/** A shell comment, so it is harmless if a shell reads it. */
const INPUT = '#zkops'
const SCRIPT = 'section reached; section waiting; [ -t 0 ] || read -r line; section input "$line"'

const TERMINAL =
  'the exec command allocates a terminal. Remove -t from it. If sudo needs a terminal, add "Defaults:USER !requiretty" to sudoers'
const NO_INPUT = 'the exec command does not forward standard input. Remove -n from ssh'

/** Undefined if input arrives, and also if the host was not reached, which the caller's own script reports. */
export async function probeInput(executor: Executor, signal: AbortSignal): Promise<InputFault | undefined> {
  if (executor.exec === null) return undefined
  const { terminal, sections, failure } = await runScript(executor, SCRIPT, { input: `${INPUT}\n`, signal })
  if (terminal) return { isTerminal: true, why: TERMINAL }
  // An exec that neither forwards nor closes the input keeps the script waiting.
  const isWaiting = sections.length > 0 && failure?.code === 'server.timeout'
  const isLost = failure === undefined ? sections.at(-1)?.detail !== INPUT : isWaiting
  return isLost ? { isTerminal: false, why: NO_INPUT } : undefined
}
