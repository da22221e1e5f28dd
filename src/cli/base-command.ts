import { Command } from '@oclif/core/command'
import * as Flags from '@oclif/core/flags'
import { findingText } from '../render/common/findings.ts'
import { writeJson } from '../render/common/json-stream.ts'
import { printable, type Style } from '../render/common/style.ts'
import { onChosenCredentials, onReachedPath } from '../support/choice-notices.ts'
import type { ChosenTarget } from '../support/chosen-target.ts'
import { interrupted, ZkopsError } from '../support/errors.ts'
import { temporaryNameNotes, withArchivePaths } from '../support/extracted-archives.ts'
import type { Finding, Severity } from '../support/finding.ts'
import { type MemberCopy, onMemberCopies } from '../support/member-copies.ts'
import { onAbort } from '../support/on-abort.ts'
import { noProgress, type Progress, type TaskContext } from '../support/progress.ts'
import { setCommandSignal, shutDown } from '../support/shutdown.ts'
import { setSudoPasswordSource } from '../support/sudo-password.ts'
import type { ValueKinds } from '../support/value-kinds.ts'
import { onWarning } from '../support/warn.ts'
import type { InputNeed } from '../target/default-input.ts'
import { type Reaches, Resolver } from '../target/resolver.ts'
import { permissionHint } from './advice/access.ts'
import { completeResult, completeText } from './advice/complete.ts'
import { type Invocation, programWords, selectorOfRejected } from './advice/invocation.ts'
import { otherHostsText, otherMembersText } from './advice/other-members.ts'
import { readingsText } from './advice/readings.ts'
import { extractInputs, rewritingSink } from './archive/inputs.ts'
import { type SelectingFlags, withDefaultInput } from './default-input.ts'
import { describeError } from './error-text.ts'
import { ExitCode } from './exit-codes.ts'
import { type InputFlags, inputOf } from './flags/input.ts'
import type { LiveFlags } from './flags/live.ts'
import { resetStartTime } from './flags/time.ts'
import type { Program, QuickConfig } from './program.ts'
import { abortOnSignals } from './signals.ts'
import { chooseSudoSource, takeSudoVariable } from './sudo-password.ts'
import { exitProcess, isAnyTerminalHungUp } from './terminal/exit.ts'
import { plainProgress, terminalProgress } from './terminal/progress.ts'
import { escapingSink, openSink, type Redirection, type Sink, writeAll } from './terminal/stdout.ts'
import { type Terminal, terminalOf } from './terminal/terminal.ts'

const STDOUT_FD = 1
const STDERR_FD = 2

/** From the most to the least severe. */
const LOG_LEVELS = ['error', 'warning', 'info'] as const
/** Output formats that do not escape control characters in data. */
const RAW_FORMATS = ['csv', 'toolkit', 'prometheus']

/** The errors and refusals that another login may resolve. */
const DENIAL_CODES = [
  'input.not-readable',
  'server.no-auth',
  'server.session-closed-require-sasl',
  'server.tls',
  'refused.permission',
  'refused.not-authorised',
]

/** The errors that a login itself may cause. */
const LOGIN_CODES = ['server.tls', 'server.auth-failed', 'environment.kerberos']
/** The commands that do the work of zkCli.sh, and so connect as it does. */
const ZNODE_COMMANDS = /^(znode|inspect)\b/

export type OutputFlags = Readonly<{
  'log-level'?: Severity
  verbose?: boolean
  format?: string
  quiet?: boolean
  changes?: boolean
}>

/** Such runs must print no extra line, because cron mails every line, and a monitor reads the first. */
const isUnattended = ({ quiet, changes, format }: OutputFlags): boolean =>
  quiet === true || changes === true || format === 'nagios' || format === 'prometheus'

/**
 * The base of all commands: global flags, output of results, findings and errors, exit codes, progress and
 * cancellation. A command parses its arguments, calls one operation, prints with a renderer and returns the result,
 * which `--json` prints.
 */
export abstract class ZkopsCommand extends Command {
  static override enableJsonFlag = true

  // oclif copies these three into the manifest. An argument is referred to as `name`, a flag as `--name`.
  /** The commands under SEE ALSO, as they are typed. */
  static related: readonly string[] = []
  /** What the shell completes for each argument or flag whose name or placeholder does not imply it. */
  static completion: ValueKinds = {}
  /** The arguments and flags that may be a path in an archive. The command must not modify these inputs. */
  static archiveInputs: readonly string[] = []

  static override baseFlags = {
    // oclif's own --json flag (enableJsonFlag) joins these in the help's global section
    verbose: Flags.boolean({ summary: 'Also print notes, passed checks and repeated lines.', helpGroup: 'GLOBAL' }),
    'no-color': Flags.boolean({ summary: 'Disable colored output (same as NO_COLOR).', helpGroup: 'GLOBAL' }),
    'no-progress': Flags.boolean({ summary: 'Hide progress on stderr.', helpGroup: 'GLOBAL' }),
    'log-level': Flags.option({
      summary: 'Lowest severity of findings and messages printed to stderr.',
      options: LOG_LEVELS,
      default: 'info',
      env: 'ZKOPS_LOG_LEVEL',
      helpGroup: 'GLOBAL',
    })(),
  }

  /**
   * Whether the command exits when stdout is closed, as a listing does in `| head`. All other commands discard their
   * output and finish, so that a change is not interrupted and the exit code reflects its result.
   */
  protected exitsOnClosedPipe = false
  protected isOutputClosed = false
  /** Whether the command keeps reading files of this host as they grow, which --sudo cannot do for it. */
  protected followsFiles = false
  /** The server that was found on this host or at an address. */
  protected chosenTarget: ChosenTarget | undefined
  protected hasAnnouncedTarget = false
  protected targets = new Resolver(undefined, ZNODE_COMMANDS.test(this.id ?? '') ? 'all' : 'login')
  private readonly reachedPaths = new Set<string>()
  private readonly copies: MemberCopy[] = []
  private sudoVariable: string | undefined
  private exitsAfterOutput = false
  protected isTextOutput = true
  protected isInShell = false
  protected redirection: Redirection | undefined

  private readonly controller = new AbortController()
  private sink: Sink | undefined
  /** Color and progress are read from argv directly, so that they also apply if parsing fails. */
  private globals: { color: boolean; progress: boolean; verbose: boolean; logLevel: Severity } = {
    color: !this.argv.includes('--no-color'),
    progress: !this.argv.includes('--no-progress'),
    verbose: false,
    logLevel: 'info',
  }

  /** Fires on the first SIGINT, SIGTERM or SIGHUP; operations stop, clean up and throw `interrupted()`. */
  protected get signal(): AbortSignal {
    return this.controller.signal
  }

  protected get program(): Program {
    return (this.config as unknown as QuickConfig).program
  }

  /** Runs the command as the whole program. Command.run() would load oclif's full configuration. */
  runAlone(): Promise<unknown> {
    return this._run()
  }

  /** Runs the command as one line of a shell, which owns the signals, the process and the target. Sets `process.exitCode`. */
  async runInShell(signal: AbortSignal, targets: Resolver, redirection?: Redirection): Promise<void> {
    this.targets = targets
    this.redirection = redirection
    this.sink = redirection?.sink
    onAbort(signal, () => this.controller.abort(interrupted()))
    this.isInShell = true
    resetStartTime()
    try {
      const result = await this.run()
      if (this.jsonEnabled()) this.logJson(result)
    } catch (error) {
      const isCutShort = this.signal.aborted && redirection?.closed.aborted
      if (!isCutShort) await this.catch(error)
    } finally {
      this.sink?.flush()
    }
  }

  /** Returns whether Ctrl-C has ended only a part of the command's work, so that the command continues. */
  protected interruptPart(): boolean {
    return false
  }

  // Skips oclif's init, which only sets a user agent and prints deprecation notes from the full configuration.
  protected override async init(): Promise<void> {
    this.sudoVariable = takeSudoVariable()
    setCommandSignal(this.signal)
    abortOnSignals(this.controller, () => this.interruptPart())
    onWarning((text) =>
      this.note(`${this.stderrTerminal.style.color.yellow('warning:')} ${printable(this.advice(text))}`, 'warning'),
    )
  }

  // oclif's generic signature of parse() cannot be expressed here, so the override reuses its type.
  protected override parse: Command['parse'] = async (options, argv) => {
    const { args: declaredArgs, flags, baseFlags, strict, enableJsonFlag } = (options ?? this.ctor) as Command.Class
    // A missing argument must not be read from stdin, which may be a script or the input of a shell loop.
    const args = Object.fromEntries(
      Object.entries(declaredArgs).map(([name, arg]) => [name, { ...arg, ignoreStdin: true }]),
    )
    // The fields are listed because oclif spreads the class, which drops inherited properties.
    const input = { args, flags, baseFlags, strict, enableJsonFlag }
    const output = await super.parse(input as unknown as typeof options, argv).catch((error) => {
      this.targets.begin(selectorOfRejected(this.argv))
      throw error
    })

    const parsedFlags = output.flags as OutputFlags & SelectingFlags & LiveFlags
    const { 'log-level': logLevel = 'info', verbose = false, format = '' } = parsedFlags
    this.globals = { ...this.globals, verbose, logLevel }
    this.isTextOutput = !this.jsonEnabled() && ['', 'text'].includes(format)
    this.targets.begin(parsedFlags, (target) => this.recordTarget(target, parsedFlags))
    onChosenCredentials((description) => this.noteChoice(description, parsedFlags))
    onReachedPath((description) => this.recordPath(description, parsedFlags))
    onMemberCopies((copies) => this.copies.push(...copies))
    this.targets.selectMember(parsedFlags.member)
    // The lines of a shell share the password of the shell.
    if (!this.isInShell) await this.chooseSudoPassword(parsedFlags)

    if (RAW_FORMATS.includes(format) && process.stdout.isTTY) this.sink = escapingSink(this.output)
    // An input in an archive is extracted to a temporary file. The output shows its path in the archive instead.
    const { archiveInputs } = this.constructor as typeof ZkopsCommand
    await extractInputs(archiveInputs, output, this.signal, () => this.progress)
    this.sink = rewritingSink(this.output, this.jsonEnabled() || format === 'jsonl' ? 'json' : 'text')
    return output
  }

  private async chooseSudoPassword(flags: OutputFlags & LiveFlags): Promise<void> {
    const command = isUnattended(flags) ? undefined : this.controller
    const file = flags['sudo-password-file']
    setSudoPasswordSource(await chooseSudoSource({ file, variable: this.sudoVariable, command }))
  }

  /** Tells the user, once, about a target that the command line does not name. */
  protected recordTarget(target: ChosenTarget, flags: OutputFlags): void {
    const isFirstTarget = this.chosenTarget === undefined
    if (target.isImplicit && isFirstTarget) this.hasAnnouncedTarget = this.noteChoice(target.description, flags)
    this.chosenTarget = target
  }

  /** Names each local path once. The files of a server that was found on this host have been announced with it. */
  private recordPath(description: string, flags: OutputFlags): void {
    if (this.chosenTarget === undefined && !this.reachedPaths.has(description)) this.noteChoice(description, flags)
    this.reachedPaths.add(description)
  }

  /** Returns false if the command is meant to be silent. */
  private noteChoice(description: string, flags: OutputFlags): boolean {
    if (isUnattended(flags) || this.isInShell) return false
    this.note(`Using ${printable(description)}.`)
    return true
  }

  /** The ensemble that the flags select, with its credentials. Throws like `Resolver.live`. */
  protected async target(flags: LiveFlags, reaches?: Reaches): ReturnType<Resolver['live']> {
    const { liveOptions } = await import('./flags/live.ts')
    return this.targets.live({ ...liveOptions(flags), reaches })
  }

  /** Adds the flags of the default input, unless a flag or one of `paths` names an input. */
  protected withDefaultInput<Flags extends SelectingFlags>(
    flags: Flags,
    paths: readonly (string | undefined)[],
    need: InputNeed,
  ): Promise<Flags> {
    return withDefaultInput(flags, paths, need, this.targets)
  }

  /** Converts the flags to options for `openInput` and the readers. */
  protected input(flags: InputFlags): ReturnType<typeof inputOf> & TaskContext {
    return { ...inputOf(flags, this.targets), signal: this.signal, progress: this.progress }
  }

  /** The progress and cancellation options of an operation. */
  protected get context(): TaskContext {
    return { progress: this.progress, signal: this.signal }
  }

  protected get stdoutTerminal(): Terminal {
    const terminal = terminalOf(this.redirection === undefined ? process.stdout : {}, this.globals)
    return { ...terminal, style: { ...terminal.style, advice: (text) => this.advice(text) } }
  }

  protected get stderrTerminal(): Terminal {
    return terminalOf(process.stderr, this.globals)
  }

  private get invocation(): Invocation {
    const { selection, member, access } = this.targets
    return {
      command: this.id ?? '',
      argv: this.argv,
      takesSudo: this.ctor.flags?.sudo !== undefined && !this.followsFiles,
      program: programWords(process.env),
      selection,
      member,
      ...access,
      copies: this.copies,
    }
  }

  /** Completes the advice in a result for this run. `present`, `report` and --json do so by themselves. */
  protected completed<Result>(result: Result): Result {
    return completeResult(result, this.invocation)
  }

  protected advice(text: string): string {
    return completeText(text, this.invocation)
  }

  /** Prints the text form of a bounded result. Does nothing under `--json`. */
  protected print(text: string): void {
    if (!this.jsonEnabled()) this.output.write(text)
  }

  /** Prints the text form of a result, and returns the result for `--json`. */
  protected present<Result>(result: Result, render: (result: NoInfer<Result>, style: Style) => string): Result {
    if (!this.jsonEnabled()) this.print(render(this.completed(result), this.stdoutTerminal.style))
    return result
  }

  /** The buffered stdout, which stream commands write to directly. */
  protected get output(): Sink {
    this.sink ??= openSink(STDOUT_FD, () => {
      this.isOutputClosed = true
      if (this.exitsOnClosedPipe && !this.signal.aborted) exitProcess(process.exitCode ?? ExitCode.Ok)
    })
    return this.sink
  }

  /** Prints a line to stderr, unless `--log-level` suppresses it. */
  protected note(text: string, severity: Severity = 'info'): void {
    if (LOG_LEVELS.indexOf(severity) <= LOG_LEVELS.indexOf(this.globals.logLevel)) {
      writeAll(STDERR_FD, Buffer.from(`${withArchivePaths(text)}\n`))
    }
  }

  /** Prints a stream command's findings to stderr. A bounded result contains its own findings. */
  protected report(findings: readonly Finding[]): void {
    const { style } = this.stderrTerminal
    for (const finding of this.completed(findings)) this.note(findingText(finding, style).trimEnd(), finding.severity)
  }

  /** Like `report`, but flushes stdout first so that the findings follow the output. */
  protected reportAfterOutput(findings: readonly Finding[]): void {
    this.sink?.flush()
    this.report(findings)
  }

  /** Prints the same command with root, if that may resolve the error or refusal with this code and text. */
  protected suggestAccess(code: string, text = ''): void {
    const hint = permissionHint(code, text, this.invocation)
    this.sink?.flush()
    if (hint !== undefined) this.note(`→ ${printable(hint)}`, 'error')
  }

  /** Prints the same command with or without the credentials of zkCli.sh, if that may resolve the failure with this code. */
  protected async suggestLogin(code: string): Promise<void> {
    if (this.targets.hasDefaultLogin && LOGIN_CODES.includes(code)) {
      const { anonymousText } = await import('./advice/host-credentials.ts')
      return this.note(`→ ${printable(anonymousText(this.invocation))}`, 'error')
    }
    if (!DENIAL_CODES.includes(code) || !('host-credentials' in this.ctor.flags)) return
    const offer = await this.targets.credentialOffer(code === 'server.tls' ? 'tls' : 'login')
    if (offer === undefined) return
    const { offerText } = await import('./advice/host-credentials.ts')
    this.note(`→ ${printable(offerText(offer, this.invocation))}`, 'error')
  }

  /** Says that the result covers only this host, if an address would reach further members and the user named none. */
  protected noteOtherHosts({ connect, member }: SelectingFlags): void {
    if (connect !== undefined || member !== undefined) return
    this.noteCoverage(otherHostsText(this.invocation))
  }

  /** Says that the result covers one member, if the command has chosen it. `flags` include the default input. */
  protected noteOtherMembers(typedFlags: SelectingFlags, flags: SelectingFlags): void {
    if (typedFlags.member !== undefined || typeof flags.member !== 'number') return
    this.noteCoverage(otherMembersText(flags.member, this.invocation))
  }

  /** The note follows a result in text, so that a job which discards stdout sends no mail for it. */
  protected noteCoverage(text: string | undefined): void {
    if (text === undefined) return
    const lines = text.split('\n').map(printable).join('\n')
    if (this.isTextOutput) this.print(`${lines}\n`)
    else this.note(lines)
  }

  /** Call this if a member did not respond: its DNS lookup may hang and keep the process alive. */
  protected exitAfterOutput(): void {
    this.exitsAfterOutput = true
  }

  protected get progress(): Progress {
    if (!this.globals.progress) return noProgress
    // Ignore write errors on stderr, so that a closed pipe does not crash the command.
    if (process.stderr.listenerCount('error') === 0) process.stderr.on('error', () => {})
    return process.stderr.isTTY ? terminalProgress(process.stderr) : plainProgress(process.stderr)
  }

  protected override logJson(json: unknown): void {
    // oclif calls this after finally(), so the output has to be flushed here.
    writeJson(this.completed(json), this.output.write)
    this.output.flush()
  }

  protected override async catch(thrown: unknown): Promise<unknown> {
    // Any error from a cancelled operation is reported as an interruption.
    const error = this.signal.aborted ? interrupted() : thrown
    const { id: command, argv, ctor: usage } = this
    const { exitCode, json, text } = describeError(error, {
      bin: this.config.bin,
      command,
      argv,
      usage,
      hasTarget: this.chosenTarget !== undefined,
      advice: (text, userText) => completeText(text, { ...this.invocation, userText }),
      repeat: (readings) => readingsText(readings, this.invocation),
    })
    process.exitCode = exitCode
    // The error has to reach stderr even if stdout is closed.
    this.exitsOnClosedPipe = false
    if (this.jsonEnabled()) this.logJson(json)
    this.sink?.flush()
    writeAll(STDERR_FD, Buffer.from(withArchivePaths(text(this.stderrTerminal.style))))
    this.suggestAccess(json.error.code, error instanceof ZkopsError ? `${error.message} ${error.hint}` : '')
    await this.suggestLogin(json.error.code)
    return undefined
  }

  /** The notes explain the paths in suggested commands, which are printed only if there is a problem. */
  protected noteTemporaryNames(): void {
    this.sink?.flush()
    const notes = temporaryNameNotes()
    if (process.exitCode) for (const text of notes) this.note(printable(text))
  }

  protected override async finally(_error: Error | undefined): Promise<void> {
    this.noteTemporaryNames()
    await shutDown()
    if (this.exitsAfterOutput) setImmediate(() => process.exit())
    // Exit explicitly, because a pending read would keep the process alive.
    // Work that finished before the signal arrived keeps its exit code.
    if (this.signal.aborted) exitProcess(process.exitCode ?? ExitCode.Interrupted)
    else if (isAnyTerminalHungUp()) exitProcess(process.exitCode ?? ExitCode.Ok)
  }
}

/**
 * A command whose output is a stream of records or a full-screen view. `--json` prints one document for a bounded
 * result, so these commands reject it and suggest an alternative.
 */
export abstract class StreamCommand extends ZkopsCommand {
  static override enableJsonFlag = false

  protected override exitsOnClosedPipe = true

  /** The flag to suggest instead of `--json`. */
  protected readonly jsonAlternative: string = '--format jsonl'

  protected override async init(): Promise<void> {
    await super.init()
    const end = this.argv.indexOf('--')
    const optionWords = end === -1 ? this.argv : this.argv.slice(0, end)
    if (!optionWords.includes('--json')) return
    const name = this.id?.replaceAll(':', ' ')
    throw new ZkopsError('usage.stream', `${name} writes a stream, so it takes no --json: use ${this.jsonAlternative}`)
  }
}

/** An example that runs the command itself with `args`. Help and the manual fill in the program and command names. */
export function example(description: string, args?: string): { description: string; command: string } {
  return { description, command: `<%= config.bin %> <%= command.id %>${args === undefined ? '' : ` ${args}`}` }
}
