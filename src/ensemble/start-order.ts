/*
 * Decides whether a member may start while the ensemble has no leader. Pure.
 *
 * An election compares only the members that take part. A member that starts later receives the leader's data, even if its
 * own is later. If storage has lost writes, or a member has returned from an older image, a quorum can therefore discard
 * acknowledged writes that a stopped member still has.
 *
 * operations/data/data-reader.ts reads the members' files for this decision, and election.ts orders the starts of a
 * recovery. A roll needs no such check, because it is refused while another voter is stopped.
 */

import { electionOrder } from '../datadir/startup/epoch/vote.ts'
import {
  canElect,
  type Election,
  type ElectionMember,
  idsOf,
  isRead,
  latestDataHolder,
  type ReadMember,
} from './election.ts'

export type StartVerdict =
  | { readonly answer: 'yes' }
  | {
      readonly answer: 'unknown'
      /** Undefined if no member shows a sign of a loss. */
      readonly doubtful: ReadMember | undefined
      readonly unread: readonly ElectionMember[]
    }
  | {
      readonly answer: 'no'
      /** Why the member with the latest data would not lead. */
      readonly reason: 'absent' | 'observer' | 'outvoted' | 'cut-off'
      /** The member with the latest data. */
      readonly holder: ReadMember
      /** The zxid with which the quorum would continue. */
      readonly reachedZxid: bigint
    }

/** Judges the start of the member `id`. In `election`, that member is already running. */
export function judgeStart(election: Election, id: number): StartVerdict {
  const { members } = election
  const runningVoters = members.filter(({ votes, state }) => votes && state === 'running').filter(isRead)
  const holder = latestDataHolder(election)
  const startingMember = members.find((member) => member.id === id)
  if (holder === undefined || !startingMember?.votes) return { answer: 'yes' }

  // A start that completes no quorum is harmless, unless the member has lost writes: a supervisor may start the next
  // member at any time, and the two would then elect a leader.
  const hasLostData = isRead(startingMember) && mayHaveLostWrites(startingMember)
  if (!canElect(election) && !hasLostData) return { answer: 'yes' }

  const reachedZxid = winnerOf(runningVoters)?.data.loadedZxid ?? 0n
  if (reachedZxid < holder.data.lastZxid) return { answer: 'no', reason: whyNotLeader(holder), holder, reachedZxid }
  const verdict = judgeLostWrites(election, runningVoters, holder)
  const isNewEnsemble = members.every((member) =>
    isRead(member) ? member.data.lastZxid === 0n : member.state !== 'running',
  )
  if (verdict.answer !== 'yes' || isNewEnsemble) return verdict

  // An older image shows no sign of its loss, so only the files of every other voter can rule one out.
  const unread = members.filter(({ votes, state, isUnreadable }) => votes && state !== 'running' && isUnreadable)
  return unread.length === 0 ? verdict : { answer: 'unknown', doubtful: undefined, unread }
}

/**
 * For an election whose expected winner has the latest known data. That is enough unless a running voter may have lost
 * writes: a quorum with that voter need not contain every acknowledged write.
 */
function judgeLostWrites(
  { members, isQuorum }: Election,
  runningVoters: readonly ReadMember[],
  holder: ReadMember,
): StartVerdict {
  const doubtful = runningVoters.find(mayHaveLostWrites)
  if (doubtful === undefined) return { answer: 'yes' }

  // The voters with older data may form a quorum of their own. The running members could then have elected the holder
  // already, so something keeps it out of their election.
  const laggingVoters = runningVoters.filter(({ data }) => data.loadedZxid < holder.data.lastZxid)
  if (isQuorum(idsOf(laggingVoters)) && laggingVoters.some(mayHaveLostWrites)) {
    return { answer: 'no', reason: 'cut-off', holder, reachedZxid: winnerOf(laggingVoters)!.data.loadedZxid }
  }
  // The lost writes may survive only on a voter that does not run and whose files could not be read.
  const unread = members.filter((member) => member.votes && member.state !== 'running' && !isRead(member))
  return unread.length === 0 ? { answer: 'yes' } : { answer: 'unknown', doubtful, unread }
}

const mayHaveLostWrites = ({ data }: ReadMember): boolean => data.lossSign !== undefined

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
