/*
 * The checks after a membership change. Their labels POST1 to POST8 appear in the output and in docs/reconfig.md.
 * A check whose subject is not visible from this machine has `ok: null`, which means not checked.
 */

import { randomBytes } from 'node:crypto'
import { LOCK_PARENT } from '../../change/ensemble/lock-znode.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff } from '../../ensemble/outage.ts'
import { type Overview, overviewOf } from '../../ensemble/overview.ts'
import { epochOf } from '../../formats/zxid.ts'
import { type ObservedEnsemble, observeEnsemble } from '../../net/observe/ensemble.ts'
import {
  idOf,
  isReplaced,
  isSynced,
  type MemberAddress,
  type ObservedMember,
  stateOf,
} from '../../net/observe/model.ts'
import { votersOf } from '../../quorum/quorum.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { LIMITS, nextStepText, reasonText, STOP_REMOVED_LABEL, VERIFIED_EARLIER } from '../../support/plan-phrases.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { canaryParent, createCanary } from '../health/canary/parent.ts'
import { storedCheck } from './host-checks.ts'
import { configOf } from './member-configs.ts'
import type { CommittedConfig, EnsembleObservation } from './observe.ts'
import type { Sessions } from './sessions.ts'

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
  /** The members that were already known to be down. */
  readonly down: ReadonlySet<number>
  readonly signal: AbortSignal
}

/** Members do not all adopt a new configuration at the same time. */
const SETTLE_MS = 30_000
const STORE_MS = 5000

type Settled = Pick<EnsembleObservation, 'overview' | 'configs'>

export async function verifyReconfig(committed: CommittedConfig, context: VerifyContext): Promise<readonly Check[]> {
  const settled = await settle(committed, context)
  requireContact(settled.overview, committed.version, context)
  const write = await quorumWrite(settled, context)
  // The write may have failed only because this machine has lost contact with the ensemble.
  if (write.ok === false) {
    const { addresses, sessions, signal } = context
    const observed = await observeEnsemble(addresses, { ...sessions.access, discover: false, signal })
    requireContact(observed, committed.version, context)
  }
  // A server reports the new version shortly before it has rewritten its files.
  const checkStored = () => storedCheck(settled.overview.members, committed, context.target, context.signal)
  const requiredChecks = [
    sameConfigCheck(settled, committed, context),
    write,
    ...quorumChecks(settled, committed, context),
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
  return [
    ...requiredChecks,
    ...furtherChecks,
    ...removedChecks(blockingChecks, context),
    {
      check: 'POST8 clients and monitoring',
      ok: null,
      detail: `update connect strings and monitoring${inventoryReminder(context)}`,
    },
  ]
}

/** Throws `stopped.unreachable`, which leaves the journal open so that a resume verifies the change. */
function requireContact(observed: Overview | ObservedEnsemble, version: bigint, { target }: VerifyContext): void {
  if (!isCutOff(observed)) return
  throw new ZkopsError('stopped.unreachable', `version ${hex64(version)} was committed, but now ${CUT_OFF}`, {
    hint: `${CUT_OFF_HINT} To verify the change, run "zkops reconfig resume${target.flags}".`,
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
      sameConfigCheck(settled, committed, context),
      ...quorumChecks(settled, committed, context),
      votesCheck(settled, committed),
    ]
    // A member whose role has changed reports no configuration until it has rejoined.
    const rejoining = settled.overview.members.some(
      (member) => stateOf(member) === 'looking' && !down.has(idOf(member)!),
    )
    return !rejoining && checks.every(({ ok }) => ok !== false)
  })
}

const names = (ids: readonly number[]): string => ids.map((id) => `server ${id}`).join(', ')

function sameConfigCheck({ configs }: Settled, committed: CommittedConfig, { down }: VerifyContext): Check {
  const check = 'POST1 the same configuration on each member'
  const version = hex64(committed.version)
  const missingIds = [...committed.membership.servers.keys()].filter(
    (id) => !configs.some((config) => config.id === id),
  )
  const outdatedConfigs = configs.filter(
    ({ membership }) => membership?.version != null && membership.version < committed.version,
  )
  if (outdatedConfigs.length > 0) {
    return {
      check,
      ok: false,
      detail: `version ${version} is missing on ${names(outdatedConfigs.map(({ id }) => id))}`,
    }
  }
  const unknownVersionIds = [
    ...missingIds,
    ...configs.filter(({ membership }) => membership?.version == null).map(({ id }) => id),
  ]
  // An unknown version is a failure only if the member does not answer and was not already down.
  const silentIds = unknownVersionIds.filter(
    (id) => !down.has(id) && !configs.some((config) => config.id === id && config.member.answer),
  )
  if (silentIds.length > 0) {
    return { check, ok: false, detail: `${names(silentIds)} ${silentIds.length === 1 ? 'does' : 'do'} not answer` }
  }
  const count = configs.filter(({ membership }) => membership?.version != null).length
  const detail = `version ${version} on ${count} of ${committed.membership.servers.size} members`
  return unknownVersionIds.length === 0
    ? { check, ok: true, detail }
    : { check, ok: null, detail: `${detail}; not checked: ${names(unknownVersionIds)}` }
}

/** Writes on one member and reads on another, because a sync does not prove that the new configuration is active. */
async function quorumWrite({ overview }: Settled, { sessions }: VerifyContext): Promise<Check> {
  const check = 'POST2 a write, and a read at another member'
  const path = `${LOCK_PARENT}/probe-${randomBytes(6).toString('hex')}`
  const data = randomBytes(8)
  const leader = overview.leader ?? overview.members.find(({ answer }) => answer !== null)
  const reader = overview.members.findLast((member) => member !== leader && member.answer !== null) ?? leader
  if (leader === undefined || reader === undefined) return { check, ok: false, detail: 'no member answers' }
  try {
    return await sessions.at(leader, async (session) => {
      // Without the lock, the parent znode may not exist.
      await createCanary(session, canaryParent(overview.members, LOCK_PARENT), path, data)
      const read = await sessions.at(reader, async (other) => {
        await other.sync('/')
        return other.get(path)
      })
      const ok = read?.equals(data) === true
      await session.delete(path)
      const where = `written on server ${idOf(leader)}, read on server ${idOf(reader)}`
      return { check, ok, detail: ok ? where : `${where}, but the value was not found` }
    })
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    const cannotCheck = isCode(error, 'server.no-port', 'server.no-auth')
    return { check, ok: cannotCheck ? null : false, detail: error.message }
  }
}

function leaderCheck(overview: Overview): Check {
  const check = 'POST3 one leader'
  const leaders = overview.members.filter((member) => stateOf(member) === 'leading')
  const detail = leaders.map((member) => `server ${idOf(member)}`).join(', ') || 'no leader was found'
  if (leaders.length === 1) return { check, ok: true, detail }
  const hasUnknownRoles = overview.members.some((member) => stateOf(member) === 'serving')
  return { check, ok: hasUnknownRoles ? null : false, detail }
}

function quorumChecks({ overview }: Settled, committed: CommittedConfig, { down }: VerifyContext): readonly Check[] {
  const voters = votersOf(committed.membership)
  const synced = voters.filter((id) => {
    const member = overview.members.find((seen) => idOf(seen) === id)
    return member !== undefined && (isSynced(member) || stateOf(member) === 'serving')
  })
  const behind = voters.filter((id) => !synced.includes(id) && !down.has(id))
  const metrics = overview.leader?.answer?.metrics
  const reportedSize = metrics?.get('quorum_size')
  const isSizeMismatch = behind.length === 0 && reportedSize !== undefined && reportedSize !== voters.length
  const sizeNote = reportedSize === undefined ? '' : `, the leader reports ${reportedSize} voters`
  const detail = `${synced.length} of ${voters.length} voters${sizeNote}`
  return [leaderCheck(overview), { check: 'POST3 voters in sync', ok: behind.length === 0 && !isSizeMismatch, detail }]
}

/** Only the AdminServer reports this. A member whose host is spelled in two ways reports that it is not a voter. */
function votesCheck({ overview }: Settled, { membership }: CommittedConfig): Check {
  const check = 'POST4 votes as planned'
  const reporting = overview.members.filter(({ answer }) => answer?.voting != null)
  const wrongMembers = reporting.filter(
    (member) => member.answer!.voting !== (membership.servers.get(idOf(member)!) === 'participant'),
  )
  if (wrongMembers.length > 0) {
    return {
      check,
      ok: false,
      detail: `unexpected voting status on ${names(wrongMembers.map((member) => idOf(member)!))}`,
    }
  }
  if (reporting.length === 0) return { check, ok: null, detail: SETUP_GAPS.noVotes }
  const unreportedIds = [...membership.servers.keys()].filter((id) => !reporting.some((member) => idOf(member) === id))
  const rest =
    unreportedIds.length === 0
      ? ''
      : `; ${LIMITS.notChecked}: ${names(unreportedIds)} ${reasonText(SETUP_GAPS.noAdmin)}`
  return { check, ok: true, detail: `confirmed by ${reporting.length} of ${membership.servers.size} members${rest}` }
}

function epochCheck({ overview }: Settled): Check {
  const check = 'POST5 one epoch'
  const zxids = overview.members.flatMap(({ answer }) => answer?.zxid ?? [])
  if (zxids.length === 0) return { check, ok: null, detail: 'no member reports its zxid' }
  const low = zxids.reduce(minOf)
  const high = zxids.reduce(maxOf)
  // A follower reports the old epoch until the first transaction of the new one, which the POST2 write provided.
  const ok = epochOf(low) === epochOf(high)
  return { check, ok: ok ? true : null, detail: `zxids from ${hex64(low)} to ${hex64(high)}` }
}

/** Reminds the operator of the removed servers that stay in the inventory, for the undo and a later stop. */
function inventoryReminder({
  target: { source, servers },
  removed,
  stopping,
  updatesInventory,
}: VerifyContext): string {
  const keepsRunning = ({ answer }: ObservedMember): boolean => !stopping && answer !== null
  const retainedMembers = updatesInventory ? removed.filter(keepsRunning) : removed
  const ids = retainedMembers.flatMap((member) => servers.find(({ id }) => id === idOf(member))?.id ?? [])
  if (source.kind !== 'inventory' || ids.length === 0) return ''
  return nextStepText(`once retired, delete ${names(ids)} from ${source.file}`)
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
      detail: `${VERIFIED_EARLIER}; ${detailText} (${STOP_REMOVED_LABEL}: stop and disable it)`,
    }
  })
}
