/* Waits until a restarted member is back, or until its restart counts as failed. */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { RestartWork } from './commands.ts'
import type { StartWatch } from './failed-start.ts'
import { CHECK_COMMAND, isDown, notBackError, otherMembersLostError, standaloneError } from './rejoin-errors.ts'
import { lostSince, whyNotBack } from './rejoin-gate.ts'
import { actionMember, type RollMember, type RollView } from './view.ts'

const POLL_MS = 200
/** A newly started process is visible within this time. */
const PROCESS_VISIBLE_MS = 3000

/** In an accepted outage, a running member gets this long to rejoin before the next one is restarted. */
const REJOIN_MS = 10_000
/** Replaces REJOIN_MS while there is no quorum to rejoin: the wait only shows that the process stays up. */
const SURVIVAL_MS = 2000

/** After its command was cut short, a member gets this long to go down. */
const SHUTDOWN_MS = 30_000

/** A restart whose commands have run. */
interface Restart {
  /** The member and the ensemble before the restart. */
  readonly member: RollMember
  readonly before: RollView
  /** As in `Expectation`. */
  readonly hadSameVersion: boolean
  readonly start: StartWatch
  readonly actions: readonly MemberAction[]
  /** The error of a restart command that hung or was cut short. */
  readonly cutShort: ZkopsError | undefined
  /** Whether this restart completes a roll. */
  readonly isLast: boolean
  /** Returns why a member that serves does not count as restarted. */
  readonly missingEvidence: (polledMember: RollMember) => Promise<string | undefined>
}

/** Throws `stopped.*` and `server.timeout`. */
export async function waitForRejoin(restart: Restart, work: RestartWork): Promise<RollView> {
  const { member, before, hadSameVersion, cutShort, isLast, missingEvidence } = restart
  const { id, name } = member
  const { observer, waitMs, actions, signal, progress } = work
  const startedMs = clock.now()
  const judge = new RejoinJudge(restart, work)
  if (cutShort !== undefined) progress.step(`${cutShort.message}; checking whether ${name} restarts, as in a reboot`)
  progress.start(`waiting for ${name}`)

  for (;;) {
    const view = await observer.poll()
    const polledMember = view.members.find((candidate) => candidate.id === id)
    const poll: Poll = { view, polledMember, waitedMs: clock.now() - startedMs }
    if (polledMember?.state === 'standalone' && !polledMember.ready) throw standaloneError(polledMember, work)

    const rejoinProblem = sufficesInOutage(poll, isLast, work)
      ? undefined
      : await whyNotBack(view, id, { before, hadSameVersion, isOutage: work.outage }, work)
    const why = rejoinProblem ?? (await missingEvidence(polledMember!))
    if (why === undefined) {
      if (polledMember?.ready) await actions.supervisor(actionMember(polledMember)).settle(signal, waitMs)
      progress.finish()
      return view
    }
    await judge.throwIfFailed(poll, why, rejoinProblem === undefined)
    await clock.sleep(POLL_MS, signal)
  }
}

interface Poll {
  readonly view: RollView
  /** The restarted member in `view`. */
  readonly polledMember: RollMember | undefined
  readonly waitedMs: number
}

/** In an accepted outage, only the last member has to serve. The others have to respond, and get some time to rejoin. */
function sufficesInOutage({ polledMember, waitedMs }: Poll, isLast: boolean, work: RestartWork): boolean {
  if (!work.outage || polledMember?.answer == null || polledMember.ready) return false
  // Half of the timeout at most, so that this wait ends before the restart counts as failed.
  const rejoinMs = Math.min(work.lacksQuorum ? SURVIVAL_MS : REJOIN_MS, work.waitMs / 2)
  return !isLast && waitedMs > rejoinMs
}

/** Decides after each unsuccessful poll whether the restart has failed. */
class RejoinJudge {
  private readonly restart: Restart
  private readonly work: RestartWork
  /** Whether the whole host appears to reboot, in which case `bootMs` replaces `waitMs` as the limit. */
  private reboots: boolean
  /**
   * A member that has just rejoined needs time to be recognized as a new process. Until the wait has lasted this long,
   * it is not reported as not restarted.
   */
  private undecidedUntilMs = 0

  constructor(restart: Restart, work: RestartWork) {
    this.restart = restart
    this.work = work
    this.reboots = restart.cutShort !== undefined || restart.actions.some((action) => action.reboots)
  }

  private get limitMs(): number {
    return this.reboots ? this.work.bootMs : this.work.waitMs
  }

  /** `why` says what is missing. If the member `hasRejoined`, that is only the evidence of a new process. */
  async throwIfFailed(poll: Poll, why: string, hasRejoined: boolean): Promise<void> {
    const { view, polledMember, waitedMs } = poll
    const { member, before, start, missingEvidence } = this.restart
    // A host that vanishes while the others answer is taken to be booting.
    this.reboots ||= polledMember?.unreached === true && polledMember.relayFailed !== true && view.leaders.length > 0
    const isSilent = waitedMs > PROCESS_VISIBLE_MS && polledMember !== undefined && isDown(polledMember)
    const exit = isSilent ? await start.failure(this.reboots) : undefined

    if (hasRejoined) this.throwIfNotRestarted(waitedMs, why)
    else this.undecidedUntilMs = waitedMs + PROCESS_VISIBLE_MS

    const isOverdue = waitedMs > this.limitMs
    const lostMembers = lostSince(before, view, member.id)
    if (isOverdue && polledMember?.ready === true && lostMembers.length > 0) {
      const wasRestarted = (await missingEvidence(polledMember)) === undefined
      throw otherMembersLostError(member.name, lostMembers, wasRestarted)
    }
    if (exit !== undefined || isOverdue) {
      const { limitMs, reboots } = this
      const down = lostMembers.filter(isDown)
      throw await notBackError({ member, polledMember, start, why, exit, down, limitMs, reboots }, this.work)
    }
  }

  /**
   * The member serves, but nothing shows a new process. That is an error once the old process has had time to go down,
   * and a new one has had time to be recognized.
   */
  private throwIfNotRestarted(waitedMs: number, why: string): void {
    const { member, cutShort } = this.restart
    const { waitMs } = this.work
    const shutdownLimitMs = cutShort === undefined ? waitMs : Math.min(waitMs, SHUTDOWN_MS)
    const recognitionLimitMs = Math.min(this.undecidedUntilMs, this.limitMs)
    if (waitedMs <= shutdownLimitMs || waitedMs <= recognitionLimitMs) return
    if (cutShort !== undefined) throw cutShort
    throw new ZkopsError('stopped.not-restarted', `${member.name} was not restarted: ${why}`, { hint: CHECK_COMMAND })
  }
}
