/*
 * Runs a launcher or Java on a member's host without starting a server. The launcher runs with the service's
 * environment, up to its call of Java. Its trace consists of that call and the shell files that it has read.
 */

import { posix } from 'node:path'
import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import { askHost } from '../supervisor/host.ts'
import { withEnvironment } from '../survey/flags.ts'
import type { Survey } from '../survey/model.ts'
import type { Caller } from './caller.ts'
import type { JavaCommand, Texts } from './launcher.ts'
import { expandedCommand, type Variables } from './service.ts'
import { parseVariables, type SurveyedHost } from './service-facts.ts'

/** `java` is a unit that calls Java itself, and `debian` the init script of Debian's package. */
export interface Program {
  readonly kind: 'zookeeper' | 'kafka' | 'debian' | 'java'
  readonly path: string
}

export interface LauncherHost extends SurveyedHost {
  readonly program: Program
  readonly caller: Caller
}

interface LauncherTrace {
  readonly command: JavaCommand | undefined
  /** The names by which the launcher reads its shell files, in order. No link is resolved. */
  readonly sourced: readonly string[]
}

export const MAIN_CLASS = /org\.apache\.zookeeper\.server\.\S*Main/
const SHELL_WORD = /(?:[^\s"']|"[^"]*"|'[^']*'|["'])+/g
const DAEMON_OPTION = /(?<!\S)-daemon(?!\S)/g
/** Kafka's scripts cannot print their command. If one still reaches Java, the server finds no configuration. */
const NO_CONFIG = '/dev/null/zookeeper.properties'

const SHOWN_COMPLAINT_LINES = 2
/** Reads PATH from standard input, and runs `java FLAGS -version`. The last line has the exit code. */
const TRY_JAVA =
  'read -r -d "" entry; export "$entry:$PATH"; cd /; "$0" "$@" -XX:-UsePerfData -version 2>&1; echo "exit $?"'

/** Finds out what the launcher would read and start if its files had these edits. */
export async function traceLauncher(host: LauncherHost, edits: Texts): Promise<LauncherTrace> {
  const { program, caller, survey } = host
  // Kafka's EXTRA_ARGS can select the daemon mode, which would empty the server's output file.
  const variables = { ...caller.environment(edits) }
  if (variables.EXTRA_ARGS) variables.EXTRA_ARGS = variables.EXTRA_ARGS.replace(DAEMON_OPTION, '')
  if (program.kind === 'java') {
    const command = commandIn([expandedCommand(caller.unit!, edits, variables)], variables)
    return { command, sourced: [] }
  }

  const words = program.kind === 'kafka' ? [NO_CONFIG] : ['print-cmd', survey.files.config!.path]
  // The input has the variables as NAME=value, then the path and the new text of each edited file.
  const entries = [...entriesOf(variables), ...[...edits].flat()]
  const prefix = needsRoot(program, survey) ? '' : asUser(caller)
  const lines = await runBash(host, prefix, [packagedScript('launcher'), program.path, caller.cwd, ...words], entries)

  // The packaged script reports what the launcher does in lines of the form `zkops KIND VALUE`.
  const reportedValues = (kind: string) =>
    lines.flatMap((line) => new RegExp(`^zkops ${kind} (.*)`).exec(line)?.[1] ?? [])
  const exportedVariables = parseVariables(reportedValues('variable'))
  return {
    command: commandIn(lines, exportedVariables),
    sourced: [...new Set(reportedValues('file'))],
  }
}

/** Debian's init script reads its files before it changes the user, so the server's user may be unable to read them. */
export function needsRoot({ kind }: Program, { launchers, paths }: Survey): boolean {
  return kind === 'debian' && launchers.some(({ path }) => paths.get(path)?.readable.answer !== 'yes')
}

/** Parses the last line that has the main class. zkServer.sh prints some of its words in quotes. */
export function commandIn(lines: readonly string[], variables: Variables): JavaCommand | undefined {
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

/** Starts Java with these flags and no program. `complaint` is its error message if it rejects a flag. */
export async function tryJava(
  host: LauncherHost,
  java: string,
  flags: readonly string[],
  environment: Variables,
): Promise<{ readonly hasStarted: boolean; readonly complaint?: string }> {
  const entries = entriesOf({ PATH: environment.PATH ?? '/usr/bin' })
  const lines = await runBash(host, asUser(host.caller), [TRY_JAVA, java, ...flags], entries)
  // Java exits with 1 if it rejects a flag. Other failures, such as a missing program, say nothing about the flags.
  if (lines.at(-1) !== 'exit 1') return { hasStarted: lines.at(-1) === 'exit 0' && lines.length > 1 }
  return { hasStarted: false, complaint: lines.slice(0, -1).slice(0, SHOWN_COMPLAINT_LINES).join(': ') }
}

const asUser = ({ account }: Caller): string => call('as_account', account.join(' '))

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

/** Encodes variables for `runBash`, whose input has one character per byte. Their values were decoded as UTF-8. */
const entriesOf = (variables: Variables): readonly string[] =>
  Object.entries(variables).map(([name, value]) => Buffer.from(`${name}=${value}`).toString('latin1'))
