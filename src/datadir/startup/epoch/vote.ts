/* The order of candidates in a leader election, as in FastLeaderElection.totalOrderPredicate. */

import { ascending } from '../../../support/bigint.ts'
import { signedEpochOf } from './start.ts'

export interface Vote {
  readonly currentEpoch: number | null
  readonly lastZxid: bigint
  readonly myid?: number | null
}

/** For a member that starts, currentEpoch.tmp replaces a currentEpoch that is below the epoch of the data. */
const peerEpoch = ({ currentEpoch, lastZxid }: Vote): number =>
  Math.max(currentEpoch ?? 0, Number(signedEpochOf(lastZxid)))

/** Is positive if `a` wins against `b`. */
export function electionOrder(a: Vote, b: Vote): number {
  return peerEpoch(a) - peerEpoch(b) || ascending(a.lastZxid, b.lastZxid) || (a.myid ?? -1) - (b.myid ?? -1)
}
