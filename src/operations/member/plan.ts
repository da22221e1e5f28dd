/* The plan of a change to a member: the steps of the local plan, between a stop and a start. Pure. */

import { type MemberStep, shownSteps } from '../../change/member/steps.ts'
import type { RollMember } from '../../change/restart/view.ts'
import { type Loss, makePlan, type Plan, reversibleStep, withNotes } from '../../support/change.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import type { Course } from './course.ts'
import type { RehearsedJob } from './rehearse.ts'
import type { StartOutlook } from './start.ts'

/** Replaces the paths of the copy under `root` with those of the member, so that equal plans have the same id. */
export function onMember<T>(value: T, root: string): T {
  if (typeof value === 'string') return value.replaceAll(root, '') as T
  if (Array.isArray(value)) return value.map((item) => onMember(item, root)) as T
  if (value?.constructor !== Object) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, onMember(item, root)])) as T
}

export function memberSteps(
  { name, address }: RollMember,
  rehearsed: RehearsedJob,
  course: Course,
  saved: StartOutlook['saved'],
): MemberStep[] {
  const { root, directories, markers } = rehearsed.edits
  const { stop, start, verifies } = course
  const server = `${name} (${address.host})`
  const steps: MemberStep[] = []
  // The export comes first, because a supervisor may start the server as soon as its files allow that.
  if (saved !== undefined) {
    const shown = [reversibleStep('export', `the writes of ${name}`, `that the leader may lack, to ${saved.file}`)]
    steps.push({ kind: 'export', write: saved.write, shown })
  }
  if (stop !== undefined) {
    steps.push({ kind: 'stop', command: stop, shown: [reversibleStep('stop', server, `runs: ${stop.text}`)] })
  }
  const fileSteps = [
    ...directories.map(({ path, uid }) => reversibleStep('make', path, `directory owned by user ${uid}`)),
    ...onMember(rehearsed.plan.steps, root).map(({ n: _, ...step }) => step),
    ...markers.map(({ path, content }) =>
      reversibleStep('write', path, content.trim() || 'lets the member vote once without data'),
    ),
  ]
  steps.push({ kind: 'put', shown: fileSteps })
  if (!verifies) return steps
  const commands = start === undefined ? [] : [start]
  const shown = commands.map(({ text }) => ({
    action: 'start',
    target: server,
    detail: `runs: ${text}`,
    reversible: false,
  }))
  return [
    ...steps,
    { kind: 'start', commands, shown },
    { kind: 'verify', shown: [reversibleStep('verify', server, 'serves, and has the expected data')] },
  ]
}

/** Replaces `uncounted` with the distinct `risks`, if there are any. */
export function withRisks(loss: Loss, risks: readonly (string | undefined)[]): Loss {
  const distinctRisks = new Set(risks.filter((risk) => risk !== undefined))
  return distinctRisks.size === 0 ? loss : { ...loss, uncounted: [...distinctRisks].join('; ') }
}

function undoText({ steps, undo }: Plan, { swap }: RehearsedJob['edits']): string {
  if (steps.length === 0) return `${NOTHING_TO_UNDO}: no file is replaced`
  if (swap?.kind === 'undo') return undo
  return 'The original files are kept in zkops-undo on the member. "data undo" restores them until the server writes again.'
}

export function memberPlan(
  kind: string,
  member: RollMember,
  rehearsed: RehearsedJob,
  steps: readonly MemberStep[],
  outlooks: readonly Pick<StartOutlook, 'loss' | 'notes' | 'saved'>[],
): Plan {
  const localPlan = onMember(rehearsed.plan, rehearsed.edits.root)
  const plan = makePlan({
    kind,
    base: { ...localPlan.base, member: member.id },
    steps: shownSteps(steps),
    loses: withRisks(localPlan.loses, [localPlan.loses.uncounted, ...outlooks.map(({ loss }) => loss)]),
    undo: undoText(localPlan, rehearsed.edits),
  })
  return withNotes(plan, [
    ...(rehearsed.plan.notes ?? []),
    ...outlooks.flatMap(({ notes, saved }) => (saved === undefined ? notes : [...notes, saved.advice])),
  ])
}
