/* Runs a command that may call sudo, and runs it again with the password if sudo has refused to start it without one. */
import { PassThrough } from 'node:stream'
import type { MemberCommand } from '../command.ts'
import type { CommandResult, RunOptions } from '../run.ts'
import { runAsWritten } from '../run-as-written.ts'
import { SudoAttempt } from './attempt.ts'
import { bytesWithoutPrompts, withoutPrompts } from './prompt.ts'

export async function runThroughSudo(command: MemberCommand, options: RunOptions): Promise<CommandResult> {
  const attempt = SudoAttempt.of(command)
  if (attempt === undefined) return runAsWritten(command, options)
  const rewritten = { ...command, ...attempt.invocation }
  const result = await (attempt.mayAsk ? runAnswering(rewritten, attempt, options) : runAsWritten(rewritten, options))
  if (options.hasStarted?.()) return result

  const { retries, problem } = await attempt.afterExit(result.exitCode, result.stderr || result.output)
  if (retries) return runThroughSudo(command, options)
  return problem === undefined ? result : { ...result, stderr: problem, output: problem }
}

/** Holds back the command's own input until the command has started, so that it never mixes with the password. */
async function runAnswering(command: MemberCommand, attempt: SudoAttempt, options: RunOptions): Promise<CommandResult> {
  const { input, hasStarted } = options
  let stdin: PassThrough
  let isReleased = false
  const release = (): void => {
    if (isReleased) return
    isReleased = true
    if (typeof input !== 'function') return void stdin.end(input)
    const source = input().on('error', (error) => stdin.destroy(error))
    stdin.once('close', () => source.destroy())
    source.pipe(stdin)
  }
  const sudoInput = {
    write(password: string): void {
      stdin.write(password)
      // Only a script reports its start, and no other command has input.
      if (hasStarted === undefined) release()
    },
    end: () => stdin.end(),
  }
  const readOutput = attempt.answering(sudoInput)
  const readErrors = attempt.answering(sudoInput)

  const result = await runAsWritten(command, {
    ...options,
    input() {
      stdin = new PassThrough()
      return stdin
    },
    onOutput(piece) {
      if (hasStarted?.()) return options.onOutput?.(piece)
      options.onOutput?.(hasStarted === undefined ? bytesWithoutPrompts(piece) : piece)
      if (hasStarted?.()) release()
      else readOutput(piece)
    },
    onErrorOutput(piece) {
      if (!hasStarted?.()) readErrors(piece)
    },
  })
  const { exitCode, stdout, stderr, output } = result
  return {
    exitCode,
    stdout: bytesWithoutPrompts(stdout),
    stderr: withoutPrompts(stderr),
    output: withoutPrompts(output),
  }
}
