/*
 * Reports the verdicts of start-order.ts as refusals, notes and checks. The holder is the member with the latest data,
 * a doubtful member may have lost writes, and the data of an unread member is unknown. Pure.
 */

import { hex64 } from '../support/bigint.ts'
import { type Check, type Refusal, refusal } from '../support/change.ts'
import { PASSED_NOTE, reasonText, uncheckedNote } from '../support/plan-phrases.ts'
import { type Election, type ElectionMember, isRead, latestDataHolder } from './election.ts'
import type { StartVerdict } from './start-order.ts'

/** The value of --accept that lets a quorum form without the latest data. */
export const OLDER_DATA = 'older-data'

const namesOf = (members: readonly ElectionMember[]): string => members.map(({ id }) => `server ${id}`).join(' and ')

/** What a start can lose despite the verdict, for the plan. */
export function lossOf(verdict: StartVerdict): string | undefined {
  if (verdict.answer === 'yes') return undefined
  if (verdict.answer === 'unknown') return `writes that only ${namesOf(verdict.unread)} still has`
  const { holder, reachedZxid } = verdict
  return `the transactions after ${hex64(reachedZxid)}, which server ${holder.id} has up to ${hex64(holder.data.lastZxid)}`
}

/** `widerCommand` is the same start with access to all hosts. */
export function startOrderRefusal(
  verdict: StartVerdict,
  accept: readonly string[],
  widerCommand?: string,
): Refusal | null {
  if (verdict.answer === 'yes' || accept.includes(OLDER_DATA)) return null
  const override = `To accept the loss, pass --accept ${OLDER_DATA}`
  if (verdict.answer === 'unknown') {
    const { doubtful, unread } = verdict
    const sign =
      doubtful === undefined
        ? 'this start would complete a quorum, which may be from older images'
        : `server ${doubtful.id} may lack writes that it has acknowledged, because ${doubtful.data.lossSign}`
    const reasons = unread.map(({ id, data }) => `server ${id} was not checked for later data: ${data}`).join('; ')
    const advice =
      widerCommand === undefined
        ? `Start ${namesOf(unread)} first. ${override}`
        : `${override}. To compare the data of all members, run: ${widerCommand}`
    return refusal('start-order', `${sign}, and ${reasons}. ${advice}`)
  }
  const { reason, holder, reachedZxid } = verdict
  const name = `server ${holder.id}`
  const problem = `a quorum would continue from ${hex64(reachedZxid)}, but ${name} has data up to ${hex64(holder.data.lastZxid)}`
  const repair = `zkops data repair --member ${holder.id}`
  const advice = {
    absent: `To start ${name} first, run: ${repair}`,
    observer: `An observer cannot lead, so restore the ensemble from a backup of ${name}: see "zkops help restore"`,
    outvoted: `Another member has a later epoch, and would win the election. To keep the data of ${name}, run: ${repair} --remedy data.resync-others --accept downtime`,
    'cut-off': `The running members have not elected ${name}. To find the cause, run: zkops health network`,
  }
  return refusal('start-order', `${problem}. ${override}. ${advice[reason]}`)
}

/** The notes of a plan on the members that were compared, and on those that were not. */
export function electionNotes({ members }: Election): readonly string[] {
  const positions = members.filter(isRead).map(({ id, data }) => `server ${id} at ${hex64(data.lastZxid)}`)
  const unreadNotes = members
    .filter((member) => !isRead(member))
    .map(({ id, data }) => uncheckedNote(`whether server ${id} has later data`, String(data)))
  if (positions.length < 2) return unreadNotes
  return [`${PASSED_NOTE}the order of the starts ${reasonText(positions.join(', '))}`, ...unreadNotes]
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
