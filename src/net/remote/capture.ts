/* Captures the end of the output of a command such as `kubectl logs`. */
import { isCode } from '../../support/errors.ts'
import type { MemberCommand } from './command.ts'
import { tail } from './output-tail.ts'
import { lastLines, runCommand } from './run.ts'

export interface Limits {
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

export interface Output {
  /** One character per byte. */
  readonly text: string
  /** Why the command failed or was terminated. Any output up to that point is kept. */
  readonly problem: string | undefined
  readonly timedOut?: boolean
  /** The standard error of a command that has exited. */
  readonly errors?: string | undefined
}

const OUTPUT_WAIT_MS = 2000

/** If the output exceeds `maxBytes`, the oldest part is dropped. */
export async function capture(
  command: MemberCommand,
  { timeoutMs, signal }: Limits,
  maxBytes: number,
): Promise<Output> {
  const { add: onOutput, chunks } = tail(maxBytes)
  let timedOut = false
  let errors: string | undefined
  const problem = await runCommand(command, { timeoutMs, signal, onOutput, outputWaitMs: OUTPUT_WAIT_MS }).then(
    ({ exitCode, stderr, stdout }) => {
      errors = stderr
      if (exitCode === 0) return undefined
      const cause = lastLines(stderr) || lastLines(String(stdout)) || `exit code ${exitCode}`
      return `${command.text} failed: ${cause}`
    },
    (error: Error) => {
      timedOut = isCode(error, 'server.timeout')
      if (isCode(error, 'server.timeout', 'environment.command')) return error.message
      throw error
    },
  )
  return { text: Buffer.concat(chunks).toString('latin1'), problem, timedOut, errors }
}
