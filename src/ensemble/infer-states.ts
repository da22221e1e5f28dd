/*
 * Infers the state of an ensemble in which some members do not respond. A member that still serves is a witness for a
 * quorum. If that quorum is confirmed, the silent members may only be unreachable from this machine.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Membership } from '../net/observe/membership.ts'
import { addressKey, type ObservedMember, type ObserveOptions, sessionTimeoutOf } from '../net/observe/model.ts'
import { withMissingContainers } from '../net/observe/platform-state.ts'
import { resample } from '../net/observe/roster.ts'
import { trySession } from '../net/observe/source.ts'
import { isServerId } from './examine-members.ts'
import type { FoundOptions } from './observe-target.ts'
import { isFormerMember } from './overview.ts'
import { isStalled, markCutOff, markUnreachable, quorumWitness } from './reachability.ts'

const ASSUMED_TICK_MS = 2000

/** If `server` selects a single member, the quorum is not checked. */
interface InferOptions extends Pick<FoundOptions, 'server'> {
  /** Accepts a witness without confirmation, unless another member hangs. */
  readonly polling?: boolean
}

interface QuorumCheck {
  readonly members: readonly ObservedMember[]
  readonly confirmed: boolean
}

/** Checks for a quorum, and marks the unresponsive members that may only be unreachable from this machine. */
export async function inferStates(
  queriedMembers: readonly ObservedMember[],
  rules: Membership | null,
  access: ObserveOptions,
  options: InferOptions,
): Promise<QuorumCheck> {
  // Members are marked twice: first without a confirmed quorum, and then with the result of the check.
  const sampledMembers = markUnreachable(withMissingContainers(queriedMembers), rules, false)
  const quorumCheck = await checkQuorum(sampledMembers, rules, access, options)
  const markedMembers = markUnreachable(quorumCheck.members, rules, quorumCheck.confirmed)
  // The inventory may still list a server that a reconfig has removed. It is not a fault if that server is down.
  const currentMembers = markedMembers.filter((member) => !isFormerMember(member, rules))
  const members = options.server === undefined ? markCutOff(currentMembers, rules) : markedMembers
  return { members, confirmed: quorumCheck.confirmed }
}

async function checkQuorum(
  members: readonly ObservedMember[],
  rules: Membership | null,
  access: ObserveOptions,
  { server, polling }: InferOptions,
): Promise<QuorumCheck> {
  const witness = server === undefined ? quorumWitness(members, rules) : undefined
  if (witness === undefined) return { members, confirmed: false }
  if (polling) return { members, confirmed: !members.some(isStalled) }
  return confirmQuorum(witness, members, rules, access)
}

/**
 * A member keeps its role for a short time after the quorum is lost, so one response is not enough. A new session on
 * the serving member (`witness`) confirms the quorum. A timeout leaves it unconfirmed, unless the witness was queried
 * through its AdminServer. In every other case, the members are sampled again one tick later.
 */
async function confirmQuorum(
  witness: ObservedMember,
  members: readonly ObservedMember[],
  rules: Membership | null,
  options: ObserveOptions,
): Promise<QuorumCheck> {
  if (sessionTimeoutOf(witness) !== undefined) return { members, confirmed: false }
  const session = await trySession(witness.address, options)
  if (isServerId(session)) return { members, confirmed: true }
  if (session === 'timeout' && witness.answer?.via !== 'admin') {
    const message = `${addressKey(witness.address)} did not accept a session within ${options.timeoutMs} ms`
    const failures = [...witness.failures, { source: 'client', code: 'server.timeout', message } as const]
    return {
      members: members.map((member) => (member === witness ? { ...member, failures } : member)),
      confirmed: false,
    }
  }
  // The leader checks its quorum once per tick.
  const tickMs = Number(witness.answer?.settings.get('tickTime')) || ASSUMED_TICK_MS
  await sleep(Math.min(tickMs, options.timeoutMs), undefined, { signal: options.signal })
  const laterSample = await resample(members, options)
  return { members: laterSample, confirmed: quorumWitness(laterSample, rules) !== undefined }
}
