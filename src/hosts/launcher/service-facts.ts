/*
 * Queries a host about the service that starts a server, which is a systemd unit or an init script. One script prints
 * the facts in named sections, which are parsed here.
 */

import { installationLibrary } from '../../datadir/installation/script.ts'
import { call } from '../../support/shell-words.ts'
import type { Launcher } from '../installation/model.ts'
import { launcherAt } from '../installation/parse.ts'
import type { HostOutput } from '../run-script.ts'
import type { HostRoute } from '../supervisor/command.ts'
import { askHost } from '../supervisor/host.ts'
import type { Survey } from '../survey/model.ts'
import type { Obstacle } from './launcher.ts'
import type { Variables } from './service.ts'

/** A member's host, with its survey and the way to run scripts on it. */
export interface SurveyedHost {
  readonly survey: Survey
  readonly route: HostRoute
  readonly signal: AbortSignal
}

/** The uid, the gid, and the groups with commas between them. */
export type Account = readonly [uid: string, gid: string, groups: string]

/** What the command of a service runs, as currently loaded. */
export interface ServiceCommand {
  /** It differs from the launcher of the running server if the service was changed to another release. */
  readonly launcher?: Launcher | undefined
  /** The command, if it calls Java itself. */
  readonly javaLine?: string | undefined
  /** A script comes first, or a part of the environment is unknown. */
  readonly isInexact?: boolean | undefined
  /** systemd passes a variable whose value could not be read, so any JVM flag may come from there. */
  readonly hasUnreadVariables?: boolean | undefined
}

interface ServiceFacts {
  readonly command: ServiceCommand
  readonly account: Account
  readonly cwd: string
  /** What the service inherits and what it sets, as currently loaded. */
  readonly variables: Variables
  /** What its wrapper script or command sets. These take precedence over the files of a unit. */
  readonly overrides: Variables
}

/** `name` is that of a unit or an init script. Throws the failures of `exec`. */
export async function queryService(name: string, host: SurveyedHost): Promise<ServiceFacts | Obstacle> {
  const { survey, route, signal } = host
  const output = await askHost(route, serviceScript(name, survey), { signal })
  const account = accountOf(output, survey)
  if (account === undefined) return `the user of ${name} is unknown`

  const inherited = output.lines('inherited')
  const variables = { ...parseVariables(inherited), ...parseVariables(output.lines('variables')) }
  const launcher = output.detail('launcher')
  return {
    command: {
      launcher: launcher ? launcherAt(launcher, 'unit') : undefined,
      // The command of a launcher is recorded under the same key.
      javaLine: launcher ? undefined : output.lines('command')[0],
      isInexact: output.detail('inexact') === 'yes',
      hasUnreadVariables: output.detail('unread') === 'yes' || !inherited.every(isAssignment),
    },
    account,
    cwd: output.detail('cwd') || '/',
    variables,
    overrides: overridesOf(output, variables),
  }
}

/** The account that the service reports, or else the user that the survey has found. */
function accountOf(output: HostOutput, { user }: Survey): Account | undefined {
  const surveyedIds = user === undefined ? [] : [user.uid, ...user.groups].map(String)
  const [uid, ...gids] = output.detail('account')?.match(/\d+/g) ?? surveyedIds
  if (uid === undefined) return undefined
  return [uid, gids[0] ?? uid, gids.join(',')]
}

function overridesOf(output: HostOutput, loadedVariables: Variables): Variables {
  const exported = Object.entries(parseVariables(output.lines('exports')))
  const overrides = Object.fromEntries(exported.filter(([name, value]) => loadedVariables[name] !== value))
  const configDirectory = output.detail('option')
  if (configDirectory) overrides.ZOOCFGDIR = configDirectory
  return overrides
}

const isAssignment = (line: string): boolean => line.includes('=')

/** Parses lines of the form `NAME=value`. */
export function parseVariables(lines: readonly string[]): Variables {
  return Object.fromEntries(lines.filter(isAssignment).map((line) => line.split(/=(.*)/s, 2)))
}

/**
 * Prints one section for each fact about a service: its `account` and `cwd`, the configuration directory in its command
 * (`option`), the facts `launcher`, `inexact`, `unread` and `command`, and three layers of its environment: `inherited`
 * from the login and systemd, its own `variables`, and the `exports` of a wrapper script.
 */
function serviceScript(name: string, survey: Survey): string[] {
  return [
    // These functions need the file name patterns that service.sh turns off.
    'set +f',
    installationLibrary(),
    `find_services ${survey.process === undefined ? 'thorough' : ''}; name=${call(name)}; account=$(account_of "$name")`,
    'section account "$account"; section cwd "$(fact "$name" cwd)"; section option "$(fact "$name" option)"',
    'section launcher "$(fact "$name" launcher)"; section inexact "$(fact "$name" inexact)"',
    'section unread "$(fact "$name" unread)"; section command; fact "$name" command',
    'section inherited; login_environment "$account"; manager_environment',
    'section variables; facts "$name" variable',
    'section exports; facts "$name" export',
  ]
}
