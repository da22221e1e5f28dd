/* Waits until a restarted member is back, and explains why it is not. */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { clock } from '../../support/clock.ts'
import { AFTER_STANDALONE } from '../../support/codes/stopped.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { RestartWork } from './commands.ts'
import { causeText, type StartFailure, type StartWatch } from './failed-start.ts'
import { lostSince, rejoinBlocker, UNREACHED } from './gates.ts'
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

/** How the commands of a restart have ended. */
interface CommandOutcome {
  /** The error of a restart command that hung or was cut short. */
  readonly cutShort: ZkopsError | undefined
  readonly actions: readonly MemberAction[]
}

/** `missingEvidence` returns why a member that serves does not count as restarted. Throws `stopped.*`, `server.timeout`. */
export async function waitForRejoin(
  member: RollMember,
  before: RollView,
  work: RestartWork,
  start: StartWatch,
  commandOutcome: CommandOutcome,
  isLast: boolean,
  missingEvidence: (polledMember: RollMember) => Promise<string | undefined>,
): Promise<RollView> {
  const { id, name } = member
  const { cutShort } = commandOutcome
  const { observer, waitMs, actions, signal, progress } = work
  const startedMs = clock.now()
  const judge = new RejoinJudge({ member, before, start, missingEvidence, ...commandOutcome }, work)
  if (cutShort !== undefined) progress.step(`${cutShort.message}; checking whether ${name} restarts, as in a reboot`)
  progress.start(`waiting for ${name}`)

  for (;;) {
    const view = await observer.poll()
    const polledMember = view.members.find((candidate) => candidate.id === id)
    const poll: Poll = { view, polledMember, waitedMs: clock.now() - startedMs }
    if (polledMember?.state === 'standalone' && !polledMember.ready) throw standaloneError(polledMember, work)

    const rejoinProblem = sufficesInOutage(poll, isLast, work) ? undefined : rejoinBlocker(view, id, before)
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
  if (!work.outage || polledMember?.answer == null) return false
  if (polledMember.ready) return true
  // Half of the timeout at most, so that this wait ends before the restart counts as failed.
  const rejoinMs = Math.min(work.lacksQuorum ? SURVIVAL_MS : REJOIN_MS, work.waitMs / 2)
  return !isLast && waitedMs > rejoinMs
}

interface Restart extends CommandOutcome {
  readonly member: RollMember
  readonly before: RollView
  readonly start: StartWatch
  readonly missingEvidence: (polledMember: RollMember) => Promise<string | undefined>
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
      throw otherMembersLostError(
        member.name,
        lostMembers,
        (await missingEvidence(polledMember)) === undefined,
        this.work,
      )
    }
    if (exit !== undefined || isOverdue) {
      throw await this.notBackError(polledMember, why, exit, lostMembers.filter(isDown))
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

  /** `down` are the other members that have gone down since the restart began. */
  private async notBackError(
    polledMember: RollMember | undefined,
    why: string,
    exit: StartFailure | undefined,
    down: readonly RollMember[],
  ): Promise<ZkopsError> {
    const problem = exit ? 'exited during startup' : `is not back after ${Math.round(this.limitMs / 1000)} s: ${why}`
    const message = `${this.restart.member.name} ${problem}`
    if (down.length > 0) {
      const hint = `Start ${namesOf(down)}. ${CHECK_COMMAND}`
      return new ZkopsError('stopped.not-back', `${message}; ${namesOf(down)} went down in the meantime`, { hint })
    }

    const lines: string[] = []
    const advice = await this.knownCauseAdvice(polledMember)
    if (advice !== '') lines.push(advice)
    else if (!exit?.reason) lines.push(this.generalAdvice(polledMember))
    if (exit?.reason !== undefined) lines.push(exit.reason)
    return new ZkopsError('stopped.not-back', message, { hint: lines.join('\n') })
  }

  /** Empty if neither the handshake, the log nor the platform shows a cause. */
  private async knownCauseAdvice(polledMember: RollMember | undefined): Promise<string> {
    // The log of a container can be read after it has exited.
    const hasLog = !polledMember?.unreached || polledMember.relayFailed === true
    const cause = !polledMember?.ready && hasLog ? await this.restart.start.cause() : undefined
    const sentences: string[] = []
    if (polledMember?.tlsFailure) sentences.push(certificateCheck(this.work))
    if (cause) sentences.push(causeText(cause))
    if (polledMember?.platform?.remedy) sentences.push(polledMember.platform.remedy)
    return sentences.join(' ')
  }

  private generalAdvice(polledMember: RollMember | undefined): string {
    const { id, name } = this.restart.member
    const { actions } = this.work
    const boot = this.reboots && polledMember?.answer === null ? BOOT_HINT : ''
    const logs = actions.sandbox === null ? '' : ` (zkops sandbox logs ${actions.sandbox.name} ${id})`
    const network =
      polledMember?.state === 'looking' || polledMember?.unreached ? `, and ${networkCheck(this.work)}` : ''
    const classPath = !this.reboots && polledMember?.answer === null ? CLASS_HINT : ''
    return `${boot}Check the log of ${name}${logs}${network}.${classPath}`
  }
}

const CLASS_HINT =
  " If it is empty, check the class path: that of Debian's package lacks a logger, and the parts of Netty that TLS needs."
const BOOT_HINT = 'If the host reboots, make sure that ZooKeeper starts at boot, and allow a slow boot with --wait. '

const CHECK_COMMAND = 'Check that the restart command acts on the intended member.'

const namesOf = (members: readonly RollMember[]): string => members.map(({ name }) => name).join(' and ')

const isDown = ({ answer, unreached }: RollMember): boolean => answer === null && !unreached

const certificateCheck = ({ found }: RestartWork): string =>
  `Check its certificate and that of zkops with "zkops health certs${found.target.flags}".`

const networkCheck = ({ found }: RestartWork): string => `the network (zkops health network${found.target.flags})`

/** The hint suggests starting a member only if it is known to be down. */
function otherMembersLostError(
  name: string,
  lostMembers: readonly RollMember[],
  restarted: boolean,
  work: RestartWork,
): ZkopsError {
  const down = lostMembers.filter(isDown)
  const others = lostMembers.filter((member) => !isDown(member))
  const message = `${name} ${restarted ? 'is back' : 'was not restarted'}, but ${namesOf(lostMembers)} ${lossText(lostMembers)}`

  const advice: string[] = []
  if (down.length > 0) advice.push(`Start ${namesOf(down)}.`)
  if (others.length > 0) advice.push(`Check the log of ${namesOf(others)}, and ${networkCheck(work)}.`)
  if (!restarted) advice.push(CHECK_COMMAND)
  return new ZkopsError('stopped.not-back', message, { hint: advice.join(' ') })
}

function lossText(lostMembers: readonly RollMember[]): string {
  if (lostMembers.every(({ unreached }) => unreached)) return `${lostMembers.length === 1 ? 'is' : 'are'} ${UNREACHED}`
  return lostMembers.every(isDown) ? 'went down in the meantime' : 'stopped serving in the meantime'
}

/** Reported immediately, because waiting would give clients more time to write to the standalone server. */
function standaloneError(member: RollMember, { actions }: RestartWork): ZkopsError {
  const { stop } = actions.supervisor(actionMember(member))
  const message = `${member.name} came back as a standalone server, and accepts writes that the ensemble does not see`
  return new ZkopsError('stopped.standalone', message, {
    hint: `Stop ${member.name} now${stop === undefined ? '' : ` (${stop.text})`}. ${AFTER_STANDALONE}`,
  })
}
