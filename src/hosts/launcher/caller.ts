/*
 * A server's launcher is the script or command that starts its JVM. Its caller is what runs the launcher: a systemd
 * unit, an init script, or a user's shell. This module finds the caller's account, directory and environment, which
 * are needed to predict the JVM flags.
 */

import type { Unit } from '../installation/model.ts'
import { chooseSupervisor } from '../supervisor/choose.ts'
import { launchOfRunning, notedLaunch } from '../supervisor/script-launch.ts'
import { isObstacle, type Obstacle, type Texts } from './launcher.ts'
import { type UnitFiles, unitVariables, type Variables } from './service.ts'
import { type Account, queryService, type ServiceCommand, type SurveyedHost } from './service-facts.ts'
import { readUnitFiles } from './unit-files.ts'

export interface Caller extends ServiceCommand {
  readonly account: Account
  readonly cwd: string
  readonly unit: UnitFiles | undefined
  /** The script in /etc/init.d that starts the server, also under systemd. */
  readonly initScript: string | undefined
  /** The variables that the launcher would receive if its files had these edits. */
  environment(edits: Texts): Variables
}

/** Returns the caller, or an obstacle: the reason why it is unknown. Throws the failures of `exec`. */
export async function callerOf(host: SurveyedHost): Promise<Caller | Obstacle> {
  const { installation, process } = host.survey
  const isRunning = process !== undefined
  const choice = chooseSupervisor(installation!, isRunning)
  if (choice.kind === 'systemd') return unitCaller(choice.unit, host)
  if (choice.kind === 'init') return loadedCaller(choice.script, choice.script, host)
  return shellCaller(host)
}

/** Without a service, the facts come from the running process, or else from the note of its last launch. */
export async function shellCaller({ survey, route, signal }: SurveyedHost): Promise<Caller | Obstacle> {
  const isRunning = survey.process !== undefined
  const launch = isRunning
    ? await launchOfRunning(survey, route, signal)
    : await notedLaunch(survey.files.config!.path, route, signal)
  if (launch === undefined) {
    return 'the server does not run, so the environment of its launcher is unknown. Start it first'
  }
  if ('doubt' in launch) return launch.doubt
  const { uid, gid, groups, cwd, confDir, environment } = launch
  const variables = { ...environment }
  if (confDir !== undefined) variables.ZOOCFGDIR = confDir
  return { account: [uid, gid, groups], cwd, unit: undefined, initScript: undefined, environment: () => variables }
}

async function unitCaller(unit: Unit, host: SurveyedHost): Promise<Caller | Obstacle> {
  const service = await queryService(unit.name, host)
  if (isObstacle(service)) return service
  const files = await readUnitFiles(unit, host.route, host.signal)
  return {
    ...service.command,
    account: service.account,
    cwd: service.cwd,
    unit: files,
    initScript: asInitScript(unit.command[0] ?? unit.name),
    environment: (edits) => ({ ...service.variables, ...unitVariables(files, edits), ...service.overrides }),
  }
}

/** A unit as systemd has loaded it, or an init script. `program` is the first word of its command. */
export async function loadedCaller(name: string, program: string, host: SurveyedHost): Promise<Caller | Obstacle> {
  const service = await queryService(name, host)
  if (isObstacle(service)) return service
  return {
    ...service.command,
    account: service.account,
    cwd: service.cwd,
    unit: undefined,
    initScript: asInitScript(program),
    environment: () => ({ ...service.variables, ...service.overrides }),
  }
}

const asInitScript = (program: string): string | undefined => (program.startsWith('/etc/init.d/') ? program : undefined)
