/* Checks generated files that change the membership of the existing files, and chooses a safe rollout. */

import type { ServerLine } from '../../../../config/ensemble.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { fullLine, type NewMember } from '../../../../config/profiles/members.ts'
import type { Counterexample } from '../../../../quorum/check-plan.ts'
import {
  MAX_MEMBERS,
  type Membership,
  membersOf,
  quorumSystem,
  universeOf,
  votersOf,
} from '../../../../quorum/quorum.ts'
import { judgeRollingChange, listText, type RolloutStep } from '../../../../quorum/rolling-change.ts'
import { type Refusal, refusal } from '../../../../support/change.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { Output, ReadFile } from '../output.ts'
import { memberLists, podList, type ServerList } from './lists.ts'

/** `reinstall`: no rollout is known to be safe, so no server may run with the old files. */
export type Rollout =
  | { readonly by: 'reconfig' | 'reinstall' }
  | { readonly by: 'restarts'; readonly order: readonly RolloutStep[] }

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

export const REINSTALL: Rollout = { by: 'reinstall' }
export const USE_RECONFIG = 'Deploy the present members with --reconfig first, and then change them'
export const OVERRIDE = 'If no server runs with the old files, pass --accept unsafe'

/** Returns undefined if the output directory has no files with a different membership. */
export function checkMembership(inputs: MembershipInputs): MembershipChange | undefined {
  const { members, output, statefulSet } = inputs
  const ids = members.map(({ id }) => Number(id))
  const listsIn = (read: ReadFile): ServerList[] => {
    const ofPods = statefulSet === null ? undefined : podList(read)
    const ofMembers = memberLists(read, ids)
    return ofPods === undefined ? ofMembers : [ofPods, ...ofMembers]
  }
  const generatedLists = listsIn(output.after)
  const oldLists = listsIn(output.before)
  const [to] = generatedLists
  if (to === undefined) return undefined
  // The members' old files can disagree, and any of those lists may be running.
  const [from, ...alsoRunning] = oldLists.filter((list) => listText(list) !== listText(to))
  if (from === undefined) return undefined

  // The members' directories come last, and have the hosts that the user passed instead of the names of pods.
  const lines = new Map([...oldLists, ...generatedLists].flatMap((list) => [...list.lines]))
  let judgement = judgeChange({ from, to, alsoRunning, oldLists, lines, statefulSet })
  if (judgement.kind === 'unsafe' && inputs.acceptUnsafe) {
    judgement = allowed('warning', `: ${judgement.reason}`, REINSTALL)
  }
  return reportChange(from, to, judgement)
}

interface ComparedLists extends Pick<MembershipInputs, 'statefulSet'> {
  readonly from: ServerList
  readonly to: ServerList
  /** The other old lists that differ from `to`. */
  readonly alsoRunning: readonly ServerList[]
  /** All old lists. */
  readonly oldLists: readonly ServerList[]
  /** The entries of all old and new members. */
  readonly lines: ServerList['lines']
}

type Judgement =
  | {
      readonly kind: 'allowed'
      readonly severity: Finding['severity']
      readonly note: string
      readonly rollout: Rollout
    }
  | { readonly kind: 'unsafe'; readonly reason: string; readonly advice: string; readonly detour: readonly string[] }

/** `note` continues the sentence that names the two lists. */
function allowed(severity: Finding['severity'], note: string, rollout: Rollout): Judgement {
  return { kind: 'allowed', severity, note, rollout }
}

function unsafe(reason: string, advice: string, detour: readonly string[] = []): Judgement {
  return { kind: 'unsafe', reason, advice, detour }
}

function judgeChange(lists: ComparedLists): Judgement {
  const { from, to, oldLists, statefulSet } = lists
  const podConflict = statefulSet === null ? undefined : movedPod(from, to, statefulSet)
  if (podConflict !== undefined) return unsafe(podConflict, 'A StatefulSet can add or remove only the highest ids')
  if (from.reconfig && to.reconfig) {
    return allowed('warning', ' only through "zkops reconfig"', { by: 'reconfig' })
  }
  if (new Set([...oldLists, to].flatMap(votersOf)).size > MAX_MEMBERS) {
    return allowed('warning', `; not checked: there are more than ${MAX_MEMBERS} voters`, REINSTALL)
  }
  return judgeRestarts(lists)
}

function judgeRestarts({ from, to, alsoRunning, lines, statefulSet }: ComparedLists): Judgement {
  const verdict = judgeRollingChange({ from, to, alsoRunning })
  // The list that is deployed next. For an unsafe change, `verdict.lists` has safe intermediate lists, if any exist.
  const firstList = verdict.safe ? to : verdict.lists?.[0]
  const hasStaticPods = statefulSet !== null && !to.reconfig
  if (hasStaticPods && firstList !== undefined && !canJoin(from, firstList)) {
    return unsafe('the present voters are too few to admit a new pod, which cannot vote without data', USE_RECONFIG)
  }
  if (verdict.safe) {
    const rollout: Rollout = to.reconfig ? { by: 'reconfig' } : { by: 'restarts', order: verdict.order }
    if (verdict.outage === null) return allowed('info', '', rollout)
    return allowed('warning', ', and the ensemble has no quorum during some of the restarts', rollout)
  }

  const reason = splitBrainText(verdict.counterexample)
  if (verdict.lists === null) return unsafe(reason, USE_RECONFIG)
  const steps = verdict.lists.map(
    (list) => `Generate with ${serverFlags(list, lines)}, and complete the steps that the command prints.`,
  )
  return unsafe(reason, `Roll out ${verdict.lists.map(listText).join(', then ')}`, steps)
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

/** A new member follows a leader only if a quorum of its own list confirms that leader. */
export function canJoin(from: Membership, to: Membership): boolean {
  const universe = universeOf([from, to])
  return quorumSystem(to, universe).isQuorum(membersOf(universe, votersOf(from)))
}

function splitBrainText({ quorums: [oldQuorum, newQuorum] }: Counterexample): string {
  return `during the restarts, ${oldQuorum} can elect one leader with the old files and ${newQuorum} another with the new files, which loses acknowledged writes`
}

/** Pods take the ids in ascending order, and each keeps its volume. */
function movedPod(from: Membership, to: Membership, statefulSet: string): string | undefined {
  const oldIds = [...from.servers.keys()]
  const newIds = [...to.servers.keys()]
  const pod = oldIds.findIndex((id, i) => i < newIds.length && id !== newIds[i])
  if (pod < 0) return undefined
  return `pod ${statefulSet}-${pod} would become member ${newIds[pod]}, but has the volume of member ${oldIds[pod]}`
}

/** The flags of config generate that produce this membership, such as `--server 1=zk1 2=zk2 3=zk3`. */
export function serverFlags({ servers, groups, weights }: Membership, lines: ServerList['lines']): string {
  const members = [...servers]
    .sort(([a], [b]) => a - b)
    .map(([id, role]) => `${id}=${serverArgument(lines.get(id)!, role)}`)
  const settings = [
    ...[...groups].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ]
  return ['--server', ...members, ...settings.flatMap((setting) => ['--set', setting])].map(quoted).join(' ')
}

const ROLE_IN_ENTRY = /:(participant|observer)(?=[;|]|$)/gi

/** Returns the entry with this role, or only its host if everything else is the default. */
function serverArgument({ setting, addresses }: ServerLine, role: string): string {
  // An empty client part keeps an entry of the dynamic file from getting the default port.
  const lacksClientPart = setting.file !== 'zoo.cfg' && !setting.value.includes(';')
  const entry = lacksClientPart ? `${setting.value};` : setting.value
  const entryWithRole = entry.replace(ROLE_IN_ENTRY, `:${role}`)
  const { host } = addresses[0]!
  return fullLine(entryWithRole) === fullLine(host) ? host : entryWithRole
}
