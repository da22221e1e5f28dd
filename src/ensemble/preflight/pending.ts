/* What the next start of a running member would change. Health, status and plans share this comparison. Pure. */

import { redactJvmFlag } from '../../config/disclosure.ts'
import { flagName } from '../../config/launcher/flag-name.ts'
import { MAX_HEAP } from '../../hosts/launcher/flags.ts'
import { isObstacle } from '../../hosts/launcher/launcher.ts'
import type { ChangedInput, InputKind } from '../../hosts/survey/inputs.ts'
import type { NextStart } from '../../hosts/survey/next-start.ts'
import type { StartProbes } from '../../hosts/trial/examine.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { isFileOfFlags, type LauncherEvidence, nextFlagChanges } from './launcher.ts'

export interface PendingChange {
  /** @description heap, flag, Java, release, revision (of a StatefulSet), or the key of a setting. */
  readonly subject: string
  /** @description Null if it is not set. */
  readonly running: string | null
  readonly next: string | null
}

const SERVER_JAR = /\/zookeeper-(\d+\.\d+\.\d+)\.jar/

/** The release on the class path of the next start, if its launcher names the jars. */
export const nextVersionOf = ({ nextCommand }: StartProbes): string | undefined =>
  isObstacle(nextCommand) ? undefined : SERVER_JAR.exec(nextCommand?.flags.join(' ') ?? '')?.[1]

/** The changes of the heap, the other flags, Java and the release, or of a pod's revision. */
export function pendingLaunch(
  evidence: LauncherEvidence & { readonly answer: MemberResponse | null },
  next: NextStart,
): readonly PendingChange[] {
  const { nextCommand, answer, pod } = evidence
  if (pod?.revision) return [{ subject: 'revision', running: pod.revision.running, next: pod.revision.next }]
  if (nextCommand === undefined || isObstacle(nextCommand)) return []
  const versions = [
    { subject: 'Java', running: next.survey.process?.javaVersion, next: nextCommand.javaVersion },
    {
      subject: 'release',
      running: /^[\d.]+/.exec(answer?.version ?? '')?.[0],
      next: nextVersionOf(evidence),
    },
  ].filter((change): change is typeof change & PendingChange => !!change.running && !!change.next)

  const changes = nextCommand.isPartial ? undefined : nextFlagChanges(evidence, next)
  const { lost = [], changed = [], added = [] } = changes ?? {}
  const flags = [...lost, ...changed, ...added.map((flag) => ({ running: undefined, next: flag }))]
  return [
    ...versions.filter((change) => change.running !== change.next),
    ...flags.map((flag) => ({
      subject: flagName((flag.running ?? flag.next)!) === MAX_HEAP ? 'heap' : 'flag',
      running: flag.running === undefined ? null : redactJvmFlag(flag.running),
      next: flag.next === undefined ? null : redactJvmFlag(flag.next),
    })),
  ]
}

/** The kinds of input whose content shapes the running server. */
const LOADED: readonly InputKind[] = [
  'program',
  'java',
  'library',
  'launcher',
  'optional',
  'config',
  'named',
  'account',
]

/**
 * The inputs that may have a content which the running server has not loaded. Their earlier content is unknown, except
 * that the command line shows the whole effect of a file of flags.
 */
export function newInputs(evidence: LauncherEvidence, next: NextStart): readonly ChangedInput[] {
  const { survey } = next
  const { nextCommand } = evidence
  const knowsFlags =
    nextFlagChanges(evidence, next) !== undefined && !isObstacle(nextCommand) && !nextCommand!.isPartial
  return (survey.inputs?.changed ?? []).filter(({ kind, change, path }) => {
    const isCompared = knowsFlags && isFileOfFlags(survey, path)
    return LOADED.includes(kind) && change !== 'retouched' && change !== 'maybe-gone' && !isCompared
  })
}

const lineOf = (javaVersion: string | null): string | undefined => /^(?:1\.)?(\d+)/.exec(javaVersion ?? '')?.[1]

/** Whether it is only another update of the same Java. */
export const isJavaUpdate = ({ subject, running, next }: PendingChange): boolean =>
  subject === 'Java' && lineOf(running) === lineOf(next)

/** `Java 17 → 25, heap -Xmx1g → -Xmx2g`. */
export function pendingText(changes: readonly PendingChange[]): string {
  const texts = changes.map((change) => {
    if (change.subject === 'flag' && change.running === null) return `new flag ${change.next}`
    const isNewLine = change.subject === 'Java' && !isJavaUpdate(change)
    const [running, next] = [change.running, change.next].map((value) => (isNewLine ? lineOf(value) : value) ?? 'unset')
    return `${change.subject} ${running} → ${next}`
  })
  return texts.join(', ')
}
