/*
 * Decides how a new server list can be deployed. During a rolling restart, members run with the old list (`from`) and
 * the new one (`to`) at once, which is unsafe if each list can elect its own leader. A detour reaches the new list
 * through intermediate lists that are safe.
 */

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
import type { Finding } from '../../../../support/finding.ts'
import type { ServerList } from './lists.ts'
import { serverFlags } from './server-flags.ts'

/** `reinstall`: no rollout is known to be safe, so no server may run with the old files. */
export type Rollout =
  { readonly by: 'reconfig' | 'reinstall' } | { readonly by: 'restarts'; readonly order: readonly RolloutStep[] }

export const REINSTALL: Rollout = { by: 'reinstall' }
export const USE_RECONFIG = 'Deploy the present members with --reconfig first, and then change them'
export interface ComparedLists {
  /** The name of the StatefulSet, or null if the members are not pods. */
  readonly statefulSet: string | null
  readonly from: ServerList
  readonly to: ServerList
  /** The other old lists that differ from `to`. */
  readonly alsoRunning: readonly ServerList[]
  /** All old lists. */
  readonly oldLists: readonly ServerList[]
  /** The entries of all old and new members. */
  readonly lines: ServerList['lines']
}

export type Judgement =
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

/** Implements --accept unsafe. */
export function withRiskAccepted(judgement: Judgement): Judgement {
  return judgement.kind === 'unsafe' ? allowed('warning', `: ${judgement.reason}`, REINSTALL) : judgement
}

export function judgeChange(lists: ComparedLists): Judgement {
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
