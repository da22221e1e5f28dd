/*
 * The phases of a change to one member's files: `data repair`, `undo`, `seed` and `init`, and `epoch repair`. Planning
 * only reads the member, and is `prepareMember` below. Applying is change/member/run.ts, which asks execution.ts again:
 *
 *   stop      if the ensemble still allows it
 *   put       after a second rehearsal, if the files have changed since the first
 *   start     if the order of the starts is still safe
 *   verify    that the member serves the data of the others
 *
 * Planning builds up its state in this order:
 *
 *   request     the member and the user's flags
 *   job         the command's local planner: repair, undo, seed or init
 *   copy        the member's files, fetched into a local directory
 *   env         the means to poll, stop and start the member
 *   rehearsal   the job applied to the copy: its edits, and the simulated starts before and after
 *   situation   the rehearsal with the view, the supervisor and the pod
 *   course      whether the server is stopped, started and verified
 *   draft       all of these, before the checks
 *   work        the steps, and the callbacks that check them again while they run
 */

import { interruptedJobNotes } from '../../change/install/interrupted.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import { emptyPlan, refusedChange } from '../../support/change.ts'
import { mountRefusal } from './course-refusals.ts'
import { draftChange } from './draft.ts'
import { MemberExecution } from './execution.ts'
import { checkGates, upcomingElection } from './gates.ts'
import { observeForChange, withPeerUser } from './observe.ts'
import { changeOf, type PreparedMember } from './prepared.ts'
import { identityRefusal } from './refusals.ts'
import { type JobChange, type MemberJob, type MemberRequest, rehearse } from './rehearse.ts'

/** Runs the phases that do not depend on the order of starts. Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function prepareMember(job: MemberJob, request: MemberRequest): Promise<PreparedMember> {
  // 1. Query the ensemble, and copy the member's files.
  const { copy, env } = await observeForChange(request)
  const { dataDir } = copy.host

  // 2. Make sure that these are the member's files, and that no other change uses them.
  const refused =
    leaseRefusal(copy.files, dataDir) ??
    mountRefusal(env.member.name, copy.survey) ??
    (await identityRefusal(copy, env))
  if (refused !== null)
    return { rejected: refusedChange(emptyPlan(job.kind, { directory: dataDir, member: request.id }), refused) }

  // 3. Apply the job to the copy, and simulate a start before and after it.
  const rehearsal = await rehearse(job, await withPeerUser(copy, env), request, env)

  // 4. Decide whether the server is stopped, started and verified, and by which supervisor.
  const draft = await draftChange(job, rehearsal, request, env)

  // 5. Check the stop, the new files and the start. Without a leader, also read the data of the other members.
  const gates = await checkGates(draft)
  const election = await upcomingElection(draft, gates)

  const saved = gates.outlooks.find((outlook) => outlook.saved !== undefined)?.saved
  const notes = env.member.ready ? [] : await interruptedJobNotes(env.found.target)
  return { draft, gates, notes, execution: new MemberExecution(draft, election, saved) }
}

/** Throws like `prepareMember`. */
export async function planOnMember(job: MemberJob, request: MemberRequest): Promise<JobChange> {
  // 6. Check the order of the starts, ask for consent to a loss, and build the plan. outage.ts does so for several members.
  return changeOf(await prepareMember(job, request), [])
}
