/*
 * Checks a static server list that configuration management has deployed, but that the members do not use yet. The
 * quorum model decides whether restarting them one at a time is safe, and in which order. Pure.
 */
import { votersOf } from '../../config/ensemble.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { predatesConfig, SLACK_MS } from '../../hosts/survey/next-start.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { judgeRollingChange, listText, type RollingVerdict } from '../../quorum/rolling-change.ts'
import { nameList } from '../network/model.ts'
import { type FaultOutcome, no, type Outcome } from './answer.ts'
import { completeVotingView, listChange, quorumList } from './server-lists.ts'

export interface Rollout {
  /** The list that the leader uses. */
  readonly from: Membership
  readonly to: Membership
  /** The members to restart, in order. A leaving member is included only if it has to hand over the leadership. */
  readonly order: readonly number[]
  /** Each member's own copy of the deployed list, which has the addresses that it will use. */
  readonly files: ReadonlyMap<number, Membership>
}

export interface RolloutMember {
  readonly id: number
  /** The server list that the member reports. */
  readonly running: Membership | null
  /** The static list in its zoo.cfg, or undefined if that is unknown or the membership is dynamic. */
  readonly deployed: Membership | undefined
  readonly survey: Survey | undefined
  readonly answers: boolean
}

export interface RolloutVerdict {
  /** Undefined if no change is pending, or the files disagree. */
  readonly rollout?: Rollout
  /** Present if the change can lose writes. */
  readonly unsafe?: Outcome
}

/** `from` is the server list of the `leader`, either reported by it or taken from `assumedList`. */
export function judgeRollout(members: readonly RolloutMember[], from: Membership, leader: number): RolloutVerdict {
  const files = new Map<number, Membership>()
  for (const { id, deployed } of members) {
    if (deployed !== undefined) files.set(id, deployed)
  }
  const to = [...files.values()].find((list) => isDeployed(list, members, from))
  if (to === undefined) return {}

  const deployment = { from, to, files, leader }
  const leaderHasNewList = listChange(to, from) === undefined
  if (!leaderHasNewList) return judgePendingChange(members, deployment)
  const isLeaderListAssumed = from.from === 'file'
  return isLeaderListAssumed ? judgeInferredChange(members, to) : planRemainingRestarts(members, deployment)
}

interface Deployment extends Omit<Rollout, 'order'> {
  readonly leader: number
}

function judgePendingChange(
  members: readonly RolloutMember[],
  { from, to, files, leader }: Deployment,
): RolloutVerdict {
  const current = completeVotingView(from, to)
  const change = { from: quorumList(current), to: quorumList(to), leader }
  const alsoRunning = outdatedMembers(members, to).map(({ running }) => quorumList(completeVotingView(running!, to)))
  const verdict = judgeRollingChange({ ...change, alsoRunning })
  if (verdict.safe) return { rollout: { from: current, to, order: restartOrder(verdict, leader), files } }

  const fault = splitBrainFault(verdict, listText(change.from), listText(change.to))
  return {
    rollout: { from: current, to, order: leaderLast(to, leader), files },
    unsafe: withReplacementHint(fault, members, from, to),
  }
}

/** The leader already uses the new list, so each restart only brings another member in line with it. */
function planRemainingRestarts(
  members: readonly RolloutMember[],
  { from, to, files, leader }: Deployment,
): RolloutVerdict {
  const outdatedIds = outdatedMembers(members, to).map(({ id }) => id)
  if (outdatedIds.length === 0) return {}
  const order = [...new Set([...outdatedIds, ...leaderLast(to, leader)])]
  return { rollout: { from, to, order, files } }
}

/** The members of the deployed list that report another list. */
function outdatedMembers(members: readonly RolloutMember[], deployed: Membership): readonly RolloutMember[] {
  return members
    .filter(({ id }) => deployed.servers.has(BigInt(id)))
    .filter(({ running }) => running !== null && listChange(deployed, running) !== undefined)
}

function leaderLast(list: Membership, leader: number): readonly number[] {
  const otherIds = [...quorumList(list).servers.keys()].filter((id) => id !== leader)
  return [...otherIds, leader]
}

/** Leaving members are not restarted, except a leader, which has to hand over the leadership. */
function restartOrder({ order }: RollingVerdict & { safe: true }, leader: number): readonly number[] {
  return order.filter(({ action, id }) => action !== 'stop' || id === leader).map(({ id }) => id)
}

/**
 * Extends the remedy if the change replaces a dead voter. An intermediate list with both the dead and the new voter has
 * no quorum while a third voter restarts.
 */
function withReplacementHint(
  fault: FaultOutcome,
  members: readonly RolloutMember[],
  from: Membership,
  to: Membership,
): FaultOutcome {
  const isDown = (id: bigint): boolean => !members.some((member) => member.answers && BigInt(member.id) === id)
  const deadVoter = votersOf(from).find(({ id }) => !to.servers.has(id) && isDown(id))
  const addsVoter = votersOf(to).some(({ id }) => !from.servers.has(id))
  if (deadVoter === undefined || !addsVoter) return fault

  const replacementHint = `If server ${deadVoter.id} is lost for good, restore the old list and give its id to the new host. Otherwise start it`
  return { ...fault, remedy: `${replacementHint}. ${fault.remedy}` }
}

/** Whether every remaining member has this list in its file. The file of a new member may be inaccessible. */
function isDeployed(list: Membership, members: readonly RolloutMember[], from: Membership): boolean {
  const listedMembers = members.filter(({ id }) => list.servers.has(BigInt(id)))
  const stays = ({ id }: RolloutMember): boolean => from.servers.has(BigInt(id))
  const agrees = (member: RolloutMember): boolean => {
    if (member.deployed === undefined) return !stays(member)
    // Ports are compared only if the leader reports a static list, so `list` takes that list's source and version.
    return listChange(member.deployed, { ...list, from: from.from, version: from.version }) === undefined
  }
  return votersOf(list).length > 1 && listedMembers.some(stays) && listedMembers.every(agrees)
}

function splitBrainFault(
  { counterexample, lists }: RollingVerdict & { safe: false },
  from: string,
  to: string,
): FaultOutcome {
  const [oldQuorum, newQuorum] = counterexample.quorums.map((ids) => nameList(ids.map(String)))
  const problem = `the deployed server list ${to} cannot replace ${from} in one rolling restart: ${oldQuorum} and ${newQuorum} could each elect a leader, and acknowledged writes would be lost`
  const remedy =
    lists === null
      ? 'Restore the old list, and change the membership with "zkops reconfig"'
      : `Deploy these lists one after another, with a complete roll after each: ${lists.map(listText).join(' then ')}`
  return no('membership', problem, remedy)
}

/**
 * A 3.4 server does not report its list, and the inventory may already have the new one. The old list is therefore
 * inferred: it is the deployed list without the newcomers.
 */
function judgeInferredChange(members: readonly RolloutMember[], to: Membership): RolloutVerdict {
  const newcomers = newcomerIds(members)
  const newList = quorumList(to)
  if (newcomers.length === 0 || newList.groups.size > 0) return {}
  const oldList = { ...newList, servers: new Map([...newList.servers].filter(([id]) => !newcomers.includes(id))) }
  const verdict = judgeRollingChange({ from: oldList, to: newList })
  const inferred = `${listText(oldList)} (inferred, because ${nameList(newcomers.map(String))} were set up after the others started)`
  return verdict.safe ? {} : { unsafe: splitBrainFault(verdict, inferred, listText(newList)) }
}

/**
 * A newcomer runs with its current zoo.cfg, and its myid was written after the start of a server that still runs with an
 * outdated zoo.cfg.
 */
function newcomerIds(members: readonly RolloutMember[]): readonly number[] {
  const staleSurveys = members
    .map(({ survey }) => survey)
    .filter((survey) => survey !== undefined)
    .filter(predatesConfig)
  const oldestStart = Math.min(...staleSurveys.map((survey) => localTime(survey, survey.process!.startedAtMs)))
  const isNewcomer = ({ survey }: RolloutMember): boolean => {
    if (survey === undefined || predatesConfig(survey)) return false
    return localTime(survey, survey.files.myid?.modifiedMs) > oldestStart + SLACK_MS
  }
  return members.filter(isNewcomer).map(({ id }) => id)
}

/** The hosts' clocks differ, so a time is corrected by the offset of its host. An unknown time counts as long ago. */
function localTime({ clock }: Survey, hostTimeMs: number | undefined): number {
  return (hostTimeMs ?? 0) - (clock?.minMs ?? 0)
}

/** The list to assume if no server reports one: a file with exactly these members, or else placeholder entries. */
export function assumedList(
  members: readonly { readonly id: number; readonly role: string }[],
  files: readonly Membership[],
): Membership {
  const hasAll = ({ servers }: Membership): boolean =>
    servers.size === members.length && members.every(({ id, role }) => servers.get(BigInt(id))?.role === role)
  const entries = members.map(({ id, role }) => `server.${id}=0.0.0.0:2888:3888:${role}`)
  return files.find(hasAll) ?? membershipOf(entries, 'file')!
}
