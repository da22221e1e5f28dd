/* The messages and hints for a restart that has failed. rejoin.ts decides when that is the case. */

import { AFTER_STANDALONE } from '../../support/codes/stopped.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { RestartWork } from './commands.ts'
import { causeText, type StartFailure, type StartWatch } from './failed-start.ts'
import { UNREACHED } from './state-text.ts'
import { actionMember, type RollMember } from './view.ts'

const CLASS_HINT =
  " If it is empty, check the class path: that of Debian's package lacks a logger, and the parts of Netty that TLS needs."
const BOOT_HINT = 'If the host reboots, make sure that ZooKeeper starts at boot, and allow a slow boot with --wait. '

export const CHECK_COMMAND = 'Check that the restart command acts on the intended member.'

/** What is known when the wait for a member ends without success. */
interface FailedRejoin {
  /** The member before its restart, and in the last poll. */
  readonly member: RollMember
  readonly polledMember: RollMember | undefined
  readonly start: StartWatch
  /** Why the member does not count as back. */
  readonly why: string
  /** Set if the server has exited. Otherwise the wait has exceeded `limitMs`. */
  readonly exit: StartFailure | undefined
  readonly limitMs: number
  /** The other members that have gone down since the restart began. */
  readonly down: readonly RollMember[]
  /** Whether the whole host appears to reboot. */
  readonly reboots: boolean
}

export async function notBackError(failure: FailedRejoin, work: RestartWork): Promise<ZkopsError> {
  const { member, why, exit, down, limitMs } = failure
  const problem = exit ? 'exited during startup' : `is not back after ${Math.round(limitMs / 1000)} s: ${why}`
  const message = `${member.name} ${problem}`
  if (down.length > 0) {
    const hint = `Start ${namesOf(down)}. ${CHECK_COMMAND}`
    return new ZkopsError('stopped.not-back', `${message}; ${namesOf(down)} went down in the meantime`, { hint })
  }

  const lines: string[] = []
  const advice = await knownCauseAdvice(failure)
  if (advice !== '') lines.push(advice)
  else if (!exit?.reason) lines.push(generalAdvice(failure, work))
  if (exit?.reason !== undefined) lines.push(exit.reason)
  return new ZkopsError('stopped.not-back', message, { hint: lines.join('\n') })
}

/** Empty if neither the handshake, the log nor the platform shows a cause. */
async function knownCauseAdvice({ polledMember, start }: FailedRejoin): Promise<string> {
  // The log of a container can be read after it has exited.
  const hasLog = !polledMember?.unreached || polledMember.relayFailed === true
  const cause = !polledMember?.ready && hasLog ? await start.cause() : undefined
  const sentences: string[] = []
  if (polledMember?.tlsFailure) sentences.push(CERTIFICATE_CHECK)
  if (cause) sentences.push(causeText(cause))
  if (polledMember?.platform?.remedy) sentences.push(polledMember.platform.remedy)
  return sentences.join(' ')
}

function generalAdvice({ member, polledMember, reboots }: FailedRejoin, work: RestartWork): string {
  const { id, name } = member
  const { actions } = work
  const boot = reboots && polledMember?.answer === null ? BOOT_HINT : ''
  const logs = actions.sandbox === null ? '' : ` (zkops sandbox logs ${actions.sandbox.name} ${id})`
  const network = polledMember?.state === 'looking' || polledMember?.unreached ? `, and ${NETWORK_CHECK}` : ''
  const classPath = !reboots && polledMember?.answer === null ? CLASS_HINT : ''
  return `${boot}Check the log of ${name}${logs}${network}.${classPath}`
}

/** The hint suggests starting a member only if it is known to be down. */
export function otherMembersLostError(
  name: string,
  lostMembers: readonly RollMember[],
  restarted: boolean,
): ZkopsError {
  const down = lostMembers.filter(isDown)
  const others = lostMembers.filter((member) => !isDown(member))
  const message = `${name} ${restarted ? 'is back' : 'was not restarted'}, but ${namesOf(lostMembers)} ${lossText(lostMembers)}`

  const advice: string[] = []
  if (down.length > 0) advice.push(`Start ${namesOf(down)}.`)
  if (others.length > 0) advice.push(`Check the log of ${namesOf(others)}, and ${NETWORK_CHECK}.`)
  if (!restarted) advice.push(CHECK_COMMAND)
  return new ZkopsError('stopped.not-back', message, { hint: advice.join(' ') })
}

function lossText(lostMembers: readonly RollMember[]): string {
  if (lostMembers.every(({ unreached }) => unreached)) return `${lostMembers.length === 1 ? 'is' : 'are'} ${UNREACHED}`
  return lostMembers.every(isDown) ? 'went down in the meantime' : 'stopped serving in the meantime'
}

/** Reported immediately, because waiting would give clients more time to write to the standalone server. */
export function standaloneError(member: RollMember, { actions }: RestartWork): ZkopsError {
  const { stop } = actions.supervisor(actionMember(member))
  const message = `${member.name} came back as a standalone server, and accepts writes that the ensemble does not see`
  return new ZkopsError('stopped.standalone', message, {
    hint: `Stop ${member.name} now${stop === undefined ? '' : ` (${stop.text})`}. ${AFTER_STANDALONE}`,
  })
}

const namesOf = (members: readonly RollMember[]): string => members.map(({ name }) => name).join(' and ')

export const isDown = ({ answer, unreached }: RollMember): boolean => answer === null && !unreached

const CERTIFICATE_CHECK = 'Check its certificate and that of zkops with "zkops health certs".'

const NETWORK_CHECK = 'the network (zkops health network)'
