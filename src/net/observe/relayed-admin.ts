/* Reaches an AdminServer that listens only on loopback, while the member's client port is queried directly. */

import { fromAdmin } from './from-admin.ts'
import { isKeeper } from './keeper.ts'
import { observeMember } from './member.ts'
import type { MemberAddress, MemberResponse, ObservedMember, ObserveOptions } from './model.ts'
import { withRelayedAdminFailure } from './source-outcome.ts'

/** Like `observeMember`, but tries the member's `exec` if its AdminServer refuses the connection. Too slow for polling. */
export async function observeWithRelayedAdmin(
  address: MemberAddress,
  options: ObserveOptions,
): Promise<ObservedMember> {
  return withRelayedAdmin(await observeMember(address, options), options)
}

/** Adds the data of the AdminServer, or the reason why it is missing. */
export async function withRelayedAdmin(member: ObservedMember, options: ObserveOptions): Promise<ObservedMember> {
  const { address } = member
  const routes = address.admin && mayHaveLocalAdmin(member) && options.routes?.withRelayTo(address.admin, address.id)
  if (!routes) return member

  try {
    const answer = combine(member.answer!, await queryThroughRelay(address, { ...options, routes }))
    if (answer === undefined) return member
    return { ...member, answer, failures: member.failures.filter(({ source }) => source !== 'admin') }
  } catch (error) {
    return { ...member, answer: withRelayedAdminFailure(member.answer!, error) }
  }
}

/** A relay has its own limit for its start, and carries one request at a time. So each request gets the whole timeout. */
async function queryThroughRelay(address: MemberAddress, options: ObserveOptions): Promise<MemberResponse> {
  const done = new AbortController()
  const context = {
    ...options,
    address,
    signal: options.signal === undefined ? done.signal : AbortSignal.any([options.signal, done.signal]),
    deadline: performance.now() + options.timeoutMs,
    onServerTime(): void {
      context.deadline = performance.now() + options.timeoutMs
    },
  }
  return fromAdmin(context).finally(() => done.abort())
}

function mayHaveLocalAdmin(member: ObservedMember): boolean {
  const { answer, failures } = member
  if (answer === null || answer.relay !== undefined || isKeeper(member)) return false
  const isRefused = failures.some(({ source, connectFault }) => source === 'admin' && connectFault === 'refused')
  return isRefused && !answer.version?.startsWith('3.4.')
}

/**
 * The direct values take precedence, because they are of the same instant as those of the other members. Undefined if
 * the member has changed its role in between.
 */
function combine(direct: MemberResponse, relayed: MemberResponse): MemberResponse | undefined {
  const hasDirectRole = direct.via === '4lw' && direct.zxid !== null
  if (hasDirectRole && direct.state !== relayed.state) return undefined
  return {
    ...relayed,
    isAdminRelayed: true,
    clientPortAnswered: true,
    zxid: hasDirectRole ? direct.zxid : relayed.zxid,
    metrics: new Map([...relayed.metrics, ...direct.metrics]),
    settings: new Map([...relayed.settings, ...direct.settings]),
    membership: direct.membership ?? relayed.membership,
    answerMs: direct.answerMs,
  }
}
