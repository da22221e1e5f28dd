/*
 * Compares the observed members with the committed configuration, without I/O. `down` has the members that were down
 * before the change, whose silence is no failure. `ok: null` means not checked.
 */

import type { Overview } from '../../../ensemble/overview.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { idOf, isSynced, stateOf } from '../../../net/observe/model.ts'
import { votersOf } from '../../../quorum/quorum.ts'
import { hex64, maxOf, minOf } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { reasonText } from '../../../support/plan-phrases.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import type { CommittedConfig, EnsembleObservation } from '../observe/observe.ts'

/** The new members, observed once they have adopted the configuration or the wait has timed out. */
export type Settled = Pick<EnsembleObservation, 'overview' | 'configs'>

export const serverNames = (ids: readonly number[]): string => ids.map((id) => `server ${id}`).join(', ')

export function sameConfigCheck({ configs }: Settled, committed: CommittedConfig, down: ReadonlySet<number>): Check {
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
      detail: `version ${version} is missing on ${serverNames(outdatedConfigs.map(({ id }) => id))}`,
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
    return {
      check,
      ok: false,
      detail: `${serverNames(silentIds)} ${silentIds.length === 1 ? 'does' : 'do'} not answer`,
    }
  }
  const count = configs.filter(({ membership }) => membership?.version != null).length
  const detail = `version ${version} on ${count} of ${committed.membership.servers.size} members`
  return unknownVersionIds.length === 0
    ? { check, ok: true, detail }
    : { check, ok: null, detail: `${detail}; not checked: ${serverNames(unknownVersionIds)}` }
}

function leaderCheck(overview: Overview): Check {
  const check = 'POST3 one leader'
  const leaders = overview.members.filter((member) => stateOf(member) === 'leading')
  const detail = leaders.map((member) => `server ${idOf(member)}`).join(', ') || 'no leader was found'
  if (leaders.length === 1) return { check, ok: true, detail }
  const hasUnknownRoles = overview.members.some((member) => stateOf(member) === 'serving')
  return { check, ok: hasUnknownRoles ? null : false, detail }
}

export function quorumChecks(
  { overview }: Settled,
  committed: CommittedConfig,
  down: ReadonlySet<number>,
): readonly Check[] {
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
export function votesCheck({ overview }: Settled, { membership }: CommittedConfig): Check {
  const check = 'POST4 votes as planned'
  const reporting = overview.members.filter(({ answer }) => answer?.voting != null)
  const wrongMembers = reporting.filter(
    (member) => member.answer!.voting !== (membership.servers.get(idOf(member)!) === 'participant'),
  )
  if (wrongMembers.length > 0) {
    return {
      check,
      ok: false,
      detail: `unexpected voting status on ${serverNames(wrongMembers.map((member) => idOf(member)!))}`,
    }
  }
  if (reporting.length === 0) return { check, ok: null, detail: SETUP_GAPS.noVotes, gap: 'noVotes' }
  const unreportedIds = [...membership.servers.keys()].filter((id) => !reporting.some((member) => idOf(member) === id))
  const detail = `confirmed by ${reporting.length} of ${membership.servers.size} members`
  if (unreportedIds.length === 0) return { check, ok: true, detail }
  const rest = `not checked: ${serverNames(unreportedIds)} ${reasonText(SETUP_GAPS.noAdmin)}`
  return { check, ok: true, detail: `${detail}; ${rest}`, gap: 'noAdmin' }
}

export function epochCheck({ overview }: Settled): Check {
  const check = 'POST5 one epoch'
  const zxids = overview.members.flatMap(({ answer }) => answer?.zxid ?? [])
  if (zxids.length === 0) return { check, ok: null, detail: 'no member reports its zxid' }
  const low = zxids.reduce(minOf)
  const high = zxids.reduce(maxOf)
  // A follower reports the old epoch until the first transaction of the new one, which the POST2 write provided.
  const ok = epochOf(low) === epochOf(high)
  return { check, ok: ok ? true : null, detail: `zxids from ${hex64(low)} to ${hex64(high)}` }
}
