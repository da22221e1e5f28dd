/*
 * Decides whether a member may start while the ensemble has no leader. Pure.
 *
 * An election compares only the members that take part. A member that starts later receives the leader's data, even if its
 * own is later. If storage has lost writes, or a member has returned from an older image, a quorum can therefore discard
 * acknowledged writes that a stopped member still has.
 */

import { type Ensemble, isQuorum as isQuorumOf, votersOf } from '../config/ensemble.ts'
import { electionOrder } from '../datadir/startup/epoch/vote.ts'
import { epochOf } from '../formats/zxid.ts'
import { ascending, hex64, maxOf } from '../support/bigint.ts'
import { type Check, type Refusal, refusal } from '../support/change.ts'
import { PASSED_NOTE, reasonText, uncheckedNote } from '../support/plan-phrases.ts'

/** The value of --accept that lets a quorum form without the latest data. */
export const OLDER_DATA = 'older-data'

/** What the files of a member contain. */
export interface StoredData {
  /** The zxid that a start reaches. */
  readonly loadedZxid: bigint
  /** The last transaction that can be read. It is after `loadedZxid` if valid records follow damage. */
  readonly lastZxid: bigint
  /** Null if the file is missing or invalid. */
  readonly currentEpoch: bigint | null
  readonly acceptedEpoch: bigint | null
  /** The evidence that the files may lack writes which the member has acknowledged. */
  readonly lossSign: string | undefined
}

export interface ElectionMember {
  readonly id: number
  readonly votes: boolean
  /** A `silent` member has a process, but does not respond. It may or may not take part in an election. */
  readonly state: 'running' | 'silent' | 'stopped'
  /** A string says why the data is unknown. */
  readonly data: StoredData | string
}

export interface Election {
  readonly members: readonly ElectionMember[]
  isQuorum(ids: readonly number[]): boolean
}

/** Who votes: the voters of the server list, or without a list, the `servers` that are not observers. */
export interface Electorate extends Pick<Election, 'isQuorum'> {
  readonly voters: readonly number[]
}

export function electorateOf(
  list: Ensemble | null,
  servers: readonly { readonly id: number; readonly role: string }[],
): Electorate {
  if (list !== null) {
    const voters = votersOf(list).map(({ id }) => Number(id))
    return { voters, isQuorum: (ids) => isQuorumOf(list, new Set(ids.map(BigInt))) }
  }
  const voters = servers.filter(({ role }) => role !== 'observer').map(({ id }) => id)
  return { voters, isQuorum: (ids) => 2 * ids.length > voters.length }
}

export function electionOf(
  { voters, isQuorum }: Electorate,
  members: readonly Omit<ElectionMember, 'votes'>[],
): Election {
  const sorted = members.toSorted((a, b) => a.id - b.id)
  return { members: sorted.map(({ id, data, state }) => ({ id, data, state, votes: voters.includes(id) })), isQuorum }
}

type ReadMember = ElectionMember & { readonly data: StoredData }

export type StartVerdict =
  | { readonly answer: 'yes' }
  | { readonly answer: 'unknown'; readonly doubtful: ReadMember; readonly unread: readonly ElectionMember[] }
  | {
      readonly answer: 'no'
      /** Why the member with the latest data would not lead. */
      readonly reason: 'absent' | 'observer' | 'outvoted' | 'cut-off'
      readonly holder: ReadMember
      /** The zxid with which the quorum would continue. */
      readonly reachedZxid: bigint
    }

const isUnknownData = (data: ElectionMember['data']): data is string => typeof data === 'string'

const isRead = (member: ElectionMember): member is ReadMember => !isUnknownData(member.data)
const idsOf = (members: readonly ElectionMember[]): readonly number[] => members.map(({ id }) => id)
const namesOf = (members: readonly ElectionMember[]): string => members.map(({ id }) => `server ${id}`).join(' and ')

/** Orders members for their starts. Those whose data is unknown come last. */
export function latestFirst(a: bigint | undefined, b: bigint | undefined): number {
  return ascending(b ?? -1n, a ?? -1n)
}

export const lastZxidOf = ({ data }: Pick<ElectionMember, 'data'>): bigint | undefined =>
  isUnknownData(data) ? undefined : data.lastZxid

/** Data of an epoch that no member has accepted comes from another ensemble, so its zxid cannot be compared. */
export function withoutForeignData<M extends Pick<ElectionMember, 'data'>>(members: readonly M[]): readonly M[] {
  const storedData = members.flatMap(({ data }) => (isUnknownData(data) ? [] : [data]))
  const highestEpoch = storedData
    .flatMap((data) => [data.currentEpoch ?? 0n, data.acceptedEpoch ?? 0n])
    .reduce(maxOf, 0n)
  return members.map((member) => {
    const { data } = member
    if (isUnknownData(data) || data.currentEpoch === null || data.acceptedEpoch === null) return member
    const epoch = epochOf(data.lastZxid)
    if (epoch <= highestEpoch) return member
    return { ...member, data: `its files have data of epoch ${epoch}, which no member has accepted` }
  })
}

/**
 * A member that serves outside the quorum numbers its own writes, so its zxid cannot be compared either. No election
 * discards those writes, because the member joins only after they have been exported.
 */
export function withoutOutsiderData<M extends Pick<ElectionMember, 'id' | 'data'>>(
  members: readonly M[],
  outsiderIds: readonly number[],
): readonly M[] {
  const data = 'it serves outside the quorum, and has a history of its own'
  return members.map((member) => (outsiderIds.includes(member.id) ? { ...member, data } : member))
}

/** The election after `started` have been started with this data. */
export function withStarted(election: Election, started: readonly Pick<ElectionMember, 'id' | 'data'>[]): Election {
  const members = election.members.map((member): ElectionMember => {
    const startedMember = started.find(({ id }) => id === member.id)
    return startedMember === undefined ? member : { ...member, data: startedMember.data, state: 'running' }
  })
  return { ...election, members }
}

/** Whether enough voters may be running to elect a leader. */
export function canElect({ members, isQuorum }: Election): boolean {
  return isQuorum(idsOf(members.filter(({ votes, state }) => votes && state !== 'stopped')))
}

/** The member with the latest data. Among equals, a voter is preferred, and then one that runs. */
function latestDataHolder({ members }: Election): ReadMember | undefined {
  const votersFirst = (a: ReadMember, b: ReadMember): number => Number(b.votes) - Number(a.votes)
  const runningFirst = (a: ReadMember, b: ReadMember): number =>
    Number(b.state === 'running') - Number(a.state === 'running')
  const sorted = members
    .filter(isRead)
    .sort((a, b) => latestFirst(a.data.lastZxid, b.data.lastZxid) || votersFirst(a, b) || runningFirst(a, b))
  return sorted[0]
}

/** Judges the start of the member `id`. In `election`, that member is already running. */
export function judgeStart(election: Election, id: number): StartVerdict {
  const { members, isQuorum } = election
  const runningVoters = members.filter(({ votes, state }) => votes && state === 'running').filter(isRead)
  const holder = latestDataHolder(election)
  const startingMember = members.find((member) => member.id === id)
  if (holder === undefined || !startingMember?.votes) return { answer: 'yes' }

  // A start that completes no quorum is harmless, unless the member has lost writes: a supervisor may start the next
  // member at any time, and the two would then elect a leader.
  const hasLostData = isRead(startingMember) && startingMember.data.lossSign !== undefined
  if (!canElect(election) && !hasLostData) return { answer: 'yes' }

  const reachedZxid = winnerOf(runningVoters)?.data.loadedZxid ?? 0n
  if (reachedZxid < holder.data.lastZxid) return { answer: 'no', reason: whyNotLeader(holder), holder, reachedZxid }

  // The expected winner has the latest known data. That is enough unless a running voter may have lost writes: a quorum
  // with that voter need not contain every acknowledged write.
  const doubtful = runningVoters.find(({ data }) => data.lossSign !== undefined)
  if (doubtful === undefined) return { answer: 'yes' }

  // The voters with older data may form a quorum of their own. The running members could then have elected the holder
  // already, so something keeps it out of their election.
  const laggingVoters = runningVoters.filter(({ data }) => data.loadedZxid < holder.data.lastZxid)
  if (isQuorum(idsOf(laggingVoters)) && laggingVoters.some(({ data }) => data.lossSign !== undefined)) {
    return { answer: 'no', reason: 'cut-off', holder, reachedZxid: winnerOf(laggingVoters)!.data.loadedZxid }
  }
  // The lost writes may survive only on a voter that does not run and whose files could not be read.
  const unread = members.filter((member) => member.votes && member.state !== 'running' && !isRead(member))
  return unread.length === 0 ? { answer: 'yes' } : { answer: 'unknown', doubtful, unread }
}

function winnerOf(runningVoters: readonly ReadMember[]): ReadMember | undefined {
  const voteOf = ({ id, data }: ReadMember): Parameters<typeof electionOrder>[0] => ({
    currentEpoch: Number(data.currentEpoch ?? 0n),
    lastZxid: data.loadedZxid,
    myid: id,
  })
  return runningVoters.toSorted((a, b) => electionOrder(voteOf(b), voteOf(a)))[0]
}

/** A running member that has not loaded all of its data counts as absent, because its vote lacks that data. */
function whyNotLeader({ votes, state, data }: ReadMember): 'absent' | 'observer' | 'outvoted' {
  if (!votes) return 'observer'
  return state === 'running' && data.loadedZxid >= data.lastZxid ? 'outvoted' : 'absent'
}

/** What a start can lose despite the verdict, for the plan. */
export function lossOf(verdict: StartVerdict): string | undefined {
  if (verdict.answer === 'yes') return undefined
  if (verdict.answer === 'unknown') return `writes that only ${namesOf(verdict.unread)} still has`
  const { holder, reachedZxid } = verdict
  return `the transactions after ${hex64(reachedZxid)}, which server ${holder.id} has up to ${hex64(holder.data.lastZxid)}`
}

/** `flags` select the ensemble, each after a space. */
export function startOrderRefusal(verdict: StartVerdict, accept: readonly string[], flags: string): Refusal | null {
  if (verdict.answer === 'yes' || accept.includes(OLDER_DATA)) return null
  const override = `To accept the loss, pass --accept ${OLDER_DATA}`
  if (verdict.answer === 'unknown') {
    const { doubtful, unread } = verdict
    const sign = `server ${doubtful.id} may lack writes that it has acknowledged, because ${doubtful.data.lossSign}`
    const reasons = unread.map(({ id, data }) => `server ${id} was not checked for later data: ${data}`).join('; ')
    return refusal('start-order', `${sign}, and ${reasons}. Start ${namesOf(unread)} first. ${override}`)
  }
  const { reason, holder, reachedZxid } = verdict
  const name = `server ${holder.id}`
  const problem = `a quorum would continue from ${hex64(reachedZxid)}, but ${name} has data up to ${hex64(holder.data.lastZxid)}`
  const repair = `zkops data repair${flags} --member ${holder.id}`
  const advice = {
    absent: `To start ${name} first, run: ${repair}`,
    observer: `An observer cannot lead, so restore the ensemble from a backup of ${name}: see "zkops help restore"`,
    outvoted: `Another member has a later epoch, and would win the election. To keep the data of ${name}, run: ${repair} --remedy data.resync-others --accept downtime`,
    'cut-off': `The running members have not elected ${name}. To find the cause, run: zkops health network${flags}`,
  }
  return refusal('start-order', `${problem}. ${override}. ${advice[reason]}`)
}

/** The notes of a plan on the members that were compared, and on those that were not. */
export function electionNotes({ members }: Election): readonly string[] {
  const positions = members.filter(isRead).map(({ id, data }) => `server ${id} at ${hex64(data.lastZxid)}`)
  const unread = members.filter((member) => !isRead(member))
  return [
    ...(positions.length < 2 ? [] : [`${PASSED_NOTE}the order of the starts ${reasonText(positions.join(', '))}`]),
    ...unread.map(({ id, data }) => uncheckedNote(`whether server ${id} has later data`, String(data))),
  ]
}

/** Whether the election that has taken place chose the latest data. */
export function leaderCheck(election: Election, leaderId: number): Check {
  const check = 'the leader has the latest data'
  const leader = election.members.find(({ id }) => id === leaderId)
  const holder = latestDataHolder(election)
  if (leader === undefined || !isRead(leader) || holder === undefined) {
    return { check, ok: null, detail: `the files of the leader, server ${leaderId}, were not read` }
  }
  const detail = `server ${leaderId} leads from ${hex64(leader.data.loadedZxid)}`
  if (leader.data.loadedZxid < holder.data.lastZxid) {
    return { check, ok: false, detail: `${detail}, but server ${holder.id} had ${hex64(holder.data.lastZxid)}` }
  }
  const unread = election.members.filter((member) => member.state !== 'running' && !isRead(member))
  if (unread.length === 0) return { check, ok: true, detail }
  return { check, ok: null, detail: `${detail}, but the data of ${namesOf(unread)} is unknown` }
}
