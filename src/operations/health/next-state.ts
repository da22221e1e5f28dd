/* Builds what a health check stores for its next run. */

import { lagOf } from '../../ensemble/member-status.ts'
import { memberKey } from '../../ensemble/overview.ts'
import type { Growth, HealthState, StoredIdentity, StoredSample } from '../../ensemble/state/state.ts'
import { nextTrend, storedNumbers } from '../../ensemble/state/trend.ts'
import { counterOf } from '../../formats/zxid.ts'
import { addressKey, idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import { HOUR_MS } from '../../support/duration.ts'
import type { Finding } from '../../support/finding.ts'
import { hostPort } from '../../support/host-port.ts'
import { nextBackupLag } from './backup-age.ts'
import { RULES } from './rules/index.ts'
import { keptCounts, netDeletions } from './tree-size.ts'
import { breachKey, type HealthView, isEditedSince } from './view.ts'

/** The state that the next run compares with. Members that do not respond keep their previous entry. */
export function nextState(view: HealthView, target: string, findings: readonly Finding[]): Omit<HealthState, 'form'> {
  const { at, before, leader, quorum } = view
  const leaderId = leader === null ? null : idOf(leader)
  const hasNewLeader = before !== null && before.leader !== null && leaderId !== null && leaderId !== before.leader
  const hourAgo = at.getTime() - HOUR_MS
  const recentChanges = (before?.leaderChanges ?? []).filter((timestamp) => Date.parse(timestamp) > hourAgo)
  const members = view.members.flatMap((member): [string, StoredSample][] => {
    const sample = storedSampleOf(member, view)
    return sample === null ? [] : [[memberKey(member), sample]]
  })
  return {
    target,
    at: at.toISOString(),
    leader: leaderId ?? before?.leader ?? null,
    leaderChanges: hasNewLeader ? [...recentChanges, at.toISOString()] : recentChanges,
    // The highest count is kept, to recognize a former member that comes back as a standalone server.
    voters: Math.max(before?.voters ?? 0, quorum.voters),
    places: storedIdentities(view),
    members: { ...before?.members, ...Object.fromEntries(members) },
    trend: nextTrend(view, before),
    breaches: nextBreaches(view, findings),
    backupLag: nextBackupLag(view),
    netDeletions: netDeletions(view),
  }
}

/** Counts for how many consecutive runs each finding has been present. */
function nextBreaches({ at, before }: HealthView, findings: readonly Finding[]): HealthState['breaches'] {
  const entries = findings.map(({ code, member }) => {
    const key = breachKey(code, member ?? null)
    const breach = before?.breaches[key]
    return [key, { since: breach?.since ?? at.toISOString(), runs: (breach?.runs ?? 0) + 1 }]
  })
  return Object.fromEntries(entries)
}

/** The highest transaction that a member has reported in any run, or null if there is none. */
function highestZxidOf(zxid: bigint | null, lastSample: StoredSample | null): string | null {
  const storedZxid = BigInt(lastSample?.highestZxid ?? 0)
  // The first zxid of an epoch is not a transaction, so a member may report a lower one after a restart.
  const isTransaction = zxid !== null && counterOf(zxid) > 0n
  const highestZxid = isTransaction ? maxOf(zxid, storedZxid) : storedZxid
  return highestZxid === 0n ? null : hex64(highestZxid)
}

/** The next run falls back on these addresses, so those that are no longer in the membership are dropped. */
function storedIdentities({ before, members, membership, expected }: HealthView): HealthState['places'] {
  const currentAddresses = new Set(members.map(({ address }) => addressKey(address)))
  const seesAllMembers = membership !== null && !expected.singleMember
  const earlierEntries = Object.entries(before?.places ?? {}).filter(
    ([key]) => !seesAllMembers || currentAddresses.has(key),
  )
  const locatedMembers = members.filter((member) => member.answer !== null || stateOf(member) === 'down')
  return Object.fromEntries([...earlierEntries, ...locatedMembers.flatMap(storedIdentity)])
}

function storedIdentity(member: ObservedMember): readonly (readonly [string, StoredIdentity])[] {
  const id = idOf(member)
  // On 3.4, the reported configuration does not identify observers.
  const role = stateOf(member) === 'observing' ? 'observer' : member.address.role
  return id === null ? [] : [[addressKey(member.address), { id, role }]]
}

function storedSampleOf(member: ObservedMember, view: HealthView): StoredSample | null {
  const { answer } = member
  if (answer === null) return null

  const storedNames = RULES.flatMap(({ storedMetrics, counts }) => [...storedMetrics, ...counts])
  const growthByCounter = RULES.flatMap(({ counts }) => counts).map(
    (name) => [name, growthOf(member, name, view)] as const,
  )
  const lag = lagOf(member, view)
  const swappedBytes = view.local.get(memberKey(member))?.swappedBytes ?? null
  return {
    at: view.at.toISOString(),
    clockOriginMs: view.clockOriginMs,
    state: answer.state,
    highestZxid: highestZxidOf(answer.zxid, view.lastSample(member)),
    zxid: answer.zxid === null ? null : hex64(answer.zxid),
    metrics: {
      ...keptCounts(member, view),
      ...storedNumbers(answer, storedNames),
      ...(swappedBytes === null ? {} : { swapped_bytes: swappedBytes }),
      ...(lag === null ? {} : { lag }),
    },
    process: storedProcess(member, view),
    reachedPorts: reachedPorts(member, view),
    assessment: view.nextStarts?.get(memberKey(member))?.assessment,
    grown: Object.fromEntries(growthByCounter.filter(([, growth]) => growth.length > 0)),
  }
}

function reachedPorts(member: ObservedMember, view: HealthView): readonly string[] {
  const ports = view.clientPorts?.get(memberKey(member))?.filter(({ isReached }) => isReached) ?? []
  return [...new Set([...(view.lastSample(member)?.reachedPorts ?? []), ...ports.map(hostPort)])]
}

/** Once zoo.cfg has been edited, only an earlier run knows the settings that the process started with. */
function storedProcess(member: ObservedMember, view: HealthView): StoredSample['process'] {
  const { startedAtMs = null, pid, config = null } = view.local.get(memberKey(member)) ?? {}
  const knownProcess = view.knownProcess(member)
  if (startedAtMs === null) return knownProcess
  const isOriginal = config !== null && !isEditedSince(config, startedAtMs)
  return { startedAtMs, pid: pid ?? undefined, settings: isOriginal ? config.settings : knownProcess?.settings }
}

/** Covers one hour at one run per minute. With more frequent runs, older entries are dropped. */
const MAX_GROWTH = 60

function growthOf(member: ObservedMember, name: string, view: HealthView): readonly Growth[] {
  const by = view.delta(member, name) ?? 0
  const latestGrowth = by === 0 ? [] : [{ since: view.lastSample(member)!.at, by }]
  return [...view.pastGrowth(member, name, HOUR_MS), ...latestGrowth].slice(-MAX_GROWTH)
}
