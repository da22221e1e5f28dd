/*
 * Decides what to do about pods that would block a hold or a release. A held pod sleeps instead of running its server,
 * and a goal lists the pods to hold, release and restart.
 */

import { evidenceOf } from '../../ensemble/stop/observe.ts'
import { judgeStop } from '../../ensemble/stop/verdict.ts'
import { locateMember } from '../../hosts/survey/locate.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { blockersOf, type HoldGoal } from '../../net/platform/pod-plan.ts'
import type { PodSet, SetPod } from '../../net/platform/pod-set.ts'
import { keepsData } from '../../net/platform/pod-volumes.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { queryServer, serves } from '../install/servers.ts'
import { unsavedRefusal } from '../member/gates.ts'
import type { HoldOutlook } from './checks.ts'
import type { MemberSet, PodWork } from './members.ts'

/**
 * Under OrderedReady, a pod that is not ready blocks the creation of all higher pods. Adds such pods to the goal as
 * restarts, or refuses the goal. A pod whose server already serves is about to become ready, and is not restarted.
 */
export async function withRestarts(
  set: MemberSet,
  goal: HoldGoal,
  work: PodWork,
): Promise<HoldGoal & Pick<HoldOutlook, 'refused'>> {
  const restart: string[] = []
  for (const pod of blockersOf(set, goal).filter(({ sleeps }) => !sleeps)) {
    const executor = set.servers.get(pod.name)
    if (executor === undefined) return { ...goal, refused: blockedRefusal(set, pod) }
    const member = await queryServer({ executor }, work)
    if (serves(member)) continue
    const refused = await restartRefusal(set, pod, member.answer, work)
    if (refused !== null) return { ...goal, refused }
    restart.push(pod.name)
  }
  return { ...goal, restart, refused: null }
}

/** Refuses to restart a member's pod if that could lose its files, or a tree that exists only in memory. */
async function restartRefusal(
  set: MemberSet,
  pod: SetPod,
  answer: MemberResponse | null,
  work: PodWork,
): Promise<Refusal | null> {
  const executor = set.servers.get(pod.name)!
  // A pod that does not exist has nothing to lose.
  if (pod.object === undefined) return null
  // A pod that keeps crashing has no tree in memory, so only its files matter.
  if (pod.keepsCrashing) return keepsData(pod.object, set.container, executor) ? null : blockedRefusal(set, pod)

  const location = await locateMember(executor, work).catch(nullUnlessFatal)
  if (location === null || !keepsData(pod.object, set.container, location)) return blockedRefusal(set, pod)

  const { id } = executor
  const verdict = judgeStop(evidenceOf(id, answer, location.survey))
  return unsavedRefusal(id, verdict)
}

function blockedRefusal(set: PodSet, { name }: SetPod): Refusal {
  const why = `StatefulSet ${set.name} creates no higher pod until ${name} is ready (OrderedReady), and zkops cannot restart that pod safely`
  return refusal('hold', `${why}. For its events, run: ${set.kubectl('describe', 'pod', name).text}`)
}
