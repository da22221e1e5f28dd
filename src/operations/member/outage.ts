/* A repair while too few members run for a quorum. It also starts the members that a quorum needs, latest data first. */
import { type MemberStep, shownSteps } from '../../change/member/steps.ts'
import { canElect, type Election, lastZxidOf, latestFirst, withStarted } from '../../ensemble/start-order.ts'
import { type Applied, type Check, makePlan, type Plan, refusedPreview, withNotes } from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { dataReader } from '../data/data-reader.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { repairJob } from './jobs.ts'
import { applyParts } from './parts.ts'
import { withRisks } from './plan.ts'
import { type PreparedMember, prepareMember, type StartingMember } from './prepare.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'

type UserOptions = Partial<RepairOptions>

/**
 * Plans the repair of the selected member. If zkops starts it and it would find no quorum, the plan also covers enough
 * stopped voters to form one. Each of these members is one part of the change. Throws like `planOnMember`.
 */
export async function planMemberRepair(userOptions: UserOptions, request: MemberRequest): Promise<JobChange> {
  const requestWithReader = { ...request, readData: dataReader(request.live, request) }
  const selectedMember = await prepareMember(repairJob(userOptions), requestWithReader)
  if (!selectedMember.starting?.isAutomatic) return selectedMember.change([])
  const { needed: extraVoters, notes } = await neededMembers(selectedMember.starting, userOptions, requestWithReader)
  if (extraVoters.length === 0) {
    const change = selectedMember.change([])
    return { ...change, plan: withNotes(change.plan, notes) }
  }

  const parts = [selectedMember, ...extraVoters].sort((a, b) => startOrder(a.starting!, b.starting!))
  // Each change is planned for the case that the members before it have started.
  const changes = parts.map((part, i) => part.change(parts.slice(0, i).map(({ starting }) => starting!)))
  const selectedChange = changes[parts.indexOf(selectedMember)]!
  const plan = withNotes(combinedPlan(selectedChange.plan, parts, changes, extraVoters), notes)
  const findings = parts.flatMap((part, i) => memberFindings(changes[i]!, part.starting!.id, part === selectedMember))
  const refused = changes.find((change) => change.refused !== null)?.refused ?? null
  if (refused !== null) return refusedPreview(plan, refused, findings)
  return {
    plan,
    refused,
    findings,
    typed: selectedChange.typed,
    apply: () => applyInOrder(parts, changes, selectedMember),
  }
}

/** A member that already runs comes last: it only has to be verified, which needs the quorum. */
function startOrder(a: StartingMember, b: StartingMember): number {
  if (a.needsStart !== b.needsStart) return a.needsStart ? -1 : 1
  return latestFirst(lastZxidOf(a), lastZxidOf(b))
}

interface NeededMembers {
  /** The stopped voters that complete a quorum without a loss of their own. Empty if none is needed, or too few can start. */
  readonly needed: readonly PreparedMember[]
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
  const extraVoters: PreparedMember[] = []
  const notes: string[] = []
  for (const { id } of candidates) {
    if (canElect(election)) break
    const voter = await prepareMember(job, { ...request, id }).catch(nullOnFailure)
    if (!voter?.starting?.isAutomatic || !voter.starting.needsStart) {
      const why = voter?.change([]).refused?.why
      notes.push(`server ${id} needs a repair of its own${why === undefined ? '' : `: ${why}`}`)
      continue
    }
    extraVoters.push(voter)
    election = withStarted(election, [voter.starting])
  }
  return { needed: canElect(election) ? extraVoters : [], notes }
}

/** The findings about the inventory are the same in every part. */
function memberFindings({ findings }: JobChange, id: number, isSelected: boolean): readonly Finding[] {
  return findings.flatMap((finding) => {
    if (!finding.code.startsWith('inventory.')) return [{ ...finding, member: finding.member ?? String(id) }]
    return isSelected ? [finding] : []
  })
}

/** The steps of a part before its verification, which has to wait for the quorum. */
const changingSteps = ({ starting }: PreparedMember): readonly MemberStep[] =>
  starting!.steps.filter(({ kind }) => kind !== 'verify')

function combinedPlan(
  selectedPlan: Plan,
  parts: readonly PreparedMember[],
  changes: readonly JobChange[],
  extraVoters: readonly PreparedMember[],
): Plan {
  const plans = changes.map(({ plan }) => plan)
  const verifications = parts.flatMap(({ starting }) => starting!.steps.filter(({ kind }) => kind === 'verify'))
  const steps = shownSteps([...parts.flatMap(changingSteps), ...verifications])
  const loses = withRisks(
    selectedPlan.loses,
    plans.map((plan) => plan.loses.uncounted),
  )
  // A member that is only started has nothing to undo, so the undo comes from the first one that is also stopped.
  const replacesFiles = (part: PreparedMember): boolean => changingSteps(part).some(({ kind }) => kind === 'stop')
  const { undo } = plans.find((_, i) => replacesFiles(parts[i]!)) ?? selectedPlan
  const names = extraVoters.map(({ starting }) => `server ${starting!.id}`).join(' and ')
  const notes = [`a quorum also needs ${names}. The member with the latest data starts first`]
  return withNotes(makePlan({ ...selectedPlan, steps, loses, undo }), [
    ...new Set([...notes, ...plans.flatMap((plan) => plan.notes ?? [])]),
  ])
}

async function applyInOrder(
  parts: readonly PreparedMember[],
  changes: readonly JobChange[],
  selectedMember: PreparedMember,
): Promise<Applied> {
  const { results, applied } = await applyParts(
    parts.map((part, i) => ({ stepCount: shownSteps(changingSteps(part)).length, apply: changes[i]!.apply })),
    'Fix the cause, and run the same command again.',
  )
  const journal = results[parts.indexOf(selectedMember)]?.journal ?? null
  if (applied.stopped !== undefined) return { ...applied, journal }

  // The last member completed the quorum, and was verified by its own change.
  const earlierChecks: Check[] = []
  for (const { starting } of parts.slice(0, -1)) earlierChecks.push(...(await starting!.verifyLater()))
  return {
    ...applied,
    journal,
    // Each part has one verification step, which `changingSteps` has left out.
    stepsDone: applied.stepsDone + parts.length,
    verified: [...earlierChecks, ...applied.verified],
  }
}
