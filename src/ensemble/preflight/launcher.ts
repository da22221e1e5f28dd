/* Checks that a member's launcher will start Java, and pass the flags that the running server has. Pure. */

import { redactJvmFlag } from '../../config/disclosure.ts'
import { type FlagChange, type FlagChanges, flagChanges } from '../../hosts/launcher/flag-changes.ts'
import { isObstacle } from '../../hosts/launcher/launcher.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isAfterStart, type NextStart } from '../../hosts/survey/next-start.ts'
import type { StartProbes } from '../../hosts/trial/examine.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'

export interface LauncherEvidence extends StartProbes {
  readonly id: number
  /** A change will install other files first. */
  readonly isPlanned?: boolean | undefined
  /** The names of the flags that the change itself sets or removes, such as `-Xmx`. */
  readonly changedFlags?: readonly string[] | undefined
}

const KEEP_FLAGS = 'Set these flags in a file that its launcher reads, such as java.env beside zoo.cfg'

export function judgeLauncher(evidence: LauncherEvidence, next: NextStart): Outcome {
  return fatalFlagFault(evidence.id, next) ?? judgeNextFlags(evidence, next)
}

function fatalFlagFault(id: number, { survey, config }: NextStart): Outcome | undefined {
  const isChanged = (path: string): boolean => isAfterStart(survey, survey.paths.get(path)?.changedMs)
  // If the server has started with these very files, its launcher evidently does not use a fatal flag in them. Such a
  // flag therefore counts only if the server is down, or if a file has changed since the start.
  const areFilesUntested = survey.process?.startedAtMs === undefined || config.jvm?.files.some(isChanged)
  const fatalFlag = areFilesUntested ? config.jvm?.fatal[0] : undefined
  if (fatalFlag === undefined) return undefined
  const problem = `Java would not start on server ${id}: ${fatalFlag.file}:${fatalFlag.line}: ${fatalFlag.message}`
  return no('config.jvm-flag-invalid', problem, 'Correct the flag')
}

const FLAGS_OR_COMMENT = /^\s*(#.*|(export +)?(\w*(FLAGS|OPTS|HEAP)|JAVA_HOME)=("[^"`]*"|'[^']*'|[^\s"'`;]*)\s*)?$/

/** Whether a file of the launcher sets nothing but JVM flags and the Java to use. */
export function isFileOfFlags({ launchers }: Survey, path: string): boolean {
  const file = launchers.find((launcher) => launcher.path === path && launcher.status === 'read')
  return file?.content.split('\n').every((line) => FLAGS_OR_COMMENT.test(line)) === true
}

/** Undefined unless both command lines are known. */
export function nextFlagChanges(
  { nextCommand, changedFlags = [] }: LauncherEvidence,
  { survey, config }: NextStart,
): FlagChanges | undefined {
  if (nextCommand === undefined || isObstacle(nextCommand) || !survey.flagsComplete) return undefined
  // A setting in zoo.cfg takes the place of its system property.
  const settingNames = [...config.settings.keys()].map((key) => `-Dzookeeper.${key}`)
  return flagChanges(survey.flags, nextCommand, [...changedFlags, ...settingNames, ...nextCommand.unpredictedNames])
}

/** Compares the next command line with the running one. A lost flag is a fault, and a new value is a warning. */
export function judgeNextFlags(evidence: LauncherEvidence, next: NextStart): Outcome {
  const { id, nextCommand = SETUP_GAPS.noLauncher } = evidence
  if (next.survey.process === undefined) return unknown(SETUP_GAPS.noProcess)
  if (isObstacle(nextCommand)) return unknown(nextCommand)
  if (!next.survey.flagsComplete) return unknown(SETUP_GAPS.noEnvironment)

  const { lost, changed, added } = nextFlagChanges(evidence, next)!
  const differs = lost.length + changed.length + added.length > 0
  if (differs && nextCommand.isPartial) return unknown(SETUP_GAPS.hiddenFlags)

  const changes = changed.map(changeText).join(', ')
  if (lost.length > 0) {
    const otherChanges = changes === '' ? '' : `, and change ${changes}`
    const problem = `server ${id} would lose the JVM flags ${lost.map(lossText).join(', ')}${otherChanges}`
    return { ...no('jvm-flags', problem, KEEP_FLAGS), starts: true }
  }
  const isTried = added.length === 0 || evidence.trial?.result === 'started' || nextCommand.javaVerdict !== undefined
  return passIfExamined(
    [
      checkItem('the next command line', isTried, `it adds ${added.map(redactJvmFlag).join(' ')}, which is untried`),
      checkItem('the restart command', !nextCommand.mayChange, SETUP_GAPS.ownRestart),
    ],
    changes === '' ? undefined : `the restart changes the JVM flags of server ${id}: ${changes}`,
  )
}

const changeText = ({ running, next }: FlagChange): string => `${redactJvmFlag(running)} → ${redactJvmFlag(next!)}`

function lossText({ running, next }: FlagChange): string {
  const fallback = next === undefined ? '' : ` (the launcher's default is ${redactJvmFlag(next)})`
  return `${redactJvmFlag(running)}${fallback}`
}
