/*
 * Determines how a server is stopped and started. The commands that the user has written take precedence. The missing
 * ones are derived from what runs the server on its host: a systemd unit, an init script or a start script.
 */
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { isKind, nullOnFailure } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Launcher, Unit } from '../installation/model.ts'
import type { Survey } from '../survey/model.ts'
import { chooseSupervisor, whyUnseen } from './choose.ts'
import { commandAction } from './command.ts'
import { dependentsCommand, withDependents } from './dependents.ts'
import { type Actions, type Supervisor, UNOBSERVED } from './model.ts'
import { stalePidFile, withPidFileGuard } from './pid-file.ts'
import { sudoObstacle } from './rights.ts'
import { launchOfRunning, launchOfStopped, notedLaunch, type ScriptLaunch } from './script-launch.ts'
import { scriptActions, scriptObstacle } from './start-script.ts'
import { type Subject, sightingOf, surveySubject, writtenFirst } from './subject.ts'
import { examineUnit, type UnitFacts, unitActions, unitObstacle, withStopOfExited, withUnitState } from './systemd.ts'
import { leavesToHost, writtenUnit } from './written.ts'

/** The actions that the host supplies. `doubt` says why there are none, and `obstacle` why a start would fail. */
interface Derived extends Actions, Pick<Supervisor, 'doubt' | 'obstacle'> {
  /** The unit that runs the server. */
  readonly unit?: Unit | undefined
}

/** `peers` are surveyed only for a stopped server without a unit. Throws `usage` and `interrupted`. */
export async function hostSupervisor(
  subject: Subject,
  peers: readonly Subject[],
  signal: AbortSignal,
): Promise<Supervisor> {
  try {
    return await observe(subject, peers, signal)
  } catch (error) {
    if (isKind(error, 'usage')) throw error
    // This rethrows an interruption or a programming error.
    nullOnFailure(error)
    // Written commands may need no exec, and the checks of a change report an exec that it does need.
    const doubt = (error as Error).message
    return {
      ...UNOBSERVED,
      ...writtenFirst(subject, {}),
      doubt,
      sighting: (laterSignal) => sightingOf(subject, laterSignal),
    }
  }
}

async function observe(originalSubject: Subject, peers: readonly Subject[], signal: AbortSignal): Promise<Supervisor> {
  const survey = await surveySubject(originalSubject, signal, { withInstallation: true })
  const { hasSystemd } = survey.installation!
  // Once the server has stopped, its port no longer leads to its configuration.
  const config = originalSubject.executor.config ?? survey.files.config?.path ?? null
  const subject = { ...originalSubject, executor: { ...originalSubject.executor, config } }
  const { commands, executor } = subject

  const entersContainer = false
  const mayDerive = leavesToHost(commands, entersContainer)
  const derived: Derived = mayDerive ? await derive(survey, subject, peers, signal) : { unit: unitOf(survey) }

  // A written command such as "systemctl start zk-new" may name another unit than the one that runs the server now.
  const namedUnit = hasSystemd ? writtenUnit(commands, executor.id) : undefined
  const unitName = namedUnit ?? derived.unit?.name
  const isCurrentUnit = unitName !== undefined && unitName === derived.unit?.name
  const program = isCurrentUnit ? derived.unit?.command[0] : undefined
  const facts = unitName === undefined ? undefined : await examineUnit(subject, unitName, program, signal)

  const fromHost =
    facts !== undefined && mayDerive ? onlyForRoot(survey, facts.name, unitActions(facts, subject)) : derived
  // A unit may not use the pid file, so a failure to remove a stale one is tolerated under systemd.
  const mustRemovePidFile = facts === undefined
  const actions = withPidFileGuard(
    writtenFirst(subject, fromHost),
    stalePidFile(survey, subject.responds),
    mustRemovePidFile,
    subject,
  )

  // The unit's faults count only if it is started directly. A user's own script may correct them first.
  const startsUnit = isCurrentUnit && (mayDerive || namedUnit !== undefined)
  const obstacle = startsUnit ? unitObstacle(executor.id, facts!) : fromHost.obstacle
  const dependentsStart = dependentsCommand(facts?.dependents ?? [], commands, survey.callerUid)
  return {
    ...UNOBSERVED,
    ...(facts === undefined ? actions : unitSupervisor(facts, actions, dependentsStart, survey, subject)),
    doubt: fromHost.doubt,
    obstacle,
    stopObstacle: await sudoObstacle(subject, [commands.start, dependentsStart], signal),
    sighting: (laterSignal) => sightingOf(subject, laterSignal),
  }
}

function unitSupervisor(
  facts: UnitFacts,
  actions: Actions,
  dependentsStart: ServerCommand | null,
  survey: Survey,
  subject: Subject,
): Partial<Supervisor> {
  const startableActions = survey.state === 'absent' ? withStopOfExited(facts, actions) : actions
  const watchedActions = withUnitState(facts, startableActions, subject)
  if (dependentsStart === null) return watchedActions
  return { ...watchedActions, ...withDependents(facts, watchedActions, dependentsStart, subject) }
}

function unitOf({ installation, process }: Survey): Unit | undefined {
  const choice = chooseSupervisor(installation!, process !== undefined)
  return choice.kind === 'systemd' ? choice.unit : undefined
}

async function derive(
  survey: Survey,
  subject: Subject,
  peers: readonly Subject[],
  signal: AbortSignal,
): Promise<Derived> {
  const { process, files, installation } = survey
  const doubt = whyUnseen(survey, subject.responds)
  if (doubt !== undefined) return { doubt }

  const { launcher, units } = installation!
  // A server that zkops has stopped is started as it ran, unless a unit has taken it over.
  const isUnclaimed = process === undefined && units.every(({ activeState }) => activeState === 'inactive')
  const savedLaunch = isUnclaimed && launcher ? await notedLaunch(files.config!.path, subject, signal) : undefined
  if (savedLaunch !== undefined) return fromScript(launcher!, savedLaunch, subject, signal)

  const choice = chooseSupervisor(installation!, process !== undefined)
  switch (choice.kind) {
    case 'unknown':
      return { doubt: choice.why }
    case 'systemd':
      return { unit: choice.unit }
    case 'init':
      return onlyForRoot(survey, choice.script, initActions(choice.script, subject))
    case 'script': {
      const launch =
        process === undefined
          ? await launchOfStopped(choice.launcher, survey, await scriptPeers(peers, signal), subject, signal)
          : await launchOfRunning(survey, subject, signal)
      const isLaunchUnknown = typeof launch === 'string'
      return isLaunchUnknown ? { doubt: launch } : fromScript(choice.launcher, launch, subject, signal)
    }
  }
}

/** zkops adds no sudo of its own. */
function onlyForRoot({ callerUid }: Survey, service: string, actions: Actions): Derived {
  return callerUid === 0 ? actions : { doubt: `only root can control ${service}, and exec runs as uid ${callerUid}` }
}

function initActions(script: string, subject: Subject): Actions {
  const action = (verb: 'stop' | 'start') =>
    commandAction(verb, { command: call(script, verb), where: 'member' }, subject)
  return { stop: action('stop'), start: action('start') }
}

async function fromScript(
  launcher: Launcher,
  launch: ScriptLaunch,
  subject: Subject,
  signal: AbortSignal,
): Promise<Derived> {
  const actions = scriptActions(
    launcher,
    launch,
    (laterSignal) => surveySubject(subject, laterSignal, { withInstallation: true }),
    subject,
  )
  return { ...actions, obstacle: await scriptObstacle(launcher, launch, subject, signal) }
}

/** Surveys the peers, and keeps those that run from a start script. They show how to start a stopped server. */
async function scriptPeers(peers: readonly Subject[], signal: AbortSignal): Promise<readonly Survey[]> {
  const surveys = await Promise.all(
    peers.map((peer) => surveySubject(peer, signal, { withInstallation: true }).catch(nullOnFailure)),
  )
  return surveys.flatMap((survey) => {
    const isScript = survey?.process !== undefined && chooseSupervisor(survey.installation!, true).kind === 'script'
    return isScript ? [survey] : []
  })
}
