/* Detects whether generated files change the membership of the existing files, and reports or refuses the change. */

import { finding } from '../../../../config/profiles/findings.ts'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { listText } from '../../../../quorum/rolling-change.ts'
import { type Refusal, refusal } from '../../../../support/change.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { Output, ReadFile } from '../output.ts'
import type { ComparedLists, Judgement, Rollout } from './judge-change.ts'
import { judgeChange, REINSTALL, withRiskAccepted } from './judge-change.ts'
import { memberLists, podList, type ServerList } from './lists.ts'

export interface MembershipChange {
  readonly findings: readonly Finding[]
  readonly rollout?: Rollout
  readonly refusal?: Refusal
  /** After a refusal, the alternative steps that reach the same membership safely. */
  readonly detour?: readonly string[]
}

export interface MembershipInputs {
  readonly output: Output
  readonly members: readonly NewMember[]
  /** The name of the StatefulSet, or null if the members are not pods. */
  readonly statefulSet: string | null
  readonly acceptUnsafe: boolean
}

export const OVERRIDE = 'If no server runs with the old files, pass --accept unsafe'

/** Returns undefined if the output directory has no files with a different membership. */
export function checkMembership(inputs: MembershipInputs): MembershipChange | undefined {
  const lists = changedLists(inputs)
  if (lists === undefined) return undefined
  const judgement = judgeChange(lists)
  return reportChange(lists.from, lists.to, inputs.acceptUnsafe ? withRiskAccepted(judgement) : judgement)
}

/** The list of the pods, if there is one, and then those in the members' directories. */
function listsIn(read: ReadFile, { members, statefulSet }: MembershipInputs): ServerList[] {
  const ids = members.map(({ id }) => Number(id))
  const ofPods = statefulSet === null ? undefined : podList(read)
  const ofMembers = memberLists(read, ids)
  return ofPods === undefined ? ofMembers : [ofPods, ...ofMembers]
}

function changedLists(inputs: MembershipInputs): ComparedLists | undefined {
  const { output, statefulSet } = inputs
  const generatedLists = listsIn(output.after, inputs)
  const oldLists = listsIn(output.before, inputs)
  const [to] = generatedLists
  if (to === undefined) return undefined
  // The members' old files can disagree, and any of those lists may be running.
  const [from, ...alsoRunning] = oldLists.filter((list) => listText(list) !== listText(to))
  if (from === undefined) return undefined

  // The members' directories come last, and have the hosts that the user passed instead of the names of pods.
  const lines = new Map([...oldLists, ...generatedLists].flatMap((list) => [...list.lines]))
  return { from, to, alsoRunning, oldLists, lines, statefulSet }
}

function reportChange(from: ServerList, to: ServerList, judgement: Judgement): MembershipChange {
  const evidence = { from: listText(from), to: listText(to) }
  const change = `the members change from ${evidence.from} to ${evidence.to}`
  if (judgement.kind === 'unsafe') {
    const { reason, advice, detour } = judgement
    return {
      refusal: refusal('unsafe', `${change}: ${reason}. ${advice}. ${OVERRIDE}`, evidence),
      findings: [],
      detour,
    }
  }
  const { severity, note, rollout } = judgement
  const remedy = rollout === REINSTALL ? { remedy: 'Stop all servers before you deploy these files.' } : {}
  return { findings: [finding('generate.membership', severity, `${change}${note}`, { evidence, ...remedy })], rollout }
}
