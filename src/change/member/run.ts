/*
 * The runner's steps for one member: stop it, change its files (the "put"), and start it. A rehearsal is the result of
 * running the change on a local copy of the files.
 */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { type Applied, throwIfRefused } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { isCode, nullUnlessFatal } from '../../support/errors.ts'
import type { ChangeStep, Halt, StepAction } from '../ensemble/runner.ts'
import { hasQuorumWithout, type RollMember, type RollView } from '../restart/view.ts'
import type { MemberWork, Rehearsal } from './apply.ts'
import { hasEdits } from './edits.ts'
import type { DataHost } from './host.ts'
import { inspectHost } from './host-files.ts'
import { requireNoChange } from './lease.ts'
import { commitEdits, stageEdits } from './put.ts'
import { mayRun, restartedError, startMember, stopMember } from './service.ts'
import { type MemberStep, shownSteps } from './steps.ts'

/** The directory of the undo bundle that the change leaves. Null if it uses none, or is an undo, which removes it. */
export function bundleDirectoryOf({ edits: { swap } }: Rehearsal): string | null {
  return swap === undefined || swap.kind === 'undo' ? null : swap.bundle.directory
}

/** The steps of one run, and what they have done so far. */
export class MemberRun<R extends Rehearsal> {
  /** The put step replaces this rehearsal with one that is based on the files of the stopped member. */
  rehearsal: R
  viewAfterStart: RollView | undefined
  /** Whether the new files have been committed on the member. */
  private isPut = false
  private readonly work: MemberWork<R>
  private readonly host: DataHost
  /** The member and the ensemble before the first step. */
  private readonly member: RollMember
  private readonly before: RollView

  constructor(work: MemberWork<R>, host: DataHost, member: RollMember, before: RollView) {
    this.work = work
    this.host = host
    this.member = member
    this.before = before
    this.rehearsal = work.rehearsal
  }

  changeSteps(): readonly ChangeStep[] {
    const { steps } = this.work
    // A step may have several lines in the plan. It is recorded under the number of its first line.
    return steps.map((step, i) => this.changeStep(step, shownSteps(steps.slice(0, i)).length + 1))
  }

  private changeStep(step: MemberStep, n: number): ChangeStep {
    switch (step.kind) {
      case 'export':
        return { gate: async () => ({ n, detail: 'export the writes', run: async () => void (await step.write()) }) }
      case 'stop':
        return { gate: () => this.prepareStop(n, step.command) }
      case 'put':
        return { gate: () => this.preparePut(n) }
      case 'start':
        return { gate: () => this.prepareStart(n, step.commands) }
      case 'verify':
        // The checks change nothing, so they follow the journaled steps.
        return { unlocked: true, gate: async () => null }
    }
  }

  private async prepareStop(n: number, command: MemberAction): Promise<StepAction> {
    const { work, member, before } = this
    const { observer, progress } = work
    throwIfRefused(await work.stopRefusal(await observer.poll()))
    progress.step(`stopping ${member.name}`)
    return {
      n,
      detail: command.text,
      run: async () => {
        await stopMember(member, before, work)
      },
    }
  }

  /**
   * Plans again from the files of the stopped member, and stages the edits. The returned action commits them. Returns
   * null, which skips the step, if there are no edits.
   */
  private async preparePut(n: number): Promise<StepAction | null> {
    const { work, host, member, before } = this
    const { service, progress, signal } = work
    if (!hasEdits(this.rehearsal.edits)) return null
    if (member.ready && hasQuorumWithout(before, member.id)) await waitForElection(work)

    const files = await inspectHost(host, signal)
    const rehearsal = await work.replan(files.fingerprint)
    this.rehearsal = rehearsal
    if (rehearsal.edits.files.fingerprint !== files.fingerprint) throw restartedError(member)

    const edits = { ...rehearsal.edits, host, files }
    progress.step(`changing the files of ${member.name}`)
    await stageEdits(edits, signal)
    if (await mayRun(member, work)) throw restartedError(member)
    return {
      n,
      detail: 'put the files',
      evidence: { command: rehearsal.command, bundleIds: edits.bundleIds },
      atomic: true,
      run: async () => {
        await commitEdits(edits, signal)
      },
      after: async () => {
        this.isPut = true
        if (!(await mayRun(member, work))) return
        // A server that has started during the commit may have read some of the old files, so it is stopped again.
        await service?.stop.run(signal)
        throw restartedError(member)
      },
    }
  }

  private async prepareStart(n: number, commands: readonly MemberAction[]): Promise<StepAction | null> {
    const { work, host, member, rehearsal } = this
    const { observer, signal } = work
    if (!rehearsal.startsAfter) return null
    const view = await observer.poll()
    if (commands.length > 0) throwIfRefused(await work.startRefusal(view, rehearsal))
    // Without the lease, another operator may have begun a change while this plan was waiting for its confirmation.
    if (commands.length > 0 && host.lease === undefined) await requireNoChange(rehearsal.edits, signal)
    return {
      n,
      detail: `start ${member.name}`,
      run: async () => {
        this.viewAfterStart = await startMember(member, view, commands, work)
      },
    }
  }

  /** Restarts the member on its old files if that is safe, and reports how far the change has come. */
  async handleHalt({ error, index, step }: Halt): Promise<Applied> {
    const { isPut } = this
    const { steps } = this.work
    // Only the commit can leave a mixture of old and new files, so a restart is safe if the put failed before it began
    // (`step` is undefined). If something else acts on the member, its state is unknown, and it is left alone.
    const isContended = isCode(error, 'stopped.not-gone', 'refused.busy', 'refused.moved')
    const isBeforeCommit = steps[index]!.kind === 'put' && step === undefined && !isPut

    const sentences: string[] = []
    if (isBeforeCommit && !isContended) {
      const state = (await this.restartOnOldFiles()) ? 'runs again' : 'is stopped'
      sentences.push(`No file was changed, and ${this.member.name} ${state}.`)
    }
    sentences.push('Fix the cause, and run the same command again.')
    if (error.hint !== undefined) sentences.push(error.hint)

    const stepsDone = shownSteps(steps.filter(({ kind }, i) => (kind === 'put' ? isPut : i < index))).length
    const failure = { code: error.code, why: error.message, hint: sentences.join(' ') }
    const stopped = step ? { ...failure, step } : failure
    return { stepsDone, verified: [], journal: isPut ? bundleDirectoryOf(this.rehearsal) : null, undo: null, stopped }
  }

  /** Starts the member if it ran before, and if its old files allow that. Returns whether it runs. */
  private async restartOnOldFiles(): Promise<boolean> {
    const { work, member } = this
    if (member.answer === null || !this.rehearsal.startsBefore) return false
    const view = await startMember(member, await work.observer.poll(), [work.service!.start], work).catch(
      nullUnlessFatal,
    )
    return view !== null
  }
}

/**
 * Waits until the other members have a leader and a quorum, because only then can they be checked for the writes of a
 * stopped leader. A timeout is not an error.
 */
async function waitForElection({ observer, member, waitMs, signal }: MemberWork<Rehearsal>): Promise<void> {
  const deadline = clock.now() + waitMs
  const isOver = async (): Promise<boolean> => {
    if (clock.now() >= deadline) return true
    const view = await observer.poll()
    return view.leaders.length === 1 && hasQuorumWithout(view, member.id)
  }
  await pollUntil(deadline, signal, isOver, Boolean)
}
