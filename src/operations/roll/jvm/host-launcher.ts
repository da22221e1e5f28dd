/* Runs the launcher of a member's host up to its call of Java, as the service's user and with its environment. */

import { posix } from 'node:path'
import type { Route } from '../../../ensemble/supervisor/command.ts'
import { askHost } from '../../../ensemble/supervisor/host.ts'
import { withEnvironment } from '../../../ensemble/survey/flags.ts'
import type { Survey } from '../../../ensemble/survey/model.ts'
import { packagedScript } from '../../../net/remote/script.ts'
import { call } from '../../../support/shell-words.ts'
import { type Caller, callerOf, parseVariables, readText } from './caller.ts'
import type { Carrier, FlagFile, FlagLauncher, JavaCommand, Texts } from './launcher.ts'
import { isObstacle, type Obstacle } from './launcher.ts'
import { assignsVariable, commandCarriers, expandedCommand, extendsVariable, type Variables } from './service.ts'
import { appendToShell } from './text.ts'

/** `java` is a unit that calls Java itself, and `debian` the init script of Debian's package. */
interface Program {
  readonly kind: 'zookeeper' | 'kafka' | 'debian' | 'java'
  readonly path: string
}

interface LauncherTrace {
  readonly command: JavaCommand | undefined
  /** The shell files that the launcher reads, in order. */
  readonly sourced: readonly string[]
  /** Those that zkEnv.sh provides for the operator's settings. */
  readonly settings: readonly string[]
}

interface LauncherHost {
  readonly program: Program
  readonly caller: Caller
  readonly survey: Survey
  readonly route: Route
  readonly signal: AbortSignal
}

const MAIN_CLASS = /org\.apache\.zookeeper\.server\.\S*Main/
const SHELL_WORD = /(?:[^\s"']|"[^"]*"|'[^']*')+/g
const DAEMON_OPTION = /(?<!\S)-daemon(?!\S)/g
const NO_EDITS: Texts = new Map()
/** Kafka's scripts cannot print their command. If one still reaches Java, the server finds no configuration. */
const NO_CONFIG = '/dev/null/zookeeper.properties'
/** The files of Debian's package that take new flags. */
const DEBIAN_FILE = /^\/etc\/default\/zookeeper$|^\/etc\/zookeeper\/.*\/environment$/

const SHOWN_COMPLAINT_LINES = 2
/** Reads PATH from standard input, and runs `java FLAGS -version`. After a failure, the last line has the exit code. */
const TRY_JAVA = 'read -r -d "" entry; export "$entry:$PATH"; cd /; "$0" "$@" -version 2>&1 || echo "failed $?"'

/** Throws the failures of `exec`. */
export async function hostLauncher(
  survey: Survey,
  route: Route,
  signal: AbortSignal,
): Promise<FlagLauncher | Obstacle> {
  const caller = await callerOf(survey, route, signal)
  if (isObstacle(caller)) return caller
  const program = await programOf(caller, survey, route, signal)
  if (program === undefined) {
    return 'neither zkServer.sh nor zookeeper-server-start was found. Set the flags where Java is called'
  }

  const host: LauncherHost = { program, caller, survey, route, signal }
  const { command, sourced, settings } = await askLauncher(host, NO_EDITS)
  if (command === undefined) {
    return `${program.path} does not show its Java command when uid ${caller.account[0]} runs it`
  }

  const shellFiles = await Promise.all(
    sourced.map(async (path): Promise<FlagFile> => {
      // Any other file is a script of the release, or may be read by other programs too.
      const isOwn = DEBIAN_FILE.test(path) || settings.includes(path)
      return { path, syntax: 'shell', text: await readText(route, path, signal), isOwn }
    }),
  )
  // Of two files of one kind, the later can override the earlier, so new flags are tried there first.
  const flagFiles = [
    ...shellFiles.filter(({ path }) => DEBIAN_FILE.test(path)),
    ...shellFiles.filter(({ path }) => settings.includes(path)),
  ].reverse()
  const environment = caller.environment(NO_EDITS)
  return {
    name: program.path,
    unit: caller.unit?.name,
    wrapper: wrapperOf(program, caller),
    files: [...(caller.unit?.files ?? []), ...shellFiles],
    command,
    environment,
    carriers: (isHeap) => carriersOf(program, caller, flagFiles, isHeap),
    ask: async (edits) => (await askLauncher(host, edits)).command,
    async tryJava(flags) {
      const entries = entriesOf({ PATH: environment.PATH ?? '/usr/bin' })
      const lines = await runBash(host, asUser(caller), [TRY_JAVA, command.java, ...flags], entries)
      // Java exits with 1 if it rejects a flag. Other failures, such as a missing program, say nothing about the flags.
      if (lines.at(-1) !== 'failed 1') return undefined
      const complaint = lines.slice(0, -1)
      return complaint.slice(0, SHOWN_COMPLAINT_LINES).join(': ')
    },
  }
}

const asUser = ({ account }: Caller): string => call('as_account', ...account)

/** Runs `bash -c` in an empty environment, with `entries` on its standard input. Returns the lines of its output. */
async function runBash(
  { route, signal }: LauncherHost,
  prefix: string,
  words: readonly string[],
  entries: readonly string[],
): Promise<readonly string[]> {
  const input = Buffer.from(entries.map((entry) => `${entry}\0`).join(''), 'latin1')
  const command = `${prefix} env -i PATH="$PATH" timeout 20 ${call('bash', '-c', ...words)}`
  const output = await askHost(route, [`section output; head -c ${input.length} | ${command} 3>&-`], { signal, input })
  return output.lines('output')
}

/** Finds out what the launcher would read and start if its files had these edits. */
async function askLauncher(host: LauncherHost, edits: Texts): Promise<LauncherTrace> {
  const { program, caller, survey } = host
  // Kafka's EXTRA_ARGS can select the daemon mode, which would empty the server's output file.
  const variables = { ...caller.environment(edits) }
  if (variables.EXTRA_ARGS) variables.EXTRA_ARGS = variables.EXTRA_ARGS.replace(DAEMON_OPTION, '')
  if (program.kind === 'java') {
    const command = commandIn([expandedCommand(caller.unit!, edits, variables)], variables)
    return { command, sourced: [], settings: [] }
  }

  const words = program.kind === 'kafka' ? [NO_CONFIG] : ['print-cmd', survey.files.config!.path]
  // The input has the variables as NAME=value, then the path and the new text of each edited file.
  const entries = [...entriesOf(variables), ...[...edits].flat()]
  // The init script reads its files before it changes the user.
  const prefix = program.kind === 'debian' ? '' : asUser(caller)
  const lines = await runBash(host, prefix, [packagedScript('launcher'), program.path, caller.cwd, ...words], entries)

  // The packaged script reports what the launcher does in lines of the form `zkops KIND VALUE`.
  const reportedValues = (kind: string) =>
    lines.flatMap((line) => new RegExp(`^zkops ${kind} (.*)`).exec(line)?.[1] ?? [])
  const exportedVariables = parseVariables(reportedValues('variable'))
  return {
    command: commandIn(lines, exportedVariables),
    sourced: [...new Set(reportedValues('file'))],
    settings: reportedValues('settings'),
  }
}

/** Encodes variables for `runBash`, whose input has one character per byte. Their values were decoded as UTF-8. */
const entriesOf = (variables: Variables): readonly string[] =>
  Object.entries(variables).map(([name, value]) => Buffer.from(`${name}=${value}`).toString('latin1'))

async function programOf(
  caller: Caller,
  survey: Survey,
  route: Route,
  signal: AbortSignal,
): Promise<Program | undefined> {
  const { unit, initScript } = caller
  if (unit !== undefined && MAIN_CLASS.test(expandedCommand(unit, NO_EDITS, caller.environment(NO_EDITS)))) {
    return { kind: 'java', path: unit.name }
  }
  const script = initScript === undefined ? null : await readText(route, initScript, signal)
  if (script?.includes('$JAVA_OPTS') && script.includes('. /etc/zookeeper/conf/environment')) {
    return { kind: 'debian', path: initScript! }
  }
  return survey.installation!.launcher
}

/** Names the script that runs between the service manager and the launcher, if any. It may override the flags. */
function wrapperOf({ kind, path }: Program, { unit, initScript, environment }: Caller): string | undefined {
  if (kind === 'java' || kind === 'debian') return undefined
  if (initScript !== undefined) return initScript
  if (unit === undefined) return undefined
  const [executable = ''] = expandedCommand(unit, NO_EDITS, environment(NO_EDITS)).split(' ')
  return posix.basename(executable) === posix.basename(path) ? undefined : `the ExecStart of ${unit.name}`
}

/** Parses the last line that has the main class. zkServer.sh prints some of its words in quotes. */
function commandIn(lines: readonly string[], variables: Variables): JavaCommand | undefined {
  const line = lines.findLast((candidate) => MAIN_CLASS.test(candidate))
  const quotedWords = line?.slice(0, line.search(MAIN_CLASS)).match(SHELL_WORD) ?? []
  const words = quotedWords.map((word) => word.replace(/["']/g, ''))
  const javaIndex = words.findIndex((word) => posix.basename(word) === 'java')
  if (javaIndex === -1) return undefined
  return {
    java: words[javaIndex]!,
    flags: withEnvironment(words.slice(javaIndex + 1), new Map(Object.entries(variables))),
  }
}

/**
 * The ways to add flags, in the order in which they are tried. For each variable that the launcher reads, a place that
 * exists (a shell file, an assignment in the unit) is preferred to a new one. The later variable is the fallback,
 * because its flags override those of the earlier one.
 */
function carriersOf(
  { kind }: Program,
  { unit }: Caller,
  flagFiles: readonly FlagFile[],
  isHeap: boolean,
): readonly Carrier[] {
  if (kind === 'java') return commandCarriers(unit!)
  const variables = {
    zookeeper: ['SERVER_JVMFLAGS', 'JVMFLAGS'],
    kafka: isHeap ? ['KAFKA_HEAP_OPTS', 'KAFKA_OPTS'] : ['KAFKA_OPTS'],
    debian: ['JAVA_OPTS'],
  }[kind]
  const appends =
    (variable: string, file: FlagFile): Carrier =>
    (edits, flags) =>
      new Map(edits).set(file.path, appendToShell(edits.get(file.path) ?? file.text ?? '', variable, flags))
  return variables.flatMap((variable) => {
    const existingFiles = flagFiles.filter(({ text }) => text !== null).map((file) => appends(variable, file))
    const newFiles = flagFiles.filter(({ text }) => text === null).map((file) => appends(variable, file))
    if (unit === undefined) return [...existingFiles, ...newFiles]
    return [...existingFiles, extendsVariable(unit, variable), ...newFiles, assignsVariable(unit, variable)]
  })
}
