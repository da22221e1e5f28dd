/*
 * The ensemble checks PRE1 to PRE10, evaluated on the observed state before a membership change. A condition that
 * cannot be seen from this machine is reported as not checked and blocks nothing. PRE7 needs the hosts (host-checks.ts).
 * The labels appear in JSON and with --verbose.
 */

import { holderText, isStaleHolder } from '../../../change/ensemble/lock-znode.ts'
import { hasBehavior } from '../../../config/patch-releases.ts'
import { releaseOf } from '../../../config/release.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { QUESTIONS } from '../../../ensemble/preflight/answer.ts'
import { sharedDifferences } from '../../../ensemble/shared-settings.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { membershipOf } from '../../../net/observe/membership.ts'
import { idOf, isSynced, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { checkPlan } from '../../../quorum/check-plan.ts'
import { neededText } from '../../../quorum/counterexample.ts'
import { memberNames, type ParsedMembership } from '../../../quorum/membership.ts'
import { votersOf } from '../../../quorum/quorum.ts'
import { hex64 } from '../../../support/bigint.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { differencesOf, proposalsOf } from '../observe/member-configs.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from '../observe/observe.ts'
import { checkAuthorization } from './authorised.ts'
import { notChecked, type PreCheck, passed, refused, warned } from './check-result.ts'

export interface PreOptions {
  /** Allow members that are down or behind. */
  readonly degraded: boolean
  /** Allow different releases or settings. */
  readonly mixed?: boolean
  /** Treat warnings from PRE6 to PRE8 and about joiners as refusals. */
  readonly strict: boolean
}

export interface PlannedChange {
  readonly committed: CommittedConfig
  /** The membership after each step; empty if there is no plan. */
  readonly path: readonly ParsedMembership[]
  /** The ids that the change removes. */
  readonly leaving: ReadonlySet<number>
  readonly joiners: readonly JoinerObservation[]
  /** The result of PRE7, from the preflight. */
  readonly disk?: PreCheck | undefined
}

export function prechecks(seen: EnsembleObservation, change: PlannedChange, options: PreOptions): PreCheck[] {
  const warnIfDegradedAccepted = (check: PreCheck): PreCheck =>
    check.result === 'refused' && options.degraded ? { ...check, result: 'warned', code: 'reconfig.degraded' } : check
  return [
    checkMembersMatch(seen, change, options),
    checkOneLeader(seen),
    warnIfDegradedAccepted(checkVotersInSync(seen, change)),
    checkSameConfig(seen, change.committed),
    checkAuthorization(seen),
    applyStrict(checkQuiet(seen), options.strict),
    change.disk ?? notChecked('PRE7', QUESTIONS.disk, SETUP_GAPS.noPlan),
    notChecked(
      'PRE8',
      'backup',
      'reconfig does not check backups: back up a synced follower first, for example with "zkops backup create"',
    ),
    checkLockFree(seen),
    checkQuorums(seen, change),
  ]
}

export function applyStrict(check: PreCheck, strict: boolean): PreCheck {
  return strict && check.result === 'warned' ? { ...check, result: 'refused', code: 'refused.strict' } : check
}

const nameOf = (member: ObservedMember): string => `server ${idOf(member) ?? member.address.host}`

const namesOf = (members: readonly ObservedMember[]): string => members.map(nameOf).join(', ')

const remainingMembers = ({ overview }: EnsembleObservation, { leaving }: Pick<PlannedChange, 'leaving'>) =>
  overview.members.filter((member) => !leaving.has(idOf(member)!))

function checkMembersMatch(
  seen: EnsembleObservation,
  change: PlannedChange,
  { degraded, mixed }: PreOptions,
): PreCheck {
  const about = 'all members answer, same release, same settings'
  const members = remainingMembers(seen, change)
  const down = members.filter((member) => stateOf(member) === 'down')
  const verb = down.length === 1 ? 'does' : 'do'
  const downMessages = down.length === 0 ? [] : [`${namesOf(down)} ${verb} not answer`]
  if (down.length > 0 && !degraded) return refused('PRE1', about, downMessages[0]!, 'refused.degraded')

  const responding = [...members, ...change.joiners.map(({ member }) => member)].filter(({ answer }) => answer !== null)
  const versions = new Map(responding.map((member) => [nameOf(member), member.answer!.version]))
  const releases = [...new Set([...versions.values()].filter((version) => version !== null))]
  const oldRelease = releases
    .map(releaseOf)
    .find((release) => release !== undefined && !hasBehavior(release, 'reconfiguresSafely'))
  if (oldRelease !== undefined) {
    const why = `${oldRelease.name}: before 3.5.5, a membership change can hang servers or leave them with different configurations. Upgrade first: see "zkops roll upgrade --help"`
    return refused('PRE1', about, why, 'refused.release')
  }

  const { differences, unseen, keys } = sharedDifferences(responding)
  const details = [...versions].map(([name, version]) => `${name} ${version}`).join(', ')
  const mismatches = releases.length > 1 ? [`releases differ: ${details}`, ...differences] : differences
  if (mismatches.length > 0 && !mixed) {
    const code = releases.length > 1 ? 'refused.releases-differ' : 'refused.settings-differ'
    return refused('PRE1', about, `${mismatches[0]} (to proceed anyway, pass --accept mixed)`, code)
  }
  const acceptedFaults = [...downMessages, ...mismatches].join('; ')
  if (acceptedFaults !== '') {
    return warned('PRE1', about, acceptedFaults, down.length > 0 ? 'reconfig.degraded' : 'reconfig.mixed')
  }
  return passed(
    'PRE1',
    about,
    `${members.length} of ${members.length} answer, ${agreementText(releases[0], keys, unseen)}`,
  )
}

/** `keys` are the settings that were compared, and `unseen` the members that report none. */
function agreementText(
  release: string | undefined,
  keys: readonly string[],
  unseen: readonly ObservedMember[],
): string {
  const running = release === undefined ? 'release not reported' : `all run ${release}`
  if (keys.length === 0) return `${running}, settings not reported`
  const unreported = unseen.length === 0 ? '' : ` (not reported by ${namesOf(unseen)})`
  return `${running}, same ${keys.join(', ')}${unreported}`
}

function checkOneLeader({ overview }: EnsembleObservation): PreCheck {
  const about = 'one leader, one epoch'
  const leaders = overview.members.filter((member) => stateOf(member) === 'leading')
  const [leader] = leaders
  if (leader === undefined) {
    const hasUnknownRoles = overview.members.some((member) => ['serving', 'unknown'].includes(stateOf(member)))
    if (hasUnknownRoles) return notChecked('PRE2', about, SETUP_GAPS.noLeader)
    return refused('PRE2', about, 'no leader was found', 'refused.no-leader')
  }
  if (leaders.length > 1) return refused('PRE2', about, `multiple leaders: ${namesOf(leaders)}`, 'refused.two-leaders')
  const epoch = epochOf(leader.answer!.zxid ?? 0n)
  const newer = overview.members.filter(({ answer }) => epochOf(answer?.zxid ?? 0n) > epoch)
  if (newer.length > 0) {
    return refused('PRE2', about, `newer epoch on ${namesOf(newer)} than on ${nameOf(leader)}`, 'refused.two-leaders')
  }
  return passed('PRE2', about, `${nameOf(leader)} is the leader in epoch ${epoch}`)
}

function checkVotersInSync(seen: EnsembleObservation, change: PlannedChange): PreCheck {
  const about = 'all voters in sync'
  const voters = new Set(votersOf(change.committed.membership))
  const members = remainingMembers(seen, change).filter((member) => voters.has(idOf(member)!))
  // The state `serving` means that the role is unknown. Such a member serves clients, so it is taken to be in sync.
  const behind = members.filter((member) => stateOf(member) !== 'serving' && !isSynced(member))
  if (behind.length > 0) {
    const why = `${namesOf(behind)} ${behind.length === 1 ? 'is' : 'are'} not in sync`
    return refused('PRE3', about, why, 'refused.degraded')
  }
  const metrics = seen.overview.leader?.answer?.metrics
  const followers = metrics?.get('synced_followers')
  const nonVoting = metrics?.get('synced_non_voting_followers')
  if (followers === undefined || nonVoting === undefined) {
    return passed('PRE3', about, `${members.length} of ${members.length} remaining voters are in sync`)
  }
  // The leader is a voter too, but does not count itself as a follower.
  const syncedVoters = followers - nonVoting + 1
  if (syncedVoters < members.length) {
    const why = `the leader reports ${syncedVoters} of ${members.length} remaining voters in sync`
    return refused('PRE3', about, why, 'refused.degraded')
  }
  return passed(
    'PRE3',
    about,
    `the leader reports ${syncedVoters} voters and ${nonVoting} non-voting followers in sync`,
  )
}

function checkSameConfig({ configs, target }: EnsembleObservation, committed: CommittedConfig): PreCheck {
  const about = 'same configuration on all members'
  const reference = { ...membershipOf(committed.text.split('\n'), 'config-znode')!, version: committed.version }
  const differingConfigs = configs.filter(
    ({ membership }) => membership?.version != null && differencesOf(membership, reference) !== null,
  )
  const version = hex64(committed.version)
  // The committed configuration may have been read from such a member, so the others must not be named as different.
  const staticIds = configs.filter(({ membership }) => membership?.version === 0n).map(({ id }) => id)
  if (staticIds.length > 0 && configs.some(({ membership }) => Boolean(membership?.version))) {
    const why = `the configuration of ${nameList(staticIds.map(String))} has version 0x0, unlike that of the others. Set reconfigEnabled=true there, and run "zkops roll restart --member ${staticIds.join(',')}"`
    return refused('PRE4', about, why, 'refused.members-differ')
  }
  if (differingConfigs.length > 0) {
    const details = differingConfigs
      .map(({ id, membership }) => `server ${id} has version ${hex64(membership!.version!)}`)
      .join(', ')
    const lines = differingConfigs.flatMap(({ id, membership }) =>
      differencesOf(membership!, reference)!.map((line) => `; server ${id}, ${line}`),
    )
    return refused('PRE4', about, `${details} instead of ${version}${lines.join('')}`, 'refused.members-differ')
  }
  const [proposal] = proposalsOf(target).filter((proposed) => proposed.version > committed.version)
  if (proposal !== undefined) {
    const why = `${proposal.file} contains version ${hex64(proposal.version)}, which is not known to be committed`
    return refused('PRE4', about, why, 'refused.pending')
  }
  const unseen = configs.filter(({ membership, member }) => membership?.version == null && member.answer !== null)
  const agreement = `version ${version} on ${configs.length - unseen.length} of ${configs.length} members`
  if (unseen.length === 0) return passed('PRE4', about, agreement)
  return notChecked('PRE4', about, `${agreement}; not reported by ${unseen.map(({ id }) => `server ${id}`).join(', ')}`)
}

const MIN_LEADER_UPTIME_MS = 5 * 60_000
const MAX_QUEUED_REQUESTS = 10

function checkQuiet({ overview }: EnsembleObservation): PreCheck {
  const about = 'quiet'
  const leaderUptime = overview.leader?.answer?.metrics.get('leader_uptime')
  const queueLengths = overview.members.map(({ answer }) => answer?.metrics.get('outstanding_requests') ?? 0)
  const longestQueue = Math.max(0, ...queueLengths)
  if (longestQueue > MAX_QUEUED_REQUESTS) {
    return warned('PRE6', about, `${longestQueue} requests queued on a member`, 'reconfig.not-quiet')
  }
  if (leaderUptime === undefined) return notChecked('PRE6', about, SETUP_GAPS.noUptime)
  const seconds = Math.round(leaderUptime / 1000)
  if (leaderUptime < MIN_LEADER_UPTIME_MS) {
    const why = `the leader uptime is ${seconds} s: there was an election in the last 5 minutes`
    return warned('PRE6', about, why, 'reconfig.not-quiet')
  }
  return passed('PRE6', about, `leader uptime ${seconds} s, at most ${longestQueue} outstanding requests`)
}

function checkLockFree({ access: { lock } }: EnsembleObservation): PreCheck {
  const about = 'no other change in progress'
  if (lock === null) return passed('PRE9', about, 'the lock is free')
  if (isStaleHolder(lock)) return passed('PRE9', about, `the lock was left by a killed process: ${holderText(lock)}`)
  return refused('PRE9', about, `the ensemble is locked by ${holderText(lock)}`, 'refused.locked')
}

/** Only describes the quorum before and after each step. Unsafe steps are refused by the planner (plan.ts). */
function checkQuorums({ overview }: EnsembleObservation, { committed, path }: PlannedChange): PreCheck {
  const about = 'version and quorums'
  const version = `conditional on version ${hex64(committed.version)}`
  if (path.length === 0) return passed('PRE10', about, version)
  const down = overview.members.filter(({ answer }) => answer === null).map((member) => idOf(member)!)
  const { outcomes } = checkPlan({
    from: committed.membership,
    steps: path.map((to) => ({ kind: 'reconfig', to })),
    down,
    behind: [],
    empty: [],
    emptyReturns: false,
  })
  const names = memberNames([committed.membership, ...path])
  const details = outcomes.map(({ membership, survives, down: downIds }) => {
    const downText = downIds.length === 0 ? '' : ` without ${downIds.map(names).join(', ')}`
    return `${neededText(membership)}${downText}, ${survives < 0 ? 'no quorum' : `fault tolerance ${survives}`}`
  })
  return passed('PRE10', about, `${version}; now ${details.join('; then ')}; a change needs both quorums`)
}
