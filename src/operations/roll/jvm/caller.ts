/* Asks a host who calls a server's launcher, with which account and environment, and from which files those come. */

import { posix } from 'node:path'
import { installationLibrary } from '../../../datadir/installation/script.ts'
import type { Unit } from '../../../ensemble/installation/model.ts'
import { memberHost } from '../../../ensemble/member-host.ts'
import { chooseSupervisor } from '../../../ensemble/supervisor/choose.ts'
import type { Route } from '../../../ensemble/supervisor/command.ts'
import { askHost } from '../../../ensemble/supervisor/host.ts'
import { launchOfRunning, notedLaunch } from '../../../ensemble/supervisor/script-launch.ts'
import type { Survey } from '../../../ensemble/survey/model.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { call } from '../../../support/shell-words.ts'
import type { FlagFile, Texts } from './launcher.ts'
import { isObstacle, type Obstacle } from './launcher.ts'
import { dropInOf, type UnitFiles, unitVariables, type Variables } from './service.ts'

export interface Caller {
  /** The uid, the gid, and the groups with commas between them. */
  readonly account: readonly [uid: string, gid: string, groups: string]
  readonly cwd: string
  readonly unit: UnitFiles | undefined
  /** The script in /etc/init.d that starts the server, also under systemd. */
  readonly initScript: string | undefined
  /** The variables that the launcher would receive if its files had these edits. */
  environment(edits: Texts): Variables
}

/** The user of `exec` may not read a file. */
export class DeniedRead extends ZkopsError {}

/** Null if the file is missing. Throws `stopped.command` and `refused.executor`. */
export async function readText({ executor }: Route, path: string, signal: AbortSignal): Promise<string | null> {
  const bytes = await memberHost(executor.exec, executor, signal).read(path)
  if (bytes !== 'denied') return bytes === 'missing' ? null : bytes.toString('latin1')
  const hint = 'Run exec as the owner of the file or as root.'
  const message = `cannot read ${path} of server ${executor.id}: permission denied`
  throw new DeniedRead('stopped.command', message, { file: path, hint })
}

/** Throws the failures of `exec`. */
export async function callerOf(survey: Survey, route: Route, signal: AbortSignal): Promise<Caller | Obstacle> {
  const isRunning = survey.process !== undefined
  const choice = chooseSupervisor(survey.installation!, isRunning)
  if (choice.kind === 'systemd') return serviceCaller(choice.unit.name, choice.unit, survey, route, signal)
  if (choice.kind === 'init') return serviceCaller(choice.script, undefined, survey, route, signal)
  const launch = isRunning
    ? await launchOfRunning(survey, route, signal)
    : await notedLaunch(survey.files.config!.path, route, signal)
  if (launch === undefined) {
    return 'the server does not run, so the environment of its launcher is unknown. Start it first'
  }
  if (isObstacle(launch)) return launch
  const { uid, gid, groups, cwd, confDir, environment } = launch
  const variables = { ...environment }
  if (confDir !== undefined) variables.ZOOCFGDIR = confDir
  return { account: [uid, gid, groups], cwd, unit: undefined, initScript: undefined, environment: () => variables }
}

/** Parses lines of the form `NAME=value`. */
export function parseVariables(lines: readonly string[]): Variables {
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2)))
}

const UNIT_DIRECTORIES = '/etc/systemd/system /lib/systemd/system /usr/lib/systemd/system'

/** `name` is that of a unit or an init script. */
async function serviceCaller(
  name: string,
  unit: Unit | undefined,
  survey: Survey,
  route: Route,
  signal: AbortSignal,
): Promise<Caller | Obstacle> {
  const output = await askHost(route, serviceScript(name, unit, survey), { signal })
  const { user } = survey
  const surveyedIds = user === undefined ? undefined : [user.uid, ...user.groups].map(String)
  // The uid, followed by the group ids.
  const ids = output.detail('account')?.match(/\d+/g) ?? surveyedIds
  if (ids === undefined) return `the user of ${name} is unknown`

  const variablesIn = (kind: string): Variables => parseVariables(output.lines(kind))
  const loadedVariables = { ...variablesIn('inherited'), ...variablesIn('variables') }
  // What a wrapper script assigns overrides the unit's files.
  const wrapperEntries = Object.entries(variablesIn('exports')).filter(
    ([variable, value]) => loadedVariables[variable] !== value,
  )
  const configDirectory = output.detail('option')
  const overrides = Object.fromEntries(wrapperEntries)
  if (configDirectory) overrides.ZOOCFGDIR = configDirectory

  // Section `users.N` lists the unit files that name environment file N. Editing a shared one would affect other units.
  const isShared = (index: number): boolean => output.lines(`users.${index}`).some((path) => !belongsTo(name, path))
  const files = unit === undefined ? undefined : { name, files: await unitFiles(unit, isShared, route, signal) }
  const [uid, ...gids] = ids
  const program = unit?.command[0] ?? name
  return {
    account: [uid!, gids[0] ?? uid!, gids.join(',')],
    cwd: output.detail('cwd') || '/',
    unit: files,
    initScript: program.startsWith('/etc/init.d/') ? program : undefined,
    environment(edits) {
      const fileVariables = files === undefined ? {} : unitVariables(files, edits)
      return { ...loadedVariables, ...fileVariables, ...overrides }
    },
  }
}

/**
 * Prints one section for each fact about a service: its `account` and `cwd`, the configuration directory in its command
 * (`option`), and three layers of its environment: `inherited` from the login and systemd, its own `variables`, and the
 * `exports` of a wrapper script. `users.N` has the unit files that name its environment file N.
 */
function serviceScript(name: string, unit: Unit | undefined, survey: Survey): string[] {
  const environmentFiles = unit?.environmentFiles ?? []
  return [
    // These functions need the file name patterns that service.sh turns off.
    'set +f',
    installationLibrary(),
    `find_services ${survey.process === undefined ? 'thorough' : ''}; name=${call(name)}; account=$(account_of "$name")`,
    'section account "$account"; section cwd "$(fact "$name" cwd)"; section option "$(fact "$name" option)"',
    'section inherited; login_environment "$account"; ! has_systemd || systemctl show-environment | grep -v "^[^=]*=[$]"',
    'section variables; facts "$name" variable',
    'section exports; facts "$name" export',
    ...environmentFiles.map(
      (path, i) => `section users.${i}; grep -rlE ${call(`^EnvironmentFile=-?${path}$`)} ${UNIT_DIRECTORIES}`,
    ),
  ]
}

/** A pattern of file names, the system-wide file, or a file that is generated at run time. */
const UNEDITABLE_ENVIRONMENT = /[*?]|^\/etc\/environment$|^\/run\//

/** Whether a path is the file of this unit or one of its drop-ins, as opposed to a template or another unit. */
const belongsTo = (unit: string, path: string): boolean =>
  posix.basename(path) === unit || posix.basename(posix.dirname(path)) === `${unit}.d`

/**
 * Reads the files that define the unit's environment. `isOwn` marks those that zkops may edit for this server alone.
 */
async function unitFiles(
  { name, files: [main, ...dropIns], environmentFiles }: Unit,
  isShared: (index: number) => boolean,
  route: Route,
  signal: AbortSignal,
): Promise<readonly FlagFile[]> {
  // systemd applies drop-ins in the order of their names. That of zkops is listed even before it exists.
  const sortedDropIns = [...new Set([...dropIns, dropInOf(name)])].sort((a, b) =>
    posix.basename(a) < posix.basename(b) ? -1 : 1,
  )
  const files = [
    ...[main!, ...sortedDropIns].map((path) => {
      return { path, syntax: 'unit' as const, isOwn: path.startsWith('/etc/') && belongsTo(name, path) }
    }),
    ...environmentFiles.map((path, i) => {
      return {
        path,
        syntax: 'environment' as const,
        isOwn: !isShared(i) && !UNEDITABLE_ENVIRONMENT.test(path),
      }
    }),
  ]
  const filesWithText = await Promise.all(
    files.map(async (file) => ({ ...file, text: await readText(route, file.path, signal) })),
  )
  return filesWithText.filter(({ path, text }) => text !== null || path === dropInOf(name))
}
