import * as Flags from '@oclif/core/flags'
import { printable } from '../render/common/style.ts'
import { attempt, interrupted, ZkopsError } from '../support/errors.ts'
import { untilAborted } from '../support/on-abort.ts'
import type { LineSyntax } from '../support/shell-words.ts'
import { homeDirectory } from '../support/user.ts'
import { StreamCommand } from './base-command.ts'
import { ExitCode, exitCodeOf } from './exit-codes.ts'
import {
  type Destination,
  operatorPosition,
  type SplitLine,
  splitAtOperator,
  wildcardIndex,
} from './shell/operators.ts'
import { inputLines, isInteractive, type LineReader } from './terminal/read-lines.ts'
import type { Sink } from './terminal/stdout.ts'

export interface Interpreter extends Pick<LineReader, 'complete'>, Pick<LineSyntax, 'split' | 'typedWords'> {
  /** The current znode, which the prompt and pwd show. */
  path(): string
  cd(path: string | undefined): Promise<void>
  /** The paths that match the wildcards in a path. */
  expand(pattern: string): Promise<readonly string[]>
  /** Set by --pipes. */
  readonly allowsPipes: boolean
  /** Whether the words are a command that changes something. Undefined if there are no such commands. */
  isChange?(words: readonly string[]): Promise<boolean>
  /** Replaces the current znode in the prompt. */
  prompt?(): string
  /** Runs any line that is not built in. A failure is thrown, or sets `process.exitCode`. */
  evaluate(words: readonly string[], signal: AbortSignal): Promise<void>
  /** The lines of earlier sessions, oldest first. */
  readonly history?: readonly string[]
  remember?(line: string): void
  /** A script ends if one of these commands fails, because its next lines would act on other znodes. */
  readonly essential?: readonly string[]
}

export const PIPES = {
  pipes: Flags.boolean({ summary: 'Allow |, >, >> and wildcards in piped commands, as on a terminal.' }),
}

const NO_PIPES = 'Piped commands need --pipes for |, > and >>. Quote a value that contains spaces.'
const CLEAR_SCREEN = '\x1b[H\x1b[2J'

/** Without an answer by then, Tab completes nothing, so that a lost connection does not block the keyboard. */
const COMPLETION_TIMEOUT_MS = 2000

/** A command that reads its own commands from a terminal or a pipe. It has cd, pwd, history, redo, clear and exit built in. */
export abstract class ShellCommand extends StreamCommand {
  // The manifest generator stops at the first base class that declares no static properties, so this class declares
  // one.
  static override enableJsonFlag = false

  private runningLine: AbortController | undefined

  protected override get output(): Sink {
    return this.redirection?.sink ?? super.output
  }

  /** In a terminal, the first Ctrl-C ends only the running line. Returns whether the interrupt was handled that way. */
  protected override interruptPart(): boolean {
    if (!isInteractive() || this.runningLine === undefined) return false
    // A program such as less takes Ctrl-C itself, any number of times.
    if (this.runningLine.signal.aborted) return this.redirection !== undefined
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
    try {
      // A script may contain names from znodes, which any client can choose, so it needs --pipes to run programs.
      const hasOperators = process.stdin.isTTY || interpreter.allowsPipes
      const { command, destination } = hasOperators ? await splitLine(interpreter, line) : { command: line }
      const run = (runSignal: AbortSignal): Promise<void> =>
        hasOperators
          ? this.runForMatches(interpreter, command, history, runSignal)
          : this.runWords(interpreter, wordsOf(interpreter, command), history, runSignal)
      await (destination === undefined ? run(signal) : this.runRedirected(destination, run, signal))
      const isUnknownOperator = !hasOperators && process.exitCode === ExitCode.Usage
      if (isUnknownOperator && operatorPosition(line, interpreter) !== undefined) this.note(NO_PIPES, 'error')
      return Number(process.exitCode)
    } catch (error) {
      if (!(error instanceof ZkopsError) || this.signal.aborted) throw error
      return this.reportFailure(error)
    } finally {
      this.runningLine = undefined
      this.output.flush()
    }
  }

  private reportFailure(error: ZkopsError): number {
    attempt(() => this.output.flush())
    const hint = error.hint === undefined ? '' : `. ${error.hint.replace(/\n */g, ' ')}`
    this.note(printable(error.message + hint), 'error')
    return exitCodeOf(error)
  }

  /** The exit code is that of the command, or else that of the program. */
  private async runRedirected(
    destination: Destination,
    run: (signal: AbortSignal) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const { openRedirection } = await import('./shell/redirection.ts')
    const redirection = await openRedirection(destination, this.signal)
    this.redirection = redirection
    let isComplete = false
    try {
      await run(AbortSignal.any([signal, redirection.closed]))
      redirection.sink.flush()
      isComplete = !signal.aborted && Number(process.exitCode) <= ExitCode.Findings
    } catch (error) {
      if (!(error instanceof ZkopsError) || this.signal.aborted) throw error
      process.exitCode = this.reportFailure(error)
    } finally {
      const programExitCode = await redirection.finish(isComplete).finally(() => {
        this.redirection = undefined
      })
      process.exitCode ||= programExitCode
    }
  }

  /** Runs the command once for each path that matches its wildcards, or else as it is. */
  private async runForMatches(
    interpreter: Interpreter,
    command: string,
    history: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const words = wordsOf(interpreter, command)
    const index = wildcardIndex(command, interpreter)
    const paths = index === undefined ? [] : await untilAborted(interpreter.expand(words[index]!), signal)
    if (paths.length === 0) return this.runWords(interpreter, words, history, signal)
    if (paths.length === 1) return this.runWords(interpreter, words.with(index!, paths[0]!), history, signal)
    if (this.redirection !== undefined) this.redirection = { ...this.redirection, wantsLines: true }
    for (const path of paths) {
      if (signal.aborted) break
      this.output.write(`${this.stdoutTerminal.style.color.bold(printable(path))}:\n`)
      this.output.flush()
      await this.runWords(interpreter, words.with(index!, path), history, signal)
    }
  }

  private async runWords(
    interpreter: Interpreter,
    words: readonly string[],
    history: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const [verb, argument] = words
    if (verb === 'cd') await untilAborted(interpreter.cd(argument), signal)
    else if (verb === 'pwd') this.output.write(`${printable(interpreter.path())}\n`)
    else if (verb === 'history') this.output.write(history.map((entry, i) => `${i} - ${printable(entry)}\n`).join(''))
    else if (verb === 'redo') throw new ZkopsError('usage', 'redo takes a number that "history" lists')
    else if (verb === 'clear') this.output.write(this.stdoutTerminal.isTTY ? CLEAR_SCREEN : '')
    else await interpreter.evaluate(words, signal)
  }
}

/** Throws `usage`. */
function wordsOf(interpreter: Interpreter, command: string): readonly string[] {
  const { words, isUnbalanced } = interpreter.split(command)
  if (isUnbalanced) throw new ZkopsError('usage', 'a word begins with a quote, but does not end with it')
  return words
}

/** The line of a change is never split, so its value stays a value. Throws `usage`. */
async function splitLine(interpreter: Interpreter, line: string): Promise<SplitLine> {
  const at = operatorPosition(line, interpreter)
  if (at === undefined || (await interpreter.isChange?.(interpreter.split(line.slice(0, at)).words)))
    return { command: line }
  return splitAtOperator(line, at, interpreter, homeDirectory())
}

/** Replaces "redo NUMBER" with that line of the history, if there is one. */
function expandRedo(line: string, history: readonly string[]): string {
  const historyIndex = /^\s*redo\s+(\d+)\s*$/.exec(line)?.[1]
  return historyIndex === undefined ? line : (history[Number(historyIndex)] ?? line)
}
