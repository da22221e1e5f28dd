/* Gathers the evidence about a running server's next start that a survey does not have. */

import { isTemporary } from '../../config/temporary-path.ts'
import { runWithin } from '../../net/platform/ask.ts'
import { containerOf } from '../../net/platform/container.ts'
import { type PodStart, readPodStart } from '../../net/platform/pod-start.ts'
import type { Executor } from '../../net/remote/command.ts'
import { scriptTimeoutMs } from '../../net/remote/time-limit.ts'
import { rethrowIfFatal } from '../../support/errors.ts'
import { flagChanges } from '../launcher/flag-changes.ts'
import { isObstacle, NO_EDITS, type Obstacle, type Texts } from '../launcher/launcher.ts'
import { type NextCommand, nextCommandOf } from '../launcher/next-command.ts'
import { type Subject, surveySubject } from '../supervisor/subject.ts'
import { dataPathsOf, type Survey } from '../survey/model.ts'
import { isUnknownStart, nextStartOf } from '../survey/next-start.ts'
import { startCommandOf } from './start-command.ts'
import { runTrial, type Trial } from './trial.ts'

export interface BootFailure {
  readonly error: string
  /** The data directory that the boot empties, if any. */
  readonly temporaryData: string | undefined
}

export interface StartProbes {
  /** The command line of the next start, or why it is unknown. */
  readonly nextCommand?: NextCommand | Obstacle | undefined
  /** Present if an input has changed or is about to. */
  readonly trial?: Trial | undefined
  /** Present if the start fails only once a boot has emptied /run and /tmp. */
  readonly bootFailure?: BootFailure | undefined
  /** systemd has not loaded the present files of the unit, so the trial has not used them. */
  readonly needsReload?: boolean | undefined
  /** Present for a pod. */
  readonly pod?: PodStart | undefined
}

export interface ProbeOptions {
  /** The files that a change will install. */
  readonly planned?: Texts | undefined
  /** Asks only the launcher. */
  readonly skipsTrials?: boolean
  readonly signal: AbortSignal
}

const EMPTIED_AT_BOOT = /^[^#\n]*(?:^|[=:\s"'])\/(?:var\/)?(?:run|tmp)\//m

export const usesEmptiedDirectory = ({ launchers, flags, files }: Survey): boolean =>
  [...flags, ...[...launchers, files.config].map((file) => file?.content ?? '')].some((text) =>
    EMPTIED_AT_BOOT.test(text),
  )

/** `survey` has the process. A failure of `exec` becomes a reason in the result. */
export async function probeStart(survey: Survey, subject: Subject, options: ProbeOptions): Promise<StartProbes> {
  const { signal } = options
  try {
    const { installation } = survey.installation ? survey : await surveySubject(subject, signal, WITH_INSTALLATION)
    const wholeSurvey = { ...survey, installation }
    const asked = nextCommandOf(wholeSurvey, subject, signal)
    const [nextCommand, tried] = await Promise.all([
      asked,
      options.skipsTrials ? {} : trials(wholeSurvey, asked, subject, options),
    ])
    return { nextCommand, ...tried }
  } catch (error) {
    rethrowIfFatal(error)
    const why = (error as Error).message
    return { nextCommand: why, trial: { result: 'unknown', why } }
  }
}

/** Empty unless `exec` enters a pod. */
export async function probePod(executor: Executor, signal: AbortSignal): Promise<StartProbes> {
  const pod = await readPodStart(containerOf(executor), runWithin({ timeoutMs: scriptTimeoutMs(), signal }))
  return pod === undefined ? {} : { pod }
}

const WITH_INSTALLATION = { withInstallation: true }

async function trials(
  survey: Survey,
  nextCommand: Promise<NextCommand | Obstacle>,
  subject: Subject,
  { planned = NO_EDITS, signal }: ProbeOptions,
): Promise<StartProbes> {
  const isDue = planned.size > 0 || (await hasChangedInput(survey, nextCommand))
  const isBootDue = usesEmptiedDirectory(survey) && survey.units?.some(({ hasServer }) => hasServer)
  const plannedConfig = planned.get(survey.files.config?.path ?? '')
  const newConfig = plannedConfig === undefined ? undefined : Buffer.from(plannedConfig, 'latin1')
  const next = nextStartOf(subject.executor.id, survey, newConfig)
  if (!(isDue || isBootDue) || survey.inputs === undefined || isUnknownStart(next)) return {}

  const start = survey.callerUid === 0 ? await startCommandOf(survey, subject, planned, signal) : NEEDS_ROOT
  if (isObstacle(start)) return isDue ? { trial: { result: 'unknown', why: start } } : {}
  const tryStart = (isAfterBoot: boolean) => runTrial({ start, next, planned, isAfterBoot }, subject, signal)
  const trial = isDue ? await tryStart(false) : undefined
  const error = isBootDue && !start.beginsAsRoot ? await errorAtBoot(tryStart, trial) : undefined
  const bootFailure = error === undefined ? undefined : { error, temporaryData: dataPathsOf(survey).find(isTemporary) }
  return { trial, bootFailure, needsReload: start.needsReload }
}

/** A failure says something about the boot only if an ordinary start works. */
async function errorAtBoot(
  tryStart: (isAfterBoot: boolean) => Promise<Trial>,
  ordinary: Trial | undefined,
): Promise<string | undefined> {
  if (ordinary !== undefined && ordinary.result !== 'started') return undefined
  const afterBoot = await tryStart(true)
  if (afterBoot.result !== 'failed') return undefined
  return (ordinary ?? (await tryStart(false))).result === 'started' ? afterBoot.error : undefined
}

const NEEDS_ROOT = 'a trial start needs root'

/** An optional file may never have existed. Its loss counts unless the launcher shows the same command line. */
async function hasChangedInput({ inputs, flags }: Survey, asked: Promise<NextCommand | Obstacle>): Promise<boolean> {
  const changed = inputs?.changed ?? []
  if (changed.some(({ change }) => change !== 'maybe-gone')) return true
  if (changed.length === 0) return false
  const nextCommand = await asked
  if (isObstacle(nextCommand)) return true
  return Object.values(flagChanges(flags, nextCommand, nextCommand.unpredictedNames)).flat().length > 0
}
