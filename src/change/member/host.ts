/* Runs the shell functions of templates/exec/put.sh on a member. */

import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { lastLines } from '../../net/remote/run.ts'
import { packagedScript, runScript, type ScriptOptions } from '../../net/remote/script.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { OldFile } from '../files/undo-bundle.ts'

/** A member's two data directories, and the way to reach them. */
export interface DataHost {
  readonly executor: Executor
  readonly dataDir: string
  readonly dataLogDir: string
  /** The content of the lease, once it is held. */
  readonly lease?: string
}

export type Attributes = Pick<OldFile, 'uid' | 'gid' | 'mode'>

export interface HostScript extends Pick<ScriptOptions, 'input' | 'timeoutMs'> {
  readonly lines: readonly string[]
}

const TIMEOUT_MS = 300_000
/** The errors that the exit codes of the scripts stand for. */
const ERROR_BY_EXIT_CODE = { 3: 'refused.moved', 4: 'refused.busy', 5: 'stopped.purge' } as const
/** The arguments of the shell functions for an owner and a mode. */
export const ownerAndMode = ({ uid, gid, mode }: Attributes): readonly string[] => [`${uid}:${gid}`, mode.toString(8)]

/**
 * Runs the lines on the member, and stops at the first command that fails. Throws `refused.moved`, `refused.busy`,
 * `stopped.*` and the failures of `exec`.
 */
export async function runOnHost(host: DataHost, script: HostScript, signal: AbortSignal): Promise<readonly Section[]> {
  const { executor, dataDir, dataLogDir, lease = '' } = host
  const { lines, input, timeoutMs = TIMEOUT_MS } = script
  const program = [packagedScript('put'), 'set -e', ...lines].join('\n')
  const result = await runScript(executor, program, { args: [lease, dataDir, dataLogDir], input, timeoutMs, signal })
  // Without the script's exit code, it is unknown how far it got, so the failure must not count as a refusal.
  if (result.failure !== undefined) {
    throw new ZkopsError('stopped.command', result.failure.message, { hint: result.failure.hint })
  }
  if (result.exitCode === 0) return result.sections
  const message = `cannot change the files of server ${executor.id}: ${lastLines(result.stderr)}`
  throw new ZkopsError(
    ERROR_BY_EXIT_CODE[result.exitCode as keyof typeof ERROR_BY_EXIT_CODE] ?? 'stopped.output',
    message,
  )
}
