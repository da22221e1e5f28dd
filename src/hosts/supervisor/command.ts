/* Runs a command of a supervisor, and explains its failure. */
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { type Executor, type MemberCommand, memberCommand } from '../../net/remote/command.ts'
import { type CommandResult, lastLines, runCommand } from '../../net/remote/run.ts'
import { refuseLiteralSecret } from '../../net/remote/written-secret.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { MemberAction, Verb } from './model.ts'
import { resetFailedCommand } from './systemctl.ts'

/** The member that commands act on, and the time limit of each. */
export interface HostRoute {
  readonly executor: Executor
  readonly timeoutMs: number
}

/** A command was killed or lost its connection, so its exit code does not show whether it has had its effect. */
export class CutShortError extends ZkopsError {}

/** The exit code of systemctl for a start that failed or was refused. */
const JOB_FAILED = 1
const SIGNAL_EXIT_BASE = 128
/** The number of lines from the end of a failed command's output that its error shows. */
const HINT_LINES = 3

/**
 * Throws `usage` if the command contains a secret, or a placeholder without a value.
 *
 * A systemd unit that has reached its start limit refuses manual starts too, and systemctl then reports the last exit
 * instead of the limit. The limit is reset only after a failed start, because sudo may not allow that.
 */
export function commandAction(verb: Verb, written: ServerCommand, { executor, timeoutMs }: HostRoute): MemberAction {
  const resolveCommand = (text: string): MemberCommand =>
    memberCommand({ ...written, command: text }, executor.exec, executor)
  const command = resolveCommand(written.command)
  refuseLiteralSecret(command.text)
  const resetCommand = resetFailedCommand(written.command)
  return {
    verb,
    text: command.text,
    reboots: /\b(reboot|shutdown)\b/.test(written.command),
    async run(signal) {
      const options = { timeoutMs, signal }
      let result = await runCommand(command, options)
      const advice: string[] = []
      if (result.exitCode === JOB_FAILED && resetCommand !== undefined) {
        const resetResult = await runCommand(resolveCommand(resetCommand), options)
        if (resetResult.exitCode === 0) result = await runCommand(command, options)
        else advice.push('If the unit has reached its start limit, run "systemctl reset-failed" on it as root.')
      }
      if (result.exitCode !== 0) throw commandError(command.text, result, advice)
    },
  }
}

function commandError(text: string, result: CommandResult, advice: readonly string[]): ZkopsError {
  const { exitCode, stderr, output } = result
  const exitText = exitCode === null ? 'was terminated by a signal' : `failed with exit code ${exitCode}`
  // Standard output may have a login banner, so only stderr is shown for systemctl. Other commands keep both streams,
  // because some start scripts print their errors to standard output.
  const printed = /systemctl /.test(text) && stderr.trim() !== '' ? stderr : output
  const lines = printed.trim().split(/\r?\n/).slice(-HINT_LINES)
  const hint = [...lines, ...advice].join('\n').trim() || undefined
  const ErrorClass = isCutShort(result) ? CutShortError : ZkopsError
  return new ErrorClass('stopped.command', `${text} ${exitText}`, { hint })
}

const NEVER_CONNECTED = /permission denied|could not resolve|connect to host|host key verification/i

const CONNECTION_LOST = /closed by remote|connection (lost|reset)|broken pipe/i

/**
 * Whether the command was killed or lost its connection. ssh then exits with 255, and a shell reports a signal as 128
 * plus its number. Other tools report a lost connection only in their output.
 */
function isCutShort({ exitCode, output }: CommandResult): boolean {
  const outputTail = lastLines(output)
  // ssh also exits with 255 if it cannot connect, but the command has then certainly not run.
  if (NEVER_CONNECTED.test(outputTail)) return false
  return exitCode === null || exitCode > SIGNAL_EXIT_BASE || CONNECTION_LOST.test(outputTail)
}

/** The action for a command that zkops has derived. Unlike `commandAction`, it does not expand placeholders. */
export function derivedAction(verb: Verb, command: MemberCommand, route: HostRoute): MemberAction {
  const { timeoutMs } = route
  return {
    verb,
    text: command.text,
    async run(signal) {
      const result = await runCommand(command, { timeoutMs, signal })
      if (result.exitCode !== 0) throw commandError(command.text, result, [])
    },
  }
}

/** Replaces an action's `run` with one that calls the original as `inner`. The plan shows `note` after the command. */
export function wrapped(
  action: MemberAction | undefined,
  note: string | undefined,
  run: (inner: () => Promise<void>, signal: AbortSignal) => Promise<void>,
): MemberAction | undefined {
  if (action === undefined) return undefined
  return {
    ...action,
    text: note === undefined ? action.text : `${action.text} (${note})`,
    run: (signal) => run(() => action.run(signal), signal),
  }
}
