/*
 * Describes an ensemble without a leader: which members vote, which of them run, and how far their files reach.
 * start-order.ts judges a start on this model. Pure.
 */

import { type Ensemble, isQuorum as isQuorumOf, votersOf } from '../config/ensemble.ts'
import { epochOf } from '../formats/zxid.ts'
import { ascending, maxOf } from '../support/bigint.ts'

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
  /** Its files could not be read. Otherwise unknown data was read, but is missing or from another history. */
  readonly isUnreadable?: boolean | undefined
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
  return {
    members: sorted.map(({ id, data, state, isUnreadable }) => ({
      id,
      data,
      state,
      isUnreadable,
      votes: voters.includes(id),
    })),
    isQuorum,
  }
}

/** A member whose files were read. */
export type ReadMember = ElectionMember & { readonly data: StoredData }

const isUnknownData = (data: ElectionMember['data']): data is string => typeof data === 'string'

export const isRead = (member: ElectionMember): member is ReadMember => !isUnknownData(member.data)
export const idsOf = (members: readonly ElectionMember[]): readonly number[] => members.map(({ id }) => id)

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
export function latestDataHolder({ members }: Election): ReadMember | undefined {
  const votersFirst = (a: ReadMember, b: ReadMember): number => Number(b.votes) - Number(a.votes)
  const runningFirst = (a: ReadMember, b: ReadMember): number =>
    Number(b.state === 'running') - Number(a.state === 'running')
  const sorted = members
    .filter(isRead)
    .sort((a, b) => latestFirst(a.data.lastZxid, b.data.lastZxid) || votersFirst(a, b) || runningFirst(a, b))
  return sorted[0]
}
