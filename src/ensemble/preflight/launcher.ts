/* Checks that a member's launcher will start Java, and pass the flags that the running server has. Pure. */

import { redactJvmFlag } from '../../config/disclosure.ts'
import { type FlagChange, flagChanges } from '../../hosts/launcher/flag-changes.ts'
import { isObstacle, type Obstacle } from '../../hosts/launcher/launcher.ts'
import type { NextCommand } from '../../hosts/launcher/next-command.ts'
import { isAfterStart, type NextStart } from '../../hosts/survey/next-start.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'

export interface LauncherEvidence {
  readonly id: number
  /** The command line of the next start, or why it is unknown. It is predicted only for a member that will restart. */
  readonly nextCommand?: NextCommand | Obstacle | undefined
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

/** Compares the next command line with the running one. A lost flag is a fault, and a new value is a warning. */
export function judgeNextFlags(
  { id, nextCommand = SETUP_GAPS.noLauncher, changedFlags = [] }: LauncherEvidence,
  { survey, config }: NextStart,
): Outcome {
  if (survey.process === undefined) return unknown(SETUP_GAPS.noProcess)
  if (isObstacle(nextCommand)) return unknown(nextCommand)
  if (!survey.flagsComplete) return unknown(SETUP_GAPS.noEnvironment)

  // A setting in zoo.cfg takes the place of its system property.
  const settingNames = [...config.settings.keys()].map((key) => `-Dzookeeper.${key}`)
  const ignoredNames = [...changedFlags, ...settingNames, ...nextCommand.unpredictedNames]
  const { lost, changed, added } = flagChanges(survey.flags, nextCommand, ignoredNames)
  const differs = lost.length + changed.length + added.length > 0
  if (differs && nextCommand.isPartial) return unknown(SETUP_GAPS.hiddenFlags)

  const changes = changed.map(changeText).join(', ')
  if (lost.length > 0) {
    const otherChanges = changes === '' ? '' : `, and change ${changes}`
    const problem = `server ${id} would lose the JVM flags ${lost.map(lossText).join(', ')}${otherChanges}`
    return no('jvm-flags', problem, KEEP_FLAGS)
  }
  const additions = added.map(redactJvmFlag).join(' ')
  return passIfExamined(
    [
      checkItem('the next command line', added.length === 0, `it adds ${additions}, which only Java can validate`),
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
