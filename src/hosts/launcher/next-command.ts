/* Predicts the command line of a running server's next start, from the service and the files that its host has now. */

import { posix } from 'node:path'
import { flagName } from '../../config/launcher/flag-name.ts'
import { modeGrants, READ } from '../../datadir/access/permissions.ts'
import { installationLibrary } from '../../datadir/installation/script.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { call } from '../../support/shell-words.ts'
import { chooseSupervisor } from '../supervisor/choose.ts'
import { askHost } from '../supervisor/host.ts'
import type { Subject } from '../supervisor/subject.ts'
import { startsOnly, writtenUnit } from '../supervisor/written.ts'
import type { RemoteFile, Survey } from '../survey/model.ts'
import { isOpenToOthers } from '../survey/next-start.ts'
import { javaVersionIn } from '../survey/process.ts'
import { type Caller, loadedCaller, shellCaller } from './caller.ts'
import { debianProgram } from './host-launcher.ts'
import { harmlessFlags } from './java-trial.ts'
import { isObstacle, type JavaCommand, NO_EDITS, type Obstacle } from './launcher.ts'
import { commandIn, type LauncherHost, needsRoot, type Program, traceLauncher, tryJava } from './launcher-trace.ts'
import type { Variables } from './service.ts'
import type { Account, SurveyedHost } from './service-facts.ts'

export interface NextCommand {
  readonly kind: Program['kind']
  readonly flags: readonly string[]
  /** The variables with which the launcher is called. */
  readonly environment: Variables
  /** The names of the running flags that a script in place of Java adds. It is not run, so they cannot be predicted. */
  readonly unpredictedNames: readonly string[]
  /** A script, a file or a variable that zkops cannot follow may pass further flags. */
  readonly isPartial: boolean
  /** A command of the user restarts the server, and may first change its files or its environment. */
  readonly mayChange: boolean
  /** The version of the Java that it calls, if that names one. */
  readonly javaVersion?: string | undefined
  /** What that Java says about the flags, as far as they are harmless to try. Undefined unless it was asked. */
  readonly javaVerdict?: { readonly complaint: string | undefined } | undefined
}

/** A settings file can test the launcher's argument, to set flags for `start` that `print-cmd` does not show. */
const READS_ACTION = /^[^#\n]*\$\{?[1@*]/m

/** `survey` has the process and the installation. Returns the reason if the command is unknown. Throws like `exec`. */
export async function nextCommandOf(
  survey: Survey,
  subject: Subject,
  signal: AbortSignal,
): Promise<NextCommand | Obstacle> {
  const caller = await nextCaller(survey, subject, signal)
  const traced = caller && (await trace({ caller, survey, route: subject, signal }))
  if (caller === undefined || traced === undefined) return SETUP_GAPS.noLauncher

  const { host, command } = traced
  const { program } = host
  const written = (subject.commands.restart ?? subject.commands.start)?.command
  // Without a service and a written command, zkops itself calls the launcher.
  const callerText = caller.serviceProgram ?? written ?? program.path
  const isCalledDirectly = callerText.includes(posix.basename(program.path)) && !caller.isInexact
  const isFollowed = program.kind === 'debian' || isCalledDirectly
  const hasOpaqueFile = survey.launchers.some(({ status, content }) => status !== 'read' || READS_ACTION.test(content))
  const hasOpaqueInput = caller.hasUnreadVariables === true || command.flags.some((flag) => flag.startsWith('@'))
  const environment = caller.environment(NO_EDITS)
  const { exists, ...java } = await examineJava(command.java, environment, host)
  const asksJava = exists && (survey.inputs?.changed.length ?? 0) > 0
  return {
    ...java,
    javaVerdict: asksJava ? await javaVerdict(host, command, environment) : undefined,
    kind: program.kind,
    flags: command.flags,
    environment,
    isPartial: !isFollowed || hasOpaqueFile || hasOpaqueInput,
    mayChange: written !== undefined && (caller.serviceProgram === undefined || !startsOnly(written)),
  }
}

interface NextCaller extends Caller {
  /** The first word of the command of the server's service, if it has one. */
  readonly serviceProgram?: string
}

/** Undefined if it is unknown what starts the server next. */
async function nextCaller(survey: Survey, subject: Subject, signal: AbortSignal): Promise<NextCaller | undefined> {
  const installation = survey.installation!
  const choice = chooseSupervisor(installation, true)
  const unit = choice.kind === 'systemd' ? choice.unit : undefined
  const startedUnit = writtenUnit(subject.commands, subject.executor.id)
  const startsOtherUnit = startedUnit !== undefined && startedUnit !== unit?.name
  if (startsOtherUnit || survey.files.config === undefined) return undefined

  const service = choice.kind === 'init' ? choice.script : unit?.name
  if (service !== undefined) {
    const serviceProgram = unit?.command[0] ?? service
    const caller = await loadedCaller(service, serviceProgram, { survey, route: subject, signal })
    return isObstacle(caller) ? undefined : { ...caller, serviceProgram }
  }
  const { launcher } = installation
  if (launcher?.origin !== 'process') return undefined
  const caller = await shellCaller({ survey, route: subject, signal })
  return isObstacle(caller) ? undefined : { ...caller, launcher }
}

async function trace(
  host: Omit<LauncherHost, 'program'>,
): Promise<{ readonly host: LauncherHost; readonly command: JavaCommand } | undefined> {
  const { caller, survey } = host
  if (caller.javaLine !== undefined) {
    const command = commandIn([caller.javaLine], caller.environment(NO_EDITS))
    const isRoot = caller.account[0] === '0'
    const tester = isRoot ? { ...caller, account: NOBODY } : caller
    return command && { host: { ...host, caller: tester, program: { kind: 'java', path: command.java } }, command }
  }
  const program = (await debianProgram(caller, host)) ?? caller.launcher
  if (program === undefined || needsRoot(program, survey)) return undefined
  const account = caller.account[0] === '0' ? await accountForRoot(program, host) : caller.account
  if (account === undefined) return undefined
  const launcherHost = { ...host, caller: { ...caller, account }, program }
  const { command } = await traceLauncher(launcherHost, NO_EDITS)
  return command && { host: launcherHost, command }
}

const NOBODY: Account = ['65534', '65534', '65534']

/** Undefined if Java cannot be run at all, or fails for a reason that may be the test's own. */
async function javaVerdict(
  host: LauncherHost,
  { java, flags }: JavaCommand,
  environment: Variables,
): Promise<NextCommand['javaVerdict']> {
  const { hasStarted, complaint } = await tryJava(host, java, harmlessFlags(flags), environment)
  return hasStarted || REJECTED_FLAG.test(complaint ?? '') ? { complaint } : undefined
}

const REJECTED_FLAG = /Unrecognized|Invalid|Improperly|Conflicting|Multiple garbage|Security Manager|must be/

const SOURCES_FILE = /^[^#\n]*(?:^|[\s;&])(?:\.|source)\s/m

/**
 * A prediction runs nothing as root. It uses the owner of the launcher's files, or else uid 65534. Undefined if that user
 * may see less than root does.
 */
async function accountForRoot({ path }: Program, host: Omit<LauncherHost, 'program'>): Promise<Account | undefined> {
  const { caller, survey, route, signal } = host
  const isOpen = (file: RemoteFile): boolean =>
    modeGrants(survey.paths.get(file.path)?.mode ?? 0, 'others', READ) && !SOURCES_FILE.test(file.content)
  const directory = caller.environment(NO_EDITS).ZOOCFGDIR ?? posix.dirname(survey.files.config!.path)
  if (!survey.launchers.every(isOpen) || !isOpenToOthers(directory, survey)) return undefined
  const lines = [installationLibrary(), `section owner; ${call('owner_account', path, directory)}`]
  const [uid, ...groups] = (await askHost(route, lines, { signal })).text('owner')?.match(/\d+/g) ?? []
  return uid === undefined ? undefined : [uid, groups[0] ?? uid, groups.join(',')]
}

interface NextJava extends Pick<NextCommand, 'unpredictedNames' | 'javaVersion'> {
  readonly exists: boolean
}

/** Some sites put a script in the place of Java, which adds flags of its own. */
async function examineJava(java: string, { PATH: path }: Variables, host: SurveyedHost): Promise<NextJava> {
  const { flags } = host.survey
  const lines = [
    `file=$(${path === undefined ? '' : `PATH=${call(path)}; `}${call('command', '-v', java)})`,
    'section file "$file"; bin=$(dirname "$(readlink -f "$file")")',
    'section version; grep -h ^JAVA_VERSION= "$bin/../release" "$bin/../../release"',
    'section script; [ ! -f "$file" ] || [ "$(head -c 2 "$file")" != "#!" ] || head -c 65536 "$file" | grep -v "^[[:space:]]*#"',
  ]
  const output = await askHost(host.route, lines, { signal: host.signal })
  const script = output.text('script') ?? ''
  return {
    exists: Boolean(output.detail('file')),
    javaVersion: javaVersionIn(output.text('version') ?? ''),
    unpredictedNames: flags.filter((flag) => script.includes(flag) || script.includes(flagName(flag))).map(flagName),
  }
}
