/* A repair while too few members run for a quorum. It also starts the members that a quorum needs, latest data first. */

import { type MemberStep, shownSteps } from '../../change/member/steps.ts'
import { canElect, type Election, lastZxidOf, latestFirst, withStarted } from '../../ensemble/election.ts'
import { type Applied, type Check, makePlan, type Plan, refusedPreview, withNotes } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { dataReader } from '../data/data-reader.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { firstToReport } from './consent.ts'
import { repairJob } from './jobs.ts'
import { applyParts } from './parts.ts'
import { prepareMember } from './phases.ts'
import { withRisks } from './plan.ts'
import { changeOf, type StartingMember, startingMember } from './prepared.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'

type UserOptions = Partial<RepairOptions>

/** One member's share of the repair. */
interface RepairPart {
  readonly member: StartingMember
  readonly change: JobChange
  /** The user has named this member. The others are started only for the quorum. */
  readonly isSelected: boolean
}

/**
 * Plans the repair of the selected member. If zkops starts it and it would find no quorum, the plan also covers enough
 * stopped voters to form one. Each of these members is one part of the change. Throws like `planOnMember`.
 */
export async function planMemberRepair(userOptions: UserOptions, request: MemberRequest): Promise<JobChange> {
  const requestWithReader = { ...request, readData: dataReader(request.live, request) }
  const prepared = await prepareMember(repairJob(userOptions), requestWithReader)
  const selectedMember = startingMember(prepared)
  if (selectedMember === undefined) return changeOf(prepared, [])
  const { needed: extraVoters, notes } = await neededMembers(selectedMember, userOptions, requestWithReader)
  if (extraVoters.length === 0) {
    const change = changeOf(prepared, [])
    return { ...change, plan: withNotes(change.plan, notes) }
  }

  const parts = partsInStartOrder(selectedMember, extraVoters)
  const plan = withNotes(combinedPlan(parts, extraVoters), notes)
  const findings = parts.flatMap(memberFindings)
  const refused = firstToReport(parts.map(({ change }) => change.refused))
  if (refused !== null) return refusedPreview(plan, refused, findings)
  return { plan, refused, findings, typed: selectedChange(parts).typed, apply: () => applyInOrder(parts) }
}

/** Each part is planned for the case that the members before it have started. */
function partsInStartOrder(selected: StartingMember, extraVoters: readonly StartingMember[]): readonly RepairPart[] {
  const ordered = [selected, ...extraVoters].sort(startOrder)
  return ordered.map((member, i) => ({
    member,
    change: changeOf(member, ordered.slice(0, i)),
    isSelected: member === selected,
  }))
}

const selectedChange = (parts: readonly RepairPart[]): JobChange => parts.find(({ isSelected }) => isSelected)!.change

/** A member that already runs comes last: it only has to be verified, which needs the quorum. */
function startOrder(a: StartingMember, b: StartingMember): number {
  if (a.needsStart !== b.needsStart) return a.needsStart ? -1 : 1
  return latestFirst(lastZxidOf(a), lastZxidOf(b))
}

interface NeededMembers {
  /** The stopped voters that complete a quorum without a loss of their own. Empty if none is needed, or too few can start. */
  readonly needed: readonly StartingMember[]
  /** Why voters were left out. */
  readonly notes: readonly string[]
}

async function neededMembers(
  selectedMember: StartingMember,
  { server }: UserOptions,
  request: MemberRequest,
): Promise<NeededMembers> {
  let election: Election = withStarted(selectedMember.election, [selectedMember])
  const candidates = election.members
    .filter((member) => member.votes && member.state !== 'running' && lastZxidOf(member) !== undefined)
    .sort((a, b) => latestFirst(lastZxidOf(a), lastZxidOf(b)))
  // The remedy, the consent and the other choices of the user apply only to the member that was named.
  const job = repairJob({ server })
  const extraVoters: StartingMember[] = []
  const notes: string[] = []
  for (const { id } of candidates) {
    if (canElect(election)) break
    const prepared = await prepareMember(job, { ...request, id }).catch(nullUnlessFatal)
    const voter = prepared && startingMember(prepared)
    if (!voter?.needsStart || voter.draft.situation.consent !== null) {
      const why = prepared === null ? undefined : changeOf(prepared, []).refused?.why
      notes.push(`server ${id} needs a repair of its own${why === undefined ? '' : `: ${why}`}`)
      continue
    }
    extraVoters.push(voter)
    election = withStarted(election, [voter])
  }
  return { needed: canElect(election) ? extraVoters : [], notes }
}

/** The findings about the inventory are the same in every part. */
function memberFindings({ member, change, isSelected }: RepairPart): readonly Finding[] {
  return change.findings.flatMap((finding) => {
    if (!finding.code.startsWith('inventory.')) return [{ ...finding, member: finding.member ?? String(member.id) }]
    return isSelected ? [finding] : []
  })
}

/** The steps of a part before its verification, which has to wait for the quorum. */
const changingSteps = ({ member }: RepairPart): readonly MemberStep[] =>
  member.execution.work.steps.filter(({ kind }) => kind !== 'verify')

function combinedPlan(parts: readonly RepairPart[], extraVoters: readonly StartingMember[]): Plan {
  const selectedPlan = selectedChange(parts).plan
  const plans = parts.map(({ change }) => change.plan)
  const verifications = parts.flatMap(({ member }) =>
    member.execution.work.steps.filter(({ kind }) => kind === 'verify'),
  )
  const steps = shownSteps([...parts.flatMap(changingSteps), ...verifications])
  const loses = withRisks(
    selectedPlan.loses,
    plans.map((plan) => plan.loses.uncounted),
  )
  // A member that is only started has nothing to undo, so the undo comes from the first one that is also stopped.
  const replacesFiles = (part: RepairPart): boolean => changingSteps(part).some(({ kind }) => kind === 'stop')
  const { undo } = parts.find(replacesFiles)?.change.plan ?? selectedPlan
  const names = extraVoters.map(({ id }) => `server ${id}`).join(' and ')
  const notes = [`a quorum also needs ${names}. The member with the latest data starts first`]
  return withNotes(makePlan({ ...selectedPlan, steps, loses, undo }), [
    ...new Set([...notes, ...plans.flatMap((plan) => plan.notes ?? [])]),
  ])
}

async function applyInOrder(parts: readonly RepairPart[]): Promise<Applied> {
  const { results, applied } = await applyParts(
    parts.map((part) => ({ stepCount: shownSteps(changingSteps(part)).length, apply: part.change.apply })),
    'Fix the cause, and run the same command again.',
  )
  const journal = results[parts.findIndex(({ isSelected }) => isSelected)]?.journal ?? null
  if (applied.stopped !== undefined) return { ...applied, journal }

  // The last member completed the quorum, and was verified by its own change.
  const earlierChecks: Check[] = []
  for (const { member } of parts.slice(0, -1)) earlierChecks.push(...(await member.execution.verifyLater()))
  return {
    ...applied,
    journal,
    // Each part has one verification step, which `changingSteps` has left out.
    stepsDone: applied.stepsDone + parts.length,
    verified: [...earlierChecks, ...applied.verified],
  }
}
