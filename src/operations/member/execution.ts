/* Applies a rehearsed change to a member. The files and the ensemble may have changed since, so both are checked again. */

import { basename } from 'node:path'
import { listBundles } from '../../change/files/read-bundles.ts'
import { undoSwap } from '../../change/files/undo-files.ts'
import { applyToMember, type MemberWork } from '../../change/member/apply.ts'
import { editRefusal } from '../../change/member/edit-refusal.ts'
import { forgetfulStartRefusal } from '../../change/member/join-gates.ts'
import { startMember } from '../../change/member/service.ts'
import type { RollView } from '../../change/restart/view.ts'
import type { Election } from '../../ensemble/election.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { leaderCheck, OLDER_DATA } from '../../ensemble/start-order-report.ts'
import { type Applied, type Check, type Plan, type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { rethrowIfFatal } from '../../support/errors.ts'
import { openCopy } from './copy.ts'
import { leftStoppedCheck, SERVES, stoppedChecks } from './course.ts'
import { replanRefusal } from './course-refusals.ts'
import type { MemberDraft } from './draft.ts'
import { memberSteps } from './plan.ts'
import { memberStopRefusal } from './refusals.ts'
import { type RehearsedJob, rehearse } from './rehearse.ts'
import type { WritesExport } from './save-writes.ts'
import { electionOutlook, joinOutlook, needsElection, observeElection } from './start.ts'
import { verifyMember } from './verify.ts'

/** After a confirmation that took longer, the other members are checked again for the discarded writes. */
const PROOF_LIFETIME_MS = 60_000

export class MemberExecution {
  readonly work: Omit<MemberWork<RehearsedJob>, 'plan'>
  /** The election in which the member will vote, as last observed. Undefined if there is a leader. */
  election: Election | undefined
  private readonly draft: MemberDraft
  private readonly savedWrites: WritesExport | undefined
  /** The result of the job's `beforePut`. */
  private savedTree: string | undefined
  /** Set once the server runs on the new files. */
  private started: { readonly rehearsed: RehearsedJob; readonly baseline: Baseline } | undefined

  constructor(draft: MemberDraft, election: Election | undefined, saved: WritesExport | undefined) {
    const { env, situation, course } = draft
    const { member, service } = situation
    this.draft = draft
    this.election = election
    this.savedWrites = saved
    this.work = {
      ...env,
      service,
      rehearsal: situation,
      steps: memberSteps(member, situation, course, saved),
      bootMs: env.waitMs,
      outage: false,
      stopRefusal: (view) => memberStopRefusal(view, situation, env),
      startRefusal: (view, rehearsed) => this.startRefusal(view, rehearsed),
      replan: (fingerprint) => this.replan(fingerprint),
      verify: (rehearsed, running) => this.verify(rehearsed, running),
    }
  }

  async apply(plan: Plan): Promise<Applied> {
    const { request } = this.draft
    const result = await applyToMember({ ...this.work, plan })
    const applied = { ...result, verified: [...result.verified, ...this.exportChecks(result)] }
    // A server that has started has written to its files, so the change can no longer be undone.
    if (applied.journal === null || this.started !== undefined) return { ...applied, undo: null }
    const holdFlag = request.hold ? ' --hold' : ''
    return { ...applied, undo: `zkops data undo ${basename(applied.journal)} --member ${request.id}${holdFlag}` }
  }

  /** The export is the first step, so a change that stops later reports it too. */
  private exportChecks({ stepsDone }: Applied): readonly Check[] {
    if (this.savedWrites === undefined || stepsDone === 0) return []
    return [{ check: 'the writes are exported', ok: true, detail: this.savedWrites.advice, isNotable: true }]
  }

  /** Verifies the member after its change, once the starts of others have completed the quorum. */
  async verifyLater(): Promise<readonly Check[]> {
    const { env, request } = this.draft
    const { rehearsed, baseline } = this.started!
    try {
      const view = await startMember(env.member, await env.observer.poll(), [], this.work)
      return await verifyMember(request.id, rehearsed, { view, baseline }, env)
    } catch (error) {
      rethrowIfFatal(error)
      return [{ check: SERVES, ok: false, detail: (error as Error).message }]
    }
  }

  /** Checks the start against the present state of the ensemble, and updates `election` to match that state. */
  private async startRefusal(view: RollView, rehearsed: RehearsedJob): Promise<Refusal | null> {
    const { env } = this.draft
    const quorumRefusal = rehearsed.needsQuorum ? forgetfulStartRefusal(view, env.member) : null
    if (quorumRefusal !== null) return quorumRefusal
    if (needsElection(view)) {
      this.election = await observeElection(view, rehearsed, env)
      return electionOutlook(this.election, rehearsed, env).refused
    }
    if (this.election === undefined) return null

    // The plan expected an election, so the member has not been compared with this leader.
    this.election = undefined
    const { refused, loss, saved } = await joinOutlook(view, rehearsed, env)
    if (refused !== null) return refused
    if (saved === undefined) return null
    const why = `a quorum has formed after the plan was made, so the start may lose ${loss ?? 'writes'}. Run the command again`
    return refusal('changed', why)
  }

  /** Rehearses the change again on the files of the stopped server, unless the first rehearsal still applies. */
  private async replan(fingerprint: string): Promise<RehearsedJob> {
    const { job, request, env, situation: rehearsal, rehearsedMs } = this.draft
    const { copy, member } = rehearsal
    // A server that was running may have written since the rehearsal, and a job with `beforePut` needs a new copy.
    const areFilesUnchanged = !job.beforePut && member.answer === null && fingerprint === copy.files.fingerprint
    // `typed` is the text that the user types to accept a loss, so it is set only if there is one.
    const discardsData = rehearsal.reliesOnOthers || rehearsal.typed != null
    const hasStaleProof = discardsData && Date.now() - rehearsedMs > PROOF_LIFETIME_MS
    if (areFilesUnchanged && !hasStaleProof) return rehearsal

    request.progress.step(`checking the files of ${env.member.name} again`)
    // The rehearsal is undone in the first copy, so that unchanged files need not be fetched while the server is down.
    const { swap } = rehearsal.edits
    const bundle = (await listBundles(copy.location.directory)).find(({ id }) => id === swap?.bundle.id)
    if (swap?.kind === 'create') await undoSwap(bundle!)

    const stoppedCopy = await openCopy(request, copy.location.remote)
    this.savedTree = await job.beforePut?.(stoppedCopy)
    const stoppedEnv = { ...env, member: { ...member, answer: null } }
    const secondRehearsal = await rehearse(job, stoppedCopy, request, stoppedEnv)
    throwIfRefused(replanRefusal(rehearsal, secondRehearsal) ?? editRefusal(secondRehearsal.edits))
    return secondRehearsal
  }

  /** Returns the checks after the change, and records the start. `running` is undefined if the member stays stopped. */
  private async verify(
    rehearsed: RehearsedJob,
    running: { readonly view: RollView; readonly baseline: Baseline } | undefined,
  ): Promise<readonly Check[]> {
    const { request, env, situation } = this.draft
    this.started = running === undefined ? undefined : { rehearsed, baseline: running.baseline }
    const outcome = { ...situation, ...rehearsed }
    if (this.savedTree !== undefined) {
      return [{ check: 'the tree is saved', ok: true, detail: this.savedTree }, leftStoppedCheck(outcome)]
    }
    if (running === undefined) return stoppedChecks(outcome)
    return [
      ...rehearsed.after!.checks,
      ...(await verifyMember(request.id, rehearsed, running, env)),
      ...this.leaderChecks(running.view),
    ]
  }

  /** Checks the winner of the election that the member took part in, unless the user has accepted older data. */
  private leaderChecks({ leaders: [leader] }: RollView): readonly Check[] {
    const acceptsOlderData = this.draft.request.accept.includes(OLDER_DATA)
    if (this.election === undefined || leader === undefined || acceptsOlderData) return []
    return [leaderCheck(this.election, leader)]
  }
}
