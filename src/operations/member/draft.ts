/* Adds what controls the server to a rehearsed change, and decides whether it is stopped, started and verified. */

import { podService } from '../../change/pods/supervisor.ts'
import { actionMember } from '../../change/restart/view.ts'
import { serviceOf } from '../../hosts/supervisor/model.ts'
import { podHold } from '../../net/platform/pod-set.ts'
import { type Course, changesFiles, courseOf, type Situation } from './course.ts'
import type { MemberEnv } from './refusals.ts'
import type { MemberJob, MemberRequest, RehearsedJob } from './rehearse.ts'

/** A change that has been rehearsed on a copy of the member's files, but not yet checked. */
export interface MemberDraft {
  readonly job: MemberJob
  readonly request: MemberRequest
  readonly env: MemberEnv
  readonly situation: Situation
  readonly course: Course
  readonly rehearsedMs: number
  /** zkops holds and releases the member's pod. */
  readonly movesPod: boolean
}

export const podWorkOf = (env: MemberEnv) => ({ ...env, target: env.found.target })

/** The server is stopped and started by a service of its host, or by the hold of its pod. */
export async function draftChange(
  job: MemberJob,
  rehearsal: RehearsedJob,
  request: MemberRequest,
  env: MemberEnv,
): Promise<MemberDraft> {
  const rehearsedMs = Date.now()
  const { id, hold, starts, signal } = request
  const { member, observer } = env
  const { executor, dataDir, dataLogDir } = rehearsal.copy.host
  const pod = await podHold({ ...executor, dataDir, dataLogDir }, signal)
  const supervisor = env.actions.supervisor(actionMember(member))
  // A change that needs a hold is planned with one even without --hold, so that its refusal shows the same steps.
  const needsHold = changesFiles(rehearsal) && !pod?.isHeld
  const movesPod = pod !== undefined && (hold === true || needsHold)
  const hostService = pod === undefined ? serviceOf(supervisor) : undefined
  const service = movesPod ? podService(id, podWorkOf(env)) : hostService
  const situation = {
    ...rehearsal,
    kind: job.kind,
    view: observer.first,
    member,
    pod,
    supervisor,
    service,
    starts,
  }
  return { job, request, env, situation, course: courseOf(situation), rehearsedMs, movesPod }
}
