/*
 * Derives the actions that stop and start a server, the subject, from what runs it on its host: a systemd unit, an
 * init script or a start script. A launch is the account and the environment with which a start script is called.
 */

import { nullUnlessFatal } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Launcher, Unit } from '../installation/model.ts'
import type { Survey } from '../survey/model.ts'
import { chooseSupervisor, whyUnseen } from './choose.ts'
import { commandAction } from './command.ts'
import { launchOfStopped } from './inferred-launch.ts'
import type { Actions, MaybeDoubt, Supervisor } from './model.ts'
import { launchOfRunning, notedLaunch, type ScriptLaunch } from './script-launch.ts'
import { scriptActions, scriptObstacle } from './start-script.ts'
import { type Subject, surveySubject } from './subject.ts'

/** The actions that the host supplies. `doubt` says why there are none, and `obstacle` why a start would fail. */
export interface Derived extends Actions, MaybeDoubt, Pick<Supervisor, 'obstacle'> {
  /** The unit that runs the server. */
  readonly unit?: Unit | undefined
}

/** For a systemd service, only the unit is returned: its actions depend on facts that are read later. */
export async function deriveActions(
  survey: Survey,
  subject: Subject,
  peers: readonly Subject[],
  signal: AbortSignal,
): Promise<Derived> {
  const { process, files, installation } = survey
  const doubt = whyUnseen(survey, subject.responds)
  if (doubt !== undefined) return doubt

  const { launcher, units } = installation!
  // A server that zkops has stopped is started as it ran, unless a unit has taken it over.
  const isUnclaimed = process === undefined && units.every(({ activeState }) => activeState === 'inactive')
  const savedLaunch = isUnclaimed && launcher ? await notedLaunch(files.config!.path, subject, signal) : undefined
  if (savedLaunch !== undefined) return fromScript(launcher!, savedLaunch, subject, signal)

  const choice = chooseSupervisor(installation!, process !== undefined)
  switch (choice.kind) {
    case 'unknown':
      return { doubt: choice.why, ...rootWithoutBus(survey) }
    case 'systemd':
      return { unit: choice.unit }
    case 'init':
      return onlyForRoot(survey, choice.script, initActions(choice.script, subject))
    case 'script': {
      const launch =
        process === undefined
          ? await launchOfStopped(choice.launcher, survey, await scriptPeers(peers, signal), subject, signal)
          : await launchOfRunning(survey, subject, signal)
      return 'doubt' in launch ? launch : fromScript(choice.launcher, launch, subject, signal)
    }
  }
}

/** Root reaches systemd without D-Bus. For other users, only the unit files suggest a restart to print. */
function rootWithoutBus({ installation, callerUid }: Survey): MaybeDoubt {
  const { unitsProblem, undecidedUnits } = installation!
  if (unitsProblem === undefined || callerUid === 0) return {}
  const [unit, ...others] = undecidedUnits
  const isOnlyUnit = unit !== undefined && others.length === 0
  return { needsRoot: true, rootRestart: isOnlyUnit ? call('systemctl', 'restart', unit.name) : undefined }
}

/** zkops adds no sudo of its own. */
export function onlyForRoot({ callerUid }: Survey, service: string, actions: Actions, rootRestart?: string): Derived {
  return callerUid === 0 ? actions : { doubt: `only root can control ${service}`, needsRoot: true, rootRestart }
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
    peers.map((peer) => surveySubject(peer, signal, { withInstallation: true }).catch(nullUnlessFatal)),
  )
  return surveys.flatMap((survey) => {
    const isScript = survey?.process !== undefined && chooseSupervisor(survey.installation!, true).kind === 'script'
    return isScript ? [survey] : []
  })
}
