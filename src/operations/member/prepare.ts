/* Turns an offline command with --member into a change that stops, changes, starts and verifies that member. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { listBundles } from '../../change/files/undo-bundle.ts'
import { undoSwap } from '../../change/files/undo-files.ts'
import { applyToMember, type MemberWork } from '../../change/member/apply.ts'
import { editRefusal } from '../../change/member/edits.ts'
import { othersServe } from '../../change/member/gates.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import { withoutOutsiders } from '../../change/member/outsiders.ts'
import { surveyOf } from '../../change/restart/failed-start.ts'
import { knownServers } from '../../change/restart/rollout.ts'
import { actionMember, observerOf, type RollMember } from '../../change/restart/view.ts'
import { accessOf } from '../../ensemble/access.ts'
import { requireReachableAfterStop } from '../../ensemble/survey/container.ts'
import { environmentValue } from '../../net/observe/query.ts'
import { podHold } from '../../net/platform/pod-hold.ts'
import {
  type Applied,
  emptyPlan,
  idleChange,
  type Refusal,
  refusedChange,
  refusedPreview,
  throwIfRefused,
} from '../../support/change.ts'
import { isCode, isKind, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { defaultWaitMs, envOf } from '../roll/env.ts'
import { changesFiles, courseOf, courseRefusal, holdRefusal, replanRefusal, stoppedChecks } from './course.ts'
import { memberPlan } from './plan.ts'
import { identityRefusal, idleRefusal, type MemberEnv, memberJoinRefusal, memberStopRefusal } from './refusals.ts'
import {
  type JobChange,
  type MemberJob,
  type MemberRequest,
  type OpenedMember,
  openCopy,
  type RehearsedJob,
  rehearse,
} from './rehearse.ts'
import { verifyMember } from './verify.ts'

/** After a confirmation that took longer, the other members are checked again for the discarded writes. */
const PROOF_LIFETIME_MS = 60_000

/** Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function planOnMember(job: MemberJob, request: MemberRequest): Promise<JobChange> {
  const { id, live, accept, signal, progress } = request
  const found = await findTargetToChange(live)
  // The member is queried before its files are read, so that they must contain the zxid that it reports.
  const observer = withoutOutsiders(await observerOf(found, signal))
  const copy = await openCopy(request).catch(async (error) => {
    // A pod in a crash loop cannot be read until it is held.
    const server = found.target.servers.find((one) => one.id === id)
    const mayHaveCrashed = server !== undefined && isCode(error, 'server.refused')
    const pod = mayHaveCrashed
      ? await podHold(server, signal).catch((own) => Promise.reject(isKind(own, 'refused') ? own : error))
      : undefined
    if (pod?.hasCrashed && !pod.isHeld) throwIfRefused(holdRefusal(`server ${id}`, pod))
    throw error
  })
  const { executor, dataDir } = copy.host
  const view = observer.first
  const member = [...view.members, ...knownServers(view)].find((one) => one.id === id)
  if (member === undefined) throw new ZkopsError('usage', `server ${id} is not a member of ${found.target.ensemble}`)
  const bytes = copy.location.remote.listing.files.reduce((sum, file) => sum + file.allocatedBytes, 0)
  const waitMs = request.waitMs ?? defaultWaitMs(view, found.target, bytes)
  const base = await envOf({
    found,
    observer,
    members: [member],
    waitMs,
    accept,
    exec: undefined,
    to: undefined,
    signal,
    progress,
  })
  const env: MemberEnv = { ...base, member, keeper: request.keeper, flags: `${found.target.flags} --member ${id}` }
  const unusable = leaseRefusal(copy.files, dataDir) ?? (await identityRefusal(copy, env))
  if (unusable !== null) return refusedChange(emptyPlan(job.kind, { directory: dataDir, member: id }), unusable)

  const versions = await knownVersions(env)
  const now = { target: found.target, responds: member.answer !== null, othersServe: othersServe(view, id), versions }
  const rehearsal = await rehearse(job, await withPeerUser(copy, env), request, now)
  const rehearsedMs = Date.now()
  const pod = await podHold({ ...executor, dataDir, dataLogDir: copy.host.dataLogDir }, signal)
  const service = pod === undefined ? env.actions.stopAndStart(actionMember(member)) : undefined
  const situation = {
    ...rehearsal,
    kind: job.kind,
    view,
    member,
    pod,
    service,
    starts: request.starts,
    flags: env.flags,
  }
  const course = courseOf(situation)
  const plan = memberPlan(job.kind, member, rehearsal, course)
  const changes = changesFiles(rehearsal)
  const findings = [...found.findings, ...rehearsal.findings.map(withoutManualStart(rehearsal))]
  const refused =
    (await (changes ? memberStopRefusal(view, rehearsal, env) : idleRefusal(job.kind, rehearsal, env))) ??
    withRouteFlags(rehearsal.refused, request) ??
    (changes ? editRefusal(rehearsal.edits) : null) ??
    courseRefusal(situation) ??
    (course.verifies || id === request.keeper ? await memberJoinRefusal(copy, rehearsal, env) : null)
  if (refused !== null) return (changes ? refusedPreview : refusedChange)(plan, refused, findings)
  if (plan.steps.length === 0) return idleChange(plan, findings)
  if (course.stop !== undefined) await requireReachableAfterStop(executor, copy.survey, signal)

  let hasStarted = false
  let saved: string | undefined
  const work: MemberWork<RehearsedJob> = {
    ...env,
    plan,
    service,
    rehearsal,
    starts: course.verifies,
    bootMs: waitMs,
    outage: false,
    stopRefusal: (current) => memberStopRefusal(current, rehearsal, env),
    async replan(fingerprint) {
      const isCurrent = !job.beforePut && !now.responds && fingerprint === copy.files.fingerprint
      const discards = rehearsal.needsQuorum || rehearsal.typed != null
      if (isCurrent && !(discards && Date.now() - rehearsedMs > PROOF_LIFETIME_MS)) return rehearsal
      progress.step(`checking the files of ${member.name} again`)
      // The old files return to the first copy, so that the unchanged ones are not fetched during the stop.
      const { swap } = rehearsal.edits
      const bundle = (await listBundles(copy.location.directory)).find((one) => one.id === swap?.bundle.id)
      if (swap?.kind === 'create') await undoSwap(bundle!)
      const stopped = await openCopy(request, copy.location.remote)
      saved = await job.beforePut?.(stopped)
      const again = await rehearse(job, stopped, request, { ...now, responds: false })
      throwIfRefused(replanRefusal(rehearsal, again) ?? editRefusal(again.edits))
      return again
    },
    async verify(rehearsed, started) {
      hasStarted = started !== undefined
      if (saved !== undefined) return [{ check: 'the tree is saved', ok: true, detail: saved }]
      if (started === undefined) return stoppedChecks({ ...situation, ...rehearsed })
      return [...rehearsed.after!.checks, ...(await verifyMember(id, rehearsed, started, env))]
    },
  }
  const apply = async (): Promise<Applied> => {
    const applied = await applyToMember(work)
    const isUndoable = applied.journal !== null && !hasStarted
    return { ...applied, undo: isUndoable ? `zkops data undo ${basename(applied.journal!)}${env.flags}` : null }
  }
  return { plan, refused: null, findings, typed: rehearsal.typed, apply }
}

/** The version that the member reports, or else that of the inventory, or else those of its peers. */
async function knownVersions({ member, observer, found: { target }, signal }: MemberEnv): Promise<readonly string[]> {
  const access = { ...(await accessOf(target)), signal }
  // A server without a quorum reports its version only in its environment.
  const reportedBy = async (one: RollMember): Promise<string | undefined> =>
    one.version ?? environmentValue('zookeeper.version', one, access)
  const own = (await reportedBy(member)) ?? target.zookeeper
  const versions = own == null ? await Promise.all(observer.first.members.map(reportedBy)) : [own]
  return versions.filter((version) => version !== undefined)
}

/** The refusal of a loss ends with the command that accepts it, which must keep the user's other choices. */
function withRouteFlags(refused: Refusal | null, { starts, accept }: MemberRequest): Refusal | null {
  const flags = [...(starts ? [] : [' --no-start']), ...accept.map((risk) => ` --accept ${risk}`)]
  return refused?.code === 'refused.loss' ? { ...refused, why: refused.why + flags.join('') } : refused
}

/** On a new disk, no file shows the server's user. Unless a unit names it, that of a running peer is assumed. */
async function withPeerUser(copy: OpenedMember, env: MemberEnv): Promise<OpenedMember> {
  const { user } = copy.survey
  const isUnknown = user === undefined || (user.uid === 0 && user.source.startsWith('the owner'))
  const peer = env.observer.first.members.find(({ ready }) => ready)
  if (!isUnknown || peer === undefined || existsSync(copy.location.layout.snapshots)) return copy
  return { ...copy, survey: { ...copy.survey, user: (await surveyOf(peer, env))?.user } }
}

/** A resync that is proven to lose nothing needs no warning here, because the start has its own gate. */
function withoutManualStart({ typed }: RehearsedJob): (finding: Finding) => Finding {
  return (finding) => {
    const { remedy: _, ...rest } = finding
    return finding.code === 'data.resync' ? { ...rest, severity: typed == null ? 'info' : 'warning' } : finding
  }
}
