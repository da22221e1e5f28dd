/*
 * Gathers the evidence on what the start of a member can lose. With a leader, that is what only the member has. Without
 * one, ensemble/start-order.ts decides whether the election can discard the data of another member.
 */

import { joinRefusal } from '../../change/member/join-gates.ts'
import { hasQuorumWithout, type RollView } from '../../change/restart/view.ts'
import { flagsForAllHosts } from '../../ensemble/all-hosts.ts'
import {
  type Election,
  type ElectionMember,
  electionOf,
  electorateOf,
  lastZxidOf,
  withoutForeignData,
  withoutOutsiderData,
  withStarted,
} from '../../ensemble/election.ts'
import { judgeStart } from '../../ensemble/start-order.ts'
import { electionNotes, lossOf, startOrderRefusal } from '../../ensemble/start-order-report.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { minOf } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import { rethrowIfFatal } from '../../support/errors.ts'
import { uncheckedNote } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import type { MemberReading } from '../data/data-reader.ts'
import { applicationPaths } from '../data/member-tree.ts'
import { type OwnWrites, writesNotOn } from '../data/repair/live-history.ts'
import { storedDataOf } from '../data/stored-data.ts'
import { readCopy } from './copy.ts'
import { emptyStartRefusal } from './course-refusals.ts'
import { configuredMembers, type MemberEnv } from './refusals.ts'
import type { RehearsedJob } from './rehearse.ts'
import { exportOfTree, exportOfWrites, type WritesExport } from './save-writes.ts'

/** What a start adds to a plan. */
export interface StartOutlook {
  readonly refused: Refusal | null
  /** The writes that may be lost. */
  readonly loss?: string | undefined
  /** The export that keeps them. */
  readonly saved?: WritesExport | undefined
  readonly notes: readonly string[]
}

export const NO_START: StartOutlook = { refused: null, notes: [] }

export const needsElection = (view: RollView): boolean => view.members.length > 1 && !hasQuorumWithout(view, null)

/** The members in their present state. This member has the data of its copy, with which it will start. */
export async function observeElection(view: RollView, { copy }: RehearsedJob, env: MemberEnv): Promise<Election> {
  const { id } = env.member
  // Members without a leader report no membership.
  const membership = view.membership ?? configuredMembers(id, copy.survey) ?? null
  const electorate = electorateOf(membership, view.members)
  const ids = new Set([...view.members.map((member) => member.id), ...electorate.voters])
  const peerReadings = await env.readData([...ids].filter((other) => other !== id))
  const ownReading = { id, hasProcess: copy.survey.process !== undefined, data: await ownData(copy, env) }
  const stateOf = (reading: MemberReading): ElectionMember['state'] => {
    const member = view.members.find((candidate) => candidate.id === reading.id)
    if (member?.answer != null && !member.isOutsider) return 'running'
    return reading.hasProcess ? 'silent' : 'stopped'
  }
  const outsiderIds = view.members.filter(({ isOutsider }) => isOutsider).map((member) => member.id)
  const readings = withoutForeignData([ownReading, ...withoutOutsiderData(peerReadings, outsiderIds)])
  const members = readings.map((reading) => ({ ...reading, state: stateOf(reading) }))
  return electionOf(electorate, members)
}

/** The rehearsal has already judged the records that the start does not load. */
async function ownData(copy: RehearsedJob['copy'], env: MemberEnv): Promise<ElectionMember['data']> {
  try {
    const data = await storedDataOf(copy.location, env)
    return { ...data, lastZxid: minOf(data.lastZxid, data.loadedZxid) }
  } catch (error) {
    rethrowIfFatal(error)
    return (error as Error).message
  }
}

export function electionOutlook(election: Election, { isEmpty }: RehearsedJob, env: MemberEnv): StartOutlook {
  const { member, accept, found } = env
  if (isEmpty && !election.members.some(lastZxidOf)) {
    return { refused: emptyStartRefusal(member.name, 'no data was found on another member'), notes: [] }
  }
  const startingMembers = election.members.filter(({ id }) => id === member.id)
  const widerFlags = flagsForAllHosts(found.target)
  const verdict = judgeStart(withStarted(election, startingMembers), member.id)
  const widerCommand = widerFlags && `zkops data repair${widerFlags} --member ${member.id}`
  return {
    refused: startOrderRefusal(verdict, accept, widerCommand),
    loss: lossOf(verdict),
    notes: electionNotes(election),
  }
}

/** What the sync from the leader means for the writes of a member. */
interface SyncOutlook extends Omit<StartOutlook, 'refused'>, Pick<OwnWrites, 'conflicts'> {}

const KEEPS_ALL: SyncOutlook = { conflicts: [], notes: [] }

export async function joinOutlook(view: RollView, rehearsed: RehearsedJob, env: MemberEnv): Promise<StartOutlook> {
  const { member, keeper } = env
  const { leader } = view.overview
  const keepsOwnData = !rehearsed.isEmpty && !rehearsed.typed
  const joinsLeader = leader !== null && !member.ready && keeper === undefined
  const { conflicts, ...outlook } = joinsLeader && keepsOwnData ? await syncOutlook(leader, rehearsed, env) : KEEPS_ALL
  const list = configuredMembers(member.id, rehearsed.copy.survey)
  return { ...outlook, refused: joinRefusal(view, { ...env, list, conflicts }) }
}

async function syncOutlook(leader: ObservedMember, { copy }: RehearsedJob, env: MemberEnv): Promise<SyncOutlook> {
  const { id, name } = env.member
  const notCompared = (error: unknown): SyncOutlook => {
    rethrowIfFatal(error)
    return {
      conflicts: [],
      notes: [uncheckedNote(`whether the leader has the writes of ${name}`, (error as Error).message)],
    }
  }
  const read = await readCopy(copy, env).catch(notCompared)
  if (!('tree' in read)) return read

  const { tree, work } = read
  const writes = await writesNotOn(leader, tree, env.found.target, work).catch(notCompared)
  if (!('tail' in writes)) {
    const hasNothingToLose = applicationPaths(tree).length === 0
    return hasNothingToLose ? writes : { ...writes, saved: exportOfTree(id, tree, work) }
  }

  const { conflicts, tail } = writes
  if (tail.length === 0) return { conflicts, notes: [] }
  const znodes = `${plural(tail.length, 'znode')}, such as ${tail[0]}`
  const loss = `the writes of ${name} that were not found on the leader, in ${znodes}, until you import them`
  return { conflicts, notes: [], loss, saved: exportOfWrites(id, tree, tail, work) }
}
