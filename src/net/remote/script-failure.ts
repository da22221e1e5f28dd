/*
 * Explains why a member's `exec` ended before its script did. The "frame" is the pair of marked lines around the
 * script's output (frame.ts): if it has opened, the script arrived unaltered and began to run.
 */

import { SUDO_EXEC } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Executor } from './command.ts'
import type { FrameReader } from './frame.ts'
import { type CommandResult, lastLines } from './run.ts'
import { execTimeoutMs } from './time-limit.ts'

/** The `exec` has changed the quoting or the output of a command. */
export class QuotingError extends ZkopsError {}

/** The pod or container that `exec` enters does not exist. */
export class MissingContainerError extends ZkopsError {}

const NOT_FOUND = 127

export interface FailureContext {
  readonly signal: AbortSignal
  /** The name of the executor in messages. */
  readonly name?: string
  /** The arguments of the container engine that start a temporary container for the script. */
  readonly temporary?: readonly string[] | undefined
}

export const executorName = ({ id }: Executor, { name }: FailureContext): string =>
  name ?? `the exec command of server ${id}`

/** An `exec` that has ended before the end of its script's frame. */
interface IncompleteRun {
  readonly outcome: CommandResult
  readonly reader: FrameReader
  readonly mark: string
}

export async function explainIncompleteFrame(
  executor: Executor,
  { outcome, reader, mark }: IncompleteRun,
  options: FailureContext,
): Promise<ZkopsError> {
  const unusable = (problem: string, hint: string): ZkopsError =>
    new ZkopsError('refused.executor', `${executorName(executor, options)} does not ${problem}`, { hint })

  // A shell that receives the quoted script treats it as the name of a program.
  if (outcome.exitCode === NOT_FOUND && executor.exec?.includes('{command}') && outcome.stderr.includes(mark)) {
    const hint = 'Remove {command} from exec: it is needed only where a second shell splits the arguments, as with ssh.'
    return unusable('remove the quotes around {command}', hint)
  }
  if (outcome.exitCode !== 0) {
    // The output of the script itself is never shown, because it may contain secrets.
    const lastOutput = lastLines(outcome.stderr) || (reader.isOpen ? '' : lastLines(reader.text()))
    return execFailure(executor, lastOutput || `exit code ${outcome.exitCode}`, options)
  }
  if (reader.isOpen) {
    const hint = 'Retry. If this happens again, remove whatever filters the output of exec.'
    return unusable('preserve the output of a command: it was cut off', hint)
  }
  const message = `${executorName(executor, options)} does not preserve the quoting or the output of a command`
  return new QuotingError('refused.executor', message, {
    hint: `For ssh, which splits its arguments again, use "exec: ssh {host}" or "${SUDO_EXEC}".`,
  })
}

/** The platform of a pod or container may know a better reason than `why`. */
async function execFailure(executor: Executor, why: string, options: FailureContext): Promise<ZkopsError> {
  if (options.temporary !== undefined) {
    return new ZkopsError('stopped.command', `the temporary container of server ${executor.id} failed: ${why}`)
  }
  const { askPlatform } = await import('../platform/ask.ts')
  const platform = await askPlatform(executor, why, { timeoutMs: execTimeoutMs(0), signal: options.signal })
  const message = `${executorName(executor, options)} failed: ${platform?.reason ?? why}`
  const ExecError = platform?.state === 'missing' ? MissingContainerError : ZkopsError
  return new ExecError('stopped.command', message, { hint: platform?.remedy })
}
