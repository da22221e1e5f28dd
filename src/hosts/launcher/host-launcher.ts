/*
 * Describes the launcher on a member's host: the program that calls Java, the files that it reads, and the places where
 * new flags can be added.
 */

import { posix } from 'node:path'
import type { HostRoute } from '../supervisor/command.ts'
import type { Survey } from '../survey/model.ts'
import { type Caller, callerOf } from './caller.ts'
import { type Carrier, type FlagFile, type FlagLauncher, isObstacle, NO_EDITS, type Obstacle } from './launcher.ts'
import { type LauncherHost, MAIN_CLASS, type Program, traceLauncher, tryJava } from './launcher-trace.ts'
import { readText } from './read-text.ts'
import { otherReaders } from './readers.ts'
import { resolveOwnLinks } from './resolve-links.ts'
import { assignsVariable, commandCarriers, expandedCommand, extendsVariable, type UnitFiles } from './service.ts'
import type { SurveyedHost } from './service-facts.ts'
import { appendToShell } from './text.ts'

/** The files of Debian's package that take new flags. */
const DEBIAN_FILE = /^\/etc\/default\/zookeeper$|^\/etc\/zookeeper\/.*\/environment$/
/** The files that zkEnv.sh provides for the operator's settings. */
const SETTINGS_FILE = /\/(java\.env|zookeeper-env\.sh)$/

/** Throws the failures of `exec`. */
export async function hostLauncher(
  survey: Survey,
  route: HostRoute,
  signal: AbortSignal,
): Promise<FlagLauncher | Obstacle> {
  const surveyedHost = { survey, route, signal }
  const caller = await callerOf(surveyedHost)
  if (isObstacle(caller)) return caller
  const program = await programOf(caller, surveyedHost)
  if (program === undefined) {
    return 'neither zkServer.sh nor zookeeper-server-start was found. Set the flags where Java is called'
  }

  const host: LauncherHost = { ...surveyedHost, program, caller }
  const { command, sourced } = await traceLauncher(host, NO_EDITS)
  if (command === undefined) {
    return `${program.path} does not show its Java command when uid ${caller.account[0]} runs it`
  }

  const paths = await resolveOwnLinks(sourced, route, signal)
  const settings = paths.filter((_, i) => SETTINGS_FILE.test(sourced[i]!))
  const shellFiles = await Promise.all(
    [...new Set(paths)].map(async (path): Promise<FlagFile> => {
      // Any other file is a script of the release, or may be read by other programs too.
      const isOwn = DEBIAN_FILE.test(path) || settings.includes(path)
      return { path, syntax: 'shell', text: await readText(route, path, signal), isOwn }
    }),
  )
  const files = await withOtherReaders([...(caller.unit?.files ?? []), ...shellFiles], host)
  const unit = caller.unit && { ...caller.unit, files: files.filter(({ syntax }) => syntax !== 'shell') }
  const ownShellFiles = files.filter(({ syntax, isOwn }) => syntax === 'shell' && isOwn)
  // Of two files of one kind, the later can override the earlier, so new flags are tried there first.
  const flagFiles = [
    ...ownShellFiles.filter(({ path }) => DEBIAN_FILE.test(path)),
    ...ownShellFiles.filter(({ path }) => settings.includes(path)),
  ].reverse()
  const environment = caller.environment(NO_EDITS)
  return {
    name: program.path,
    unit: caller.unit?.name,
    wrapper: wrapperOf(program, caller),
    files,
    command,
    environment,
    carriers: (isHeap) => carriersOf(program, unit, flagFiles, isHeap),
    ask: async (edits) => (await traceLauncher(host, edits)).command,
    tryJava: async (flags) => (await tryJava(host, command.java, flags, environment)).complaint,
  }
}

/** A file that something outside the ensemble reads too is not the server's own. */
async function withOtherReaders(files: readonly FlagFile[], host: SurveyedHost): Promise<readonly FlagFile[]> {
  const ownPaths = files.filter(({ isOwn }) => isOwn).map(({ path }) => path)
  const readers = await otherReaders(ownPaths, host)
  return files.map((file) => {
    const otherReader = readers.get(file.path)
    return otherReader === undefined ? file : { ...file, isOwn: false, otherReader }
  })
}

async function programOf(caller: Caller, host: SurveyedHost): Promise<Program | undefined> {
  const { unit } = caller
  if (unit !== undefined && MAIN_CLASS.test(expandedCommand(unit, NO_EDITS, caller.environment(NO_EDITS)))) {
    return { kind: 'java', path: unit.name }
  }
  return (await debianProgram(caller, host)) ?? caller.launcher ?? host.survey.installation!.launcher
}

/** Undefined unless the caller is the init script of Debian's package, which calls Java itself. */
export async function debianProgram({ initScript }: Caller, host: SurveyedHost): Promise<Program | undefined> {
  const script = initScript === undefined ? null : await readText(host.route, initScript, host.signal)
  const isDebians = script?.includes('$JAVA_OPTS') && script.includes('. /etc/zookeeper/conf/environment')
  return isDebians ? { kind: 'debian', path: initScript! } : undefined
}

/** Names the script that runs between the service manager and the launcher, if any. It may override the flags. */
function wrapperOf({ kind, path }: Program, { unit, initScript, environment }: Caller): string | undefined {
  if (kind === 'java' || kind === 'debian') return undefined
  if (initScript !== undefined) return initScript
  if (unit === undefined) return undefined
  const [executable = ''] = expandedCommand(unit, NO_EDITS, environment(NO_EDITS)).split(' ')
  return posix.basename(executable) === posix.basename(path) ? undefined : `the ExecStart of ${unit.name}`
}

/**
 * The ways to add flags, in the order in which they are tried. For each variable that the launcher reads, a place that
 * exists (a shell file, an assignment in the unit) is preferred to a new one. The later variable is the fallback,
 * because its flags override those of the earlier one.
 */
function carriersOf(
  { kind }: Program,
  unit: UnitFiles | undefined,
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
