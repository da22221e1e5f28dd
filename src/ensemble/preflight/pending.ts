/* What the next start of a running member would change. Health, status and plans share this comparison. Pure. */

import { redactJvmFlag } from '../../config/disclosure.ts'
import { flagName } from '../../config/launcher/flag-name.ts'
import { MAX_HEAP } from '../../hosts/launcher/flags.ts'
import { isObstacle } from '../../hosts/launcher/launcher.ts'
import type { NextStart } from '../../hosts/survey/next-start.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { type LauncherEvidence, nextFlagChanges } from './launcher.ts'

export interface PendingChange {
  /** @description heap, flag, Java, release, or the key of a setting. */
  readonly subject: string
  /** @description Null if it is not set. */
  readonly running: string | null
  readonly next: string | null
}

const SERVER_JAR = /\/zookeeper-(\d+\.\d+\.\d+)\.jar/

/** The changes of the heap, the other flags, Java and the release. */
export function pendingLaunch(
  evidence: LauncherEvidence & { readonly answer: MemberResponse | null },
  next: NextStart,
): readonly PendingChange[] {
  const { nextCommand, answer } = evidence
  if (nextCommand === undefined || isObstacle(nextCommand)) return []
  const versions = [
    { subject: 'Java', running: next.survey.process?.javaVersion, next: nextCommand.javaVersion },
    {
      subject: 'release',
      running: /^[\d.]+/.exec(answer?.version ?? '')?.[0],
      next: SERVER_JAR.exec(nextCommand.flags.join(' '))?.[1],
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
