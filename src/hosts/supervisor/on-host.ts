/*
 * Determines how a server on a host, the subject, is stopped and started. The commands that the user has written take
 * precedence, and the missing ones are derived from the host (derive.ts). A doubt says why none could be derived, and
 * an obstacle why a start would fail.
 */

import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { isKind, rethrowIfFatal } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Unit } from '../installation/model.ts'
import type { Survey } from '../survey/model.ts'
import { probeStart, type StartProbes } from '../trial/examine.ts'
import { chooseSupervisor } from './choose.ts'
import { dependentsCommand, withDependents } from './dependents.ts'
import { type Derived, deriveActions, onlyForRoot } from './derive.ts'
import { doubtOf, type Supervisor, UNOBSERVED } from './model.ts'
import { stalePidFile, withPidFileGuard } from './pid-file.ts'
import { sudoObstacle } from './rights.ts'
import { type Subject, sightingOf, surveySubject, writtenFirst } from './subject.ts'
import { examineUnit, type UnitFacts, unitActions, unitObstacle, withStopOfExited } from './systemd.ts'
import { withUnitState } from './unit-state.ts'
import { leavesToHost, writtenUnit } from './written.ts'

/** `peers` are surveyed only for a stopped server without a unit. Throws `usage` and `interrupted`. */
export async function hostSupervisor(
  subject: Subject,
  peers: readonly Subject[],
  signal: AbortSignal,
): Promise<Supervisor> {
  try {
    return await examineHost(subject, peers, signal)
  } catch (error) {
    if (isKind(error, 'usage')) throw error
    rethrowIfFatal(error)
    // Written commands may work without exec. If a change does need it, its own checks report the failure.
    const doubt = (error as Error).message
    return {
      ...UNOBSERVED,
      ...writtenFirst(subject, {}),
      doubt,
      sighting: (laterSignal) => sightingOf(subject, laterSignal),
    }
  }
}

async function examineHost(
  listedSubject: Subject,
  peers: readonly Subject[],
  signal: AbortSignal,
): Promise<Supervisor> {
  const survey = await surveySubject(listedSubject, signal, { withInstallation: true })
  const subject = withSurveyedConfig(listedSubject, survey)
  const derived = leavesToHost(subject.commands)
    ? await deriveActions(survey, subject, peers, signal)
    : { unit: unitOf(survey) }
  const unit = await examineTargetUnit(survey, subject, derived.unit, signal)
  const dependentsStart = dependentsCommand(unit?.facts.dependents ?? [], subject.commands, survey.callerUid)
  return {
    ...UNOBSERVED,
    ...(unit
      ? controlThroughUnit(unit, dependentsStart, survey, subject)
      : controlWithoutUnit(derived, survey, subject)),
    stopObstacle: await sudoObstacle(subject, [subject.commands.start, dependentsStart], signal),
    probeStart: startProber(survey, subject),
    sighting: (laterSignal) => sightingOf(subject, laterSignal),
  }
}

/** A change asks before each step. A start that has passed its trial is not tried again with the same inputs. */
function startProber({ installation }: Survey, subject: Subject): NonNullable<Supervisor['probeStart']> {
  const passed = new Map<string, StartProbes>()
  return async (survey, options) => {
    const key = JSON.stringify([survey.process?.pid, survey.inputs, [...(options.planned ?? [])]])
    // Only the first survey has the installation, which outlasts a restart.
    const probes = passed.get(key) ?? (await probeStart({ ...survey, installation }, subject, options))
    if (probes.trial?.result === 'started') passed.set(key, probes)
    return probes
  }
}

/** Once the server has stopped, its port no longer leads to its configuration, so the path is kept. */
function withSurveyedConfig(subject: Subject, survey: Survey): Subject {
  const config = subject.executor.config ?? survey.files.config?.path ?? null
  return { ...subject, executor: { ...subject.executor, config } }
}

/** The systemd unit that will run the server after a start. */
interface TargetUnit {
  readonly facts: UnitFacts
  /** The server already belongs to this unit. */
  readonly isCurrent: boolean
  /** A written command names it. */
  readonly isWritten: boolean
}

async function examineTargetUnit(
  survey: Survey,
  subject: Subject,
  currentUnit: Unit | undefined,
  signal: AbortSignal,
): Promise<TargetUnit | undefined> {
  // A written command such as "systemctl start zk-new" may name another unit than the one that runs the server now.
  const writtenName = survey.installation!.hasSystemd ? writtenUnit(subject.commands, subject.executor.id) : undefined
  const name = writtenName ?? currentUnit?.name
  if (name === undefined) return undefined

  const isCurrent = name === currentUnit?.name
  const program = isCurrent ? currentUnit.command[0] : undefined
  const facts = await examineUnit(subject, name, program, signal)
  return { facts, isCurrent, isWritten: writtenName !== undefined }
}

function controlWithoutUnit(derived: Derived, survey: Survey, subject: Subject): Partial<Supervisor> {
  const pidFile = stalePidFile(survey, subject.responds)
  const actions = withPidFileGuard(writtenFirst(subject, derived), pidFile, 'required', subject)
  return { ...actions, ...doubtOf(derived), obstacle: derived.obstacle }
}

/** `dependentsStart` starts the units that stop with the server's unit. Null if there are none. */
function controlThroughUnit(
  { facts, isCurrent, isWritten }: TargetUnit,
  dependentsStart: ServerCommand | null,
  survey: Survey,
  subject: Subject,
): Partial<Supervisor> {
  const isDerived = leavesToHost(subject.commands)
  const rootRestart = call('systemctl', 'restart', facts.name)
  const derived = isDerived ? onlyForRoot(survey, facts.name, unitActions(facts, subject), rootRestart) : {}

  const pidFile = stalePidFile(survey, subject.responds)
  // Each line adds its work around the actions of the line before. A unit may not use the pid file.
  let actions = withPidFileGuard(writtenFirst(subject, derived), pidFile, 'optional', subject)
  if (survey.state === 'absent') actions = withStopOfExited(facts, actions)
  actions = withUnitState(facts, actions, subject)
  if (dependentsStart !== null) actions = withDependents(facts, actions, dependentsStart, subject)

  // The unit's faults count only if it is started directly. A user's own script may correct them first.
  const obstacle = isCurrent && (isDerived || isWritten) ? unitObstacle(subject.executor.id, facts) : undefined
  return { ...actions, ...doubtOf(derived), obstacle }
}

function unitOf({ installation, process }: Survey): Unit | undefined {
  const choice = chooseSupervisor(installation!, process !== undefined)
  return choice.kind === 'systemd' ? choice.unit : undefined
}
