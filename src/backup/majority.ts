/*
 * Finds the transactions that enough voters have logged. A position is the zxid that a member had reached when it was
 * backed up.
 */

import { epochOf } from '../formats/zxid.ts'
import type { Position } from './format.ts'

/** The assumed number of voters, unless a configuration states it or more members have been seen. */
const DEFAULT_VOTERS = 3

/** Copies of a member's data have the same myid, and count as one member. */
export const memberOf = ({ id, source }: Pick<Position, 'id' | 'source'>): number | string => id ?? source

/** The zxids that at least half of the voters have logged in their epoch. Such a set intersects every quorum. */
export function loggedByMajority(positions: readonly Position[]): bigint[] {
  const isLoggedByHalf = (zxid: bigint): boolean => {
    const epochPositions = positions.filter((position) => epochOf(position.zxid) === epochOf(zxid))
    const membersWithZxid = countMembers(epochPositions.filter((position) => position.zxid >= zxid))
    return membersWithZxid >= countVoters(epochPositions) / 2
  }
  return positions.map(({ zxid }) => zxid).filter(isLoggedByHalf)
}

/** Whether too few members were backed up in the epoch of `zxid` to confirm any write. False without any position. */
export function isMinorityBackedUp(positions: readonly Position[], zxid: bigint): boolean {
  const epochPositions = positions.filter((position) => epochOf(position.zxid) === epochOf(zxid))
  return epochPositions.length > 0 && countMembers(epochPositions) < countVoters(epochPositions) / 2
}

function countMembers(positions: readonly Position[]): number {
  return new Set(positions.map(memberOf)).size
}

function countVoters(positions: readonly Position[]): number {
  const configuredCounts = positions.flatMap(({ voters }) => voters ?? [])
  if (configuredCounts.length > 0) return Math.max(...configuredCounts)
  return Math.max(DEFAULT_VOTERS, countMembers(positions))
}
