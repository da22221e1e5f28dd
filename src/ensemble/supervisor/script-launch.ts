/* Finds the account and the environment with which a server's launcher was called. */
import { posix } from 'node:path'
import { mustAgree } from '../../config/rules/shared-keys.ts'
import { attempt } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Launcher } from '../installation/model.ts'
import { systemProperties } from '../survey/flags.ts'
import type { Survey } from '../survey/model.ts'
import { callerEnvironment, type Environment, parseEnvironment } from './caller-environment.ts'
import type { Route } from './command.ts'
import { askHost, type HostOutput } from './host.ts'

/**
 * How a launcher was called. A stop saves it in a note on the host, as JSON after a line with the path of the
 * configuration. The environment may contain secrets.
 */
export interface ScriptLaunch {
  readonly origin: 'process' | 'note' | 'login'
  readonly uid: string
  readonly gid: string
  /** Separated by commas. */
  readonly groups: string
  readonly cwd: string
  readonly umask: string
  readonly openFiles: string | undefined
  readonly config: string
  /** The directory from which zkServer.sh reads java.env, if that is not left to its default. */
  readonly confDir: string | undefined
  readonly environment: Environment
  /** The names of the flags that were taken from the other members. */
  readonly borrowed?: readonly string[]
}

const DEFAULT_UMASK = '022'
const LAUNCHER_FILES = ['java.env', 'zookeeper-env.sh', 'logback.xml', 'log4j.properties']

/** The shell command that locates the saved launch for a configuration, so that `read_note` can print it. */
export const noteOf = (config: string): string => `find_note launch "$(${call('readlink', '-f', config)})"`

/** A text says why the launch is unknown. Throws the failures of `exec`. */
export async function launchOfRunning(
  survey: Survey,
  route: Route,
  signal: AbortSignal,
): Promise<ScriptLaunch | string> {
  const { pid, cwd } = survey.process!
  const config = survey.files.config?.path
  if (cwd === undefined || config === undefined) return 'the user of exec cannot examine its process'
  const output = await askHost(route, [call('describe_launch', pid)], { signal })
  const environment = output.text('environment')
  if (environment === undefined || output.detail('account') === undefined) return 'its environment cannot be read'
  const limits = output.text('limits') ?? ''
  const confDir = output.detail('confdir') || undefined
  const exported = parseEnvironment(output.text('exported') ?? '')
  return {
    ...accountIn(output),
    origin: 'process',
    cwd,
    umask: /^Umask:\s*(\d+)/m.exec(limits)?.[1] ?? DEFAULT_UMASK,
    openFiles: /^Max open files\s+(\d+)/m.exec(limits)?.[1],
    config,
    confDir,
    environment: callerEnvironment(parseEnvironment(environment), exported, confDir),
  }
}

function accountIn(output: HostOutput): Pick<ScriptLaunch, 'uid' | 'gid' | 'groups'> {
  const [uid = '', gid = '', groups = ''] = output.detail('account')!.split(' ')
  return { uid, gid, groups }
}

/** The launch of a server that zkops has stopped, and not started again. Throws the failures of `exec`. */
export async function notedLaunch(
  config: string,
  route: Route,
  signal: AbortSignal,
): Promise<ScriptLaunch | undefined> {
  const output = await askHost(route, [`${noteOf(config)}; section note; read_note | sed 1d`], { signal })
  const noted = attempt(() => JSON.parse(output.text('note') ?? '') as ScriptLaunch)
  return noted && { ...noted, origin: 'note' }
}

/**
 * The launch of a server that has crashed or was stopped by hand. `peers` are the other members that run from a start
 * script. A text says why the launch is unknown. Throws the failures of `exec`.
 */
export async function launchOfStopped(
  launcher: Launcher,
  survey: Survey,
  peers: readonly Survey[],
  route: Route,
  signal: AbortSignal,
): Promise<ScriptLaunch | string> {
  const config = survey.files.config?.path
  const pidFile = survey.installation?.pidFile
  const uid = userOfStopped(survey, peers)
  if (config === undefined || uid === undefined) return 'it does not run, and its user is unknown'

  const directory = posix.dirname(config)
  const logDirectory =
    systemProperties(survey.flags).get('zookeeper.log.dir') ?? `${posix.dirname(launcher.path)}/../logs`
  // The section `own` lists the launcher's files beside zoo.cfg, and `output` the .out files of earlier starts.
  const lines = [
    call('describe_login', uid),
    `section own; ls ${call(...LAUNCHER_FILES.map((name) => `${directory}/${name}`))}`,
    `section output; ${call('ls', logDirectory)} | grep "^zookeeper.*[.]out\\$"`,
  ]
  const output = await askHost(route, lines, { signal })

  // Only a start in the background leaves a pid file or a file with the server's output.
  const wasDaemon = pidFile !== undefined || output.lines('output').length > 0 || peers.length > 0
  if (!wasDaemon) return 'it does not run, and nothing shows how it was started'
  if (output.detail('account') === undefined) return `it does not run, and uid ${uid} has no account`
  const login = parseEnvironment(output.text('environment') ?? '')
  if (login.PWD === undefined) return `it does not run, and the user of exec cannot act as uid ${uid}`

  const flags = flagsToBorrow(survey.flags, peers)

  return {
    ...accountIn(output),
    origin: 'login',
    cwd: login.PWD,
    umask: DEFAULT_UMASK,
    openFiles: undefined,
    config,
    confDir: output.lines('own').length > 0 ? directory : undefined,
    environment: withJvmFlags(login, flags, launcher),
    borrowed: flags.map(nameOf),
  }
}

function withJvmFlags(environment: Environment, flags: readonly string[], { kind }: Launcher): Environment {
  if (flags.length === 0) return environment
  const variable = kind === 'kafka' ? 'KAFKA_OPTS' : 'JVMFLAGS'
  const words = [environment[variable], ...flags].filter((word) => word !== undefined)
  return { ...environment, [variable]: words.join(' ') }
}

/** Root owns a new disk and many copies, so its files alone do not show that it has run the server. */
export function userOfStopped({ user, installation }: Survey, peers: readonly Survey[]): number | undefined {
  const pidFileOwner = installation?.pidFile?.uid
  const unprivileged = [user?.uid, pidFileOwner].find((uid) => uid !== undefined && uid !== 0)
  const hasRunAsRoot = peers.length === 0 ? pidFileOwner === 0 : peers.every(({ process }) => process?.uid === 0)
  if (unprivileged !== undefined) return unprivileged
  return hasRunAsRoot ? 0 : undefined
}

const nameOf = (flag: string): string => (flag.startsWith('-Xmx') ? '-Xmx' : flag.split('=')[0]!)

/** As in the JVM, the last flag of a name takes effect. */
const flagsByName = (flags: readonly string[]) => new Map(flags.map((flag) => [nameOf(flag), flag]))

/** Whether a flag should be the same on all members, such as -Xmx. */
function isEnsembleWide(flagName: string): boolean {
  if (flagName === '-Xmx') return true
  if (!flagName.startsWith('-D')) return false
  const configKey = flagName.replace(/^-D(zookeeper\.)?/, '')
  const hasSameRole = true
  return mustAgree(configKey, hasSameRole)
}

/** The heap and the properties that all members need, if all `peers` have them and `own` lacks them. */
export function flagsToBorrow(own: readonly string[], peers: readonly Pick<Survey, 'flags'>[]): readonly string[] {
  const ownFlags = flagsByName(own)
  const [first = new Map<string, string>(), ...others] = peers.map(({ flags }) => flagsByName(flags))
  return [...first].flatMap(([name, flag]) => {
    // The peers' heap size replaces a different one, whereas a property that the server already has is kept.
    const isMissing = name === '-Xmx' ? ownFlags.get(name) !== flag : !ownFlags.has(name)
    const isUnanimous = others.every((flags) => flags.get(name) === flag)
    if (!isEnsembleWide(name) || !isMissing || !isUnanimous) return []
    // The launcher splits its variables at whitespace.
    return /\s/.test(flag) ? [] : [flag]
  })
}
