/*
 * The checks after a membership change. Their labels POST1 to POST8 appear in JSON and with --verbose.
 * A check whose subject is not visible from this machine has `ok: null`, which means not checked.
 */

import { savedServers } from '../../../config/inventory/target.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff } from '../../../ensemble/outage.ts'
import { type Overview, overviewOf } from '../../../ensemble/overview.ts'
import { type ObservedEnsemble, observeEnsemble } from '../../../net/observe/ensemble.ts'
import { idOf, isReplaced, type MemberAddress, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { clock, pollUntil } from '../../../support/clock.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { VERIFIED_EARLIER } from '../../../support/plan-phrases.ts'
import { configOf } from '../observe/member-configs.ts'
import type { CommittedConfig } from '../observe/observe.ts'
import type { Sessions } from '../sessions.ts'
import { epochCheck, quorumChecks, type Settled, sameConfigCheck, serverNames, votesCheck } from './state.ts'
import { storedCheck } from './stored-check.ts'
import { quorumWrite } from './write.ts'

export interface VerifyContext {
  readonly target: Target
  readonly sessions: Sessions
  /** The addresses of the remaining and the new members. */
  readonly addresses: readonly MemberAddress[]
  /** The members that were removed. */
  readonly removed: readonly ObservedMember[]
  /** The plan stops the removed servers. */
  readonly stopping?: boolean
  /** The plan deletes those that no longer run from the inventory. */
  readonly updatesInventory?: boolean
  /** The plan deletes all of them from it. */
  readonly forgetsRemoved?: boolean
  /** The members that were already known to be down. */
  readonly down: ReadonlySet<number>
  readonly signal: AbortSignal
}

/** Members do not all adopt a new configuration at the same time. */
const SETTLE_MS = 30_000
const STORE_MS = 5000

export async function verifyReconfig(committed: CommittedConfig, context: VerifyContext): Promise<readonly Check[]> {
  const settled = await settle(committed, context)
  requireContact(settled.overview, committed.version)
  const write = await quorumWrite(settled.overview, context.sessions)
  // The write may have failed only because this machine has lost contact with the ensemble.
  if (write.ok === false) {
    const { addresses, sessions, signal } = context
    const observed = await observeEnsemble(addresses, { ...sessions.access, discover: false, signal })
    requireContact(observed, committed.version)
  }
  // A server reports the new version shortly before it has rewritten its files.
  const checkStored = () => storedCheck(settled.overview.members, committed, context.target, context.signal)
  const requiredChecks = [
    sameConfigCheck(settled, committed, context.down),
    write,
    ...quorumChecks(settled, committed, context.down),
  ]
  const furtherChecks = [
    votesCheck(settled, committed),
    epochCheck(settled),
    await pollUntil(clock.now() + STORE_MS, context.signal, checkStored, ({ ok }) => ok !== false),
  ]
  // Before a server is stopped, the required checks must pass. The others only must not fail.
  const blockingChecks = [
    ...requiredChecks.filter(({ ok }) => ok !== true),
    ...furtherChecks.filter(({ ok }) => ok === false),
  ]
  const next = inventoryReminder(context)
  return [
    ...requiredChecks,
    ...furtherChecks,
    ...removedChecks(blockingChecks, context),
    {
      check: 'POST8 clients and monitoring',
      ok: null,
      detail: `update connect strings and monitoring${next === undefined ? '' : `; ${next}`}`,
      next,
    },
  ]
}

/** Throws `stopped.unreachable`, which leaves the journal open so that a resume verifies the change. */
function requireContact(observed: Overview | ObservedEnsemble, version: bigint): void {
  if (!isCutOff(observed)) return
  throw new ZkopsError('stopped.unreachable', `version ${hex64(version)} was committed, but now ${CUT_OFF}`, {
    hint: `${CUT_OFF_HINT} To verify the change, run "zkops reconfig resume".`,
  })
}

/** Polls until all members have the configuration, are serving and are in sync, or until the timeout. */
async function settle(committed: CommittedConfig, context: VerifyContext): Promise<Settled> {
  const { sessions, addresses, down, signal } = context
  const poll = async (): Promise<Settled> => {
    const options = { ...sessions.access, discover: true, signal }
    const observed = overviewOf(await observeEnsemble(addresses, options))
    const isMember = (member: ObservedMember) => committed.membership.servers.has(idOf(member) ?? -1)
    const overview = { ...observed, members: observed.members.filter(isMember) }
    const configs = await Promise.all(overview.members.map((member) => configOf(member, sessions.access, signal)))
    return { overview, configs }
  }
  return pollUntil(clock.now() + SETTLE_MS, signal, poll, (settled) => {
    const checks = [
      sameConfigCheck(settled, committed, context.down),
      ...quorumChecks(settled, committed, context.down),
      votesCheck(settled, committed),
    ]
    // A member whose role has changed reports no configuration until it has rejoined.
    const rejoining = settled.overview.members.some(
      (member) => stateOf(member) === 'looking' && !down.has(idOf(member)!),
    )
    return !rejoining && checks.every(({ ok }) => ok !== false)
  })
}

/** Reminds the operator of the removed servers that stay in the inventory, for the undo and a later stop. */
function inventoryReminder({
  target: { source, servers },
  removed,
  stopping,
  updatesInventory,
  forgetsRemoved,
}: VerifyContext): string | undefined {
  const keepsRunning = ({ answer }: ObservedMember): boolean => !stopping && answer !== null
  const retainedMembers = updatesInventory ? removed.filter(keepsRunning) : removed
  const ids = retainedMembers.flatMap(
    (member) => savedServers({ servers }).find(({ id }) => id === idOf(member))?.id ?? [],
  )
  if (source.kind !== 'inventory' || ids.length === 0 || forgetsRemoved) return undefined
  return `once retired, delete ${serverNames(ids)} from ${source.file}`
}

export const safeToStop = (id: number): string => `safe to stop server ${id}`

/** A removed server is safe to stop only if the checks show that the ensemble works without it. */
function removedChecks(blockingChecks: readonly Check[], { removed, stopping }: VerifyContext): readonly Check[] {
  return removed.map((member) => {
    const check = safeToStop(idOf(member)!)
    if (blockingChecks.length > 0) {
      return { check, ok: null, detail: `not verified: ${blockingChecks.map((result) => result.check).join(', ')}` }
    }
    if (isReplaced(member)) {
      return { check, ok: null, detail: 'another server runs at its address: there is nothing to stop' }
    }
    if (stopping) return { check, ok: true, detail: VERIFIED_EARLIER }
    const detailText = member.answer === null ? 'it was already down' : 'it runs as a non-voter until it is stopped'
    return {
      check,
      ok: true,
      detail: `${VERIFIED_EARLIER}; ${detailText} (POST7: stop and disable it)`,
      isNotable: true,
    }
  })
}
