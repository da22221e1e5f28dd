import { printable } from '../render/common/style.ts'
import { interrupted, ZkopsError } from '../support/errors.ts'
import { untilAborted } from '../support/on-abort.ts'
import type { LineSyntax } from '../support/shell-words.ts'
import { StreamCommand } from './base-command.ts'
import { ExitCode, exitCodeOf } from './exit-codes.ts'
import { inputLines, isInteractive, type LineReader } from './terminal/read-lines.ts'

export interface Interpreter extends Pick<LineReader, 'complete'>, Pick<LineSyntax, 'split'> {
  /** The current znode, which the prompt and pwd show. */
  path(): string
  /** Replaces the current znode in the prompt. */
  prompt?(): string
  cd(path: string | undefined): Promise<void>
  /** Runs any line that is not built in. A failure is thrown, or sets `process.exitCode`. */
  evaluate(words: readonly string[], signal: AbortSignal): Promise<void>
  /** The lines of earlier sessions, oldest first. */
  readonly history?: readonly string[]
  remember?(line: string): void
  /** A script ends if one of these commands fails, because its next lines would act on other znodes. */
  readonly essential?: readonly string[]
}

/** Without an answer by then, Tab completes nothing, so that a lost connection does not block the keyboard. */
const COMPLETION_TIMEOUT_MS = 2000

/** A command that reads its own commands from a terminal or a pipe. It has cd, pwd, history, redo and exit built in. */
export abstract class ShellCommand extends StreamCommand {
  // The manifest generator stops at the first base class that declares no static properties, so this class declares
  // one.
  static override enableJsonFlag = false

  private runningLine: AbortController | undefined

  /** In a terminal, the first Ctrl-C ends only the running line. Returns whether the interrupt was handled that way. */
  protected override interruptPart(): boolean {
    if (!isInteractive() || this.runningLine === undefined || this.runningLine.signal.aborted) return false
    this.runningLine.abort(interrupted())
    return true
  }

  /** Runs lines until the input ends or the user exits. A piped script exits with the code of its first failed line. */
  protected async interpret(interpreter: Interpreter): Promise<void> {
    const history = [...(interpreter.history ?? [])]
    const reader: LineReader = {
      history,
      hasFailed: () => Boolean(process.exitCode),
      prompt: () => `${printable(interpreter.prompt?.() ?? interpreter.path())}> `,
      complete: (line) =>
        untilAborted(interpreter.complete(line), AbortSignal.timeout(COMPLETION_TIMEOUT_MS)).catch(() => [[], '']),
    }
    const remember = (verb: string, line: string): void => {
      // The arguments of addauth include a password, so that line is left out of the list for history and redo.
      if (verb !== 'addauth') history.push(line)
      if (isInteractive()) interpreter.remember?.(line)
    }

    let scriptExitCode: number = ExitCode.Ok
    for await (const typedLine of inputLines(reader, this.signal)) {
      process.exitCode = ExitCode.Ok
      const line = expandRedo(typedLine, history)
      const [verb] = interpreter.split(line).words
      if (verb === undefined || verb.startsWith('#')) continue
      if (/^(exit|quit|close)$/.test(verb)) break

      remember(verb, line)
      const exitCode = await this.runLine(interpreter, line, history)
      this.signal.throwIfAborted()
      // A failed line affects the exit code and the later lines only in a script.
      if (process.stdin.isTTY || exitCode === ExitCode.Ok) continue
      if (scriptExitCode === ExitCode.Ok) scriptExitCode = exitCode
      if (interpreter.essential?.includes(verb)) {
        this.note(`The remaining lines were not run, because ${verb} failed.`, 'error')
        break
      }
    }
    // After an abort, the exit code is cleared, because only a command without one exits as interrupted.
    process.exitCode = this.signal.aborted ? undefined : scriptExitCode
  }

  /** Runs one line and returns its exit code. An expected error is printed, so that the shell can continue. */
  private async runLine(interpreter: Interpreter, line: string, history: readonly string[]): Promise<number> {
    this.runningLine = new AbortController()
    const signal = AbortSignal.any([this.signal, this.runningLine.signal])
    const { words, isUnbalanced } = interpreter.split(line)
    const [verb, argument] = words
    try {
      if (isUnbalanced) throw new ZkopsError('usage', 'a word begins with a quote, but does not end with it')
      if (verb === 'cd') await untilAborted(interpreter.cd(argument), signal)
      else if (verb === 'pwd') this.output.write(`${printable(interpreter.path())}\n`)
      else if (verb === 'history') this.output.write(history.map((entry, i) => `${i} - ${printable(entry)}\n`).join(''))
      else if (verb === 'redo') throw new ZkopsError('usage', 'redo takes a number that "history" lists')
      else await interpreter.evaluate(words, signal)
      return Number(process.exitCode)
    } catch (error) {
      if (!(error instanceof ZkopsError) || this.signal.aborted) throw error
      this.output.flush()
      const hint = error.hint === undefined ? '' : `. ${error.hint.replace(/\n */g, ' ')}`
      this.note(printable(error.message + hint), 'error')
      return exitCodeOf(error)
    } finally {
      this.runningLine = undefined
      this.output.flush()
    }
  }
}

/** Replaces "redo NUMBER" with that line of the history, if there is one. */
function expandRedo(line: string, history: readonly string[]): string {
  const historyIndex = /^\s*redo\s+(\d+)\s*$/.exec(line)?.[1]
  return historyIndex === undefined ? line : (history[Number(historyIndex)] ?? line)
}
