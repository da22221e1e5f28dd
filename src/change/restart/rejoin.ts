/* Waits until a restarted member is back, and explains why it is not. */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { clock } from '../../support/clock.ts'
import { AFTER_STANDALONE } from '../../support/codes/stopped.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { RestartWork } from './commands.ts'
import { causeText, type StartWatch } from './failed-start.ts'
import { lostSince, rejoinBlocker, UNREACHED } from './gates.ts'
import { actionMember, type RollMember, type RollView } from './view.ts'

const POLL_MS = 200
/** A newly started process is visible within this time. */
const PROCESS_VISIBLE_MS = 3000

/** In an accepted outage, a running member gets this long to rejoin before the next one is restarted. */
const REJOIN_MS = 10_000
/** Where it cannot rejoin, the next start waits only this long. */
const SURVIVAL_MS = 2000

/** After its command was cut short, a member gets this long to go down. */
const SHUTDOWN_MS = 30_000

/** How the commands of a restart have ended. */
interface Commanded {
  /** The error of a restart command that hung or was cut short. */
  readonly cutShort: ZkopsError | undefined
  readonly actions: readonly MemberAction[]
}

/** `unverified` returns why a member that serves does not count as restarted. Throws `stopped.*`, `server.timeout`. */
export async function waitForRejoin(
  { id, name }: RollMember,
  before: RollView,
  work: RestartWork,
  start: StartWatch,
  { cutShort, actions: commands }: Commanded,
  last: boolean,
  unverified: (now: RollMember) => Promise<string | undefined>,
): Promise<RollView> {
  const { observer, waitMs, actions, signal, progress } = work
  const started = clock.now()
  let reboots = cutShort !== undefined || commands.some((command) => command.reboots)
  const patienceMs = cutShort === undefined ? waitMs : Math.min(waitMs, SHUTDOWN_MS)
  let undecidedUntil = 0
  if (cutShort !== undefined) progress.step(`${cutShort.message}; checking whether ${name} restarts, as in a reboot`)
  progress.start(`waiting for ${name}`)
  for (;;) {
    const view = await observer.poll()
    const now = view.members.find((member) => member.id === id)
    const waited = clock.now() - started
    if (now?.state === 'standalone' && !now.ready) throw standaloneError(now, work)
    const isRejoinWaitOver = !last && waited > Math.min(work.lacksQuorum ? SURVIVAL_MS : REJOIN_MS, waitMs / 2)
    const isSufficient = work.outage && now?.answer != null && (now.ready || isRejoinWaitOver)
    const rejoinProblem = isSufficient ? undefined : rejoinBlocker(view, id, before)
    const why = rejoinProblem ?? (await unverified(now!))
    if (why === undefined) {
      if (now?.ready) await actions.supervisor(actionMember(now)).settle(signal, waitMs)
      progress.finish()
      return view
    }
    // A host that vanishes while the others answer is taken to be booting.
    reboots ||= now?.unreached === true && now.relayFailed !== true && view.leaders.length > 0
    const limitMs = reboots ? work.bootMs : waitMs
    const isSilent = waited > PROCESS_VISIBLE_MS && now?.answer === null && !now.unreached
    const ended = isSilent ? await start.failure(reboots) : undefined
    // A member that has only just returned may not have been recognized as a new process yet.
    if (rejoinProblem !== undefined) {
      undecidedUntil = waited + PROCESS_VISIBLE_MS
    } else if (waited > Math.max(patienceMs, Math.min(undecidedUntil, limitMs))) {
      throw (
        cutShort ??
        new ZkopsError('stopped.not-restarted', `${name} was not restarted: ${why}`, { hint: CHECK_COMMAND })
      )
    }
    const lost = lostSince(before, view, id)
    if (waited > limitMs && now?.ready === true && lost.length > 0) {
      throw otherMembersLostError(name, lost, (await unverified(now)) === undefined, work)
    }
    if (ended || waited > limitMs) {
      const what = ended ? 'exited during startup' : `is not back after ${Math.round(limitMs / 1000)} s: ${why}`
      const down = lost.filter(isDown)
      const logs = actions.sandbox === null ? '' : ` (zkops sandbox logs ${actions.sandbox.name} ${id})`
      const othersText = down.length === 0 ? '' : `; ${namesOf(down)} went down in the meantime`
      const boot = reboots && now?.answer === null ? BOOT_HINT : ''
      const check = `${boot}Check the log of ${name}${logs}${now?.state === 'looking' || now?.unreached ? `, and ${networkCheck(work)}` : ''}.`
      // The log of a container can be read after it has exited.
      const hasLog = !now?.unreached || now.relayFailed === true
      const cause = down.length === 0 && !now?.ready && hasLog ? await start.cause() : undefined
      const tlsHint = now?.tlsFailure && certificateCheck(work)
      const advice = [tlsHint, cause && causeText(cause), now?.platform?.remedy].filter(Boolean).join(' ')
      const hint = [advice || (ended?.reason ? [] : check), ended?.reason ?? []].flat().join('\n')
      throw new ZkopsError('stopped.not-back', `${name} ${what}${othersText}`, {
        hint: down.length === 0 ? hint : `Start ${namesOf(down)}. ${CHECK_COMMAND}`,
      })
    }
    await clock.sleep(POLL_MS, signal)
  }
}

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
  lost: readonly RollMember[],
  restarted: boolean,
  work: RestartWork,
): ZkopsError {
  const down = lost.filter(isDown)
  const others = lost.filter((member) => !isDown(member))
  const what = lost.every(({ unreached }) => unreached)
    ? `${lost.length === 1 ? 'is' : 'are'} ${UNREACHED}`
    : `${others.length === 0 ? 'went down' : 'stopped serving'} in the meantime`
  const message = `${name} ${restarted ? 'is back' : 'was not restarted'}, but ${namesOf(lost)} ${what}`
  const hint = [
    ...(down.length === 0 ? [] : [`Start ${namesOf(down)}.`]),
    ...(others.length === 0 ? [] : [`Check the log of ${namesOf(others)}, and ${networkCheck(work)}.`]),
    ...(restarted ? [] : [CHECK_COMMAND]),
  ].join(' ')
  return new ZkopsError('stopped.not-back', message, { hint })
}

/** Reported immediately, because waiting would give clients more time to write to the standalone server. */
function standaloneError(member: RollMember, { actions }: RestartWork): ZkopsError {
  const { stop } = actions.supervisor(actionMember(member))
  const message = `${member.name} came back as a standalone server, and accepts writes that the ensemble does not see`
  return new ZkopsError('stopped.standalone', message, {
    hint: `Stop ${member.name} now${stop === undefined ? '' : ` (${stop.text})`}. ${AFTER_STANDALONE}`,
  })
}
