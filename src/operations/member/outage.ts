/* A repair while too few members run for a quorum. It also starts the members that a quorum needs, latest data first. */
import { type MemberStep, shownSteps } from '../../change/member/steps.ts'
import { canElect, type Election, lastZxidOf, latestFirst, withStarted } from '../../ensemble/start-order.ts'
import { type Applied, type Check, makePlan, type Plan, refusedPreview, withNotes } from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { dataReader } from '../data/stored-data.ts'
import { repairJob } from './jobs.ts'
import { applyParts } from './parts.ts'
import { withRisks } from './plan.ts'
import { type PreparedMember, prepareMember, type StartingMember } from './prepare.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'

type Given = Partial<RepairOptions>

/** Throws like `planOnMember`. */
export async function planMemberRepair(given: Given, request: MemberRequest): Promise<JobChange> {
  const shared = { ...request, readData: dataReader(request.live, request) }
  const own = await prepareMember(repairJob(given), shared)
  if (!own.starting?.isAutomatic) return own.change([])
  const { needed, notes } = await neededMembers(own.starting, given, shared)
  if (needed.length === 0) {
    const change = own.change([])
    return { ...change, plan: withNotes(change.plan, notes) }
  }
  // A member that already runs only has to be verified, which needs the quorum.
  const parts = [own, ...needed].sort(
    (a, b) =>
      Number(b.starting!.needsStart) - Number(a.starting!.needsStart) ||
      latestFirst(lastZxidOf(a.starting!), lastZxidOf(b.starting!)),
  )
  const changes = parts.map((part, i) => part.change(parts.slice(0, i).map(({ starting }) => starting!)))
  const ownChange = changes[parts.indexOf(own)]!
  const plan = withNotes(combinedPlan(ownChange.plan, parts, changes, needed), notes)
  const findings = parts.flatMap((part, i) => memberFindings(changes[i]!, part.starting!.id, part === own))
  const refused = changes.find((change) => change.refused !== null)?.refused ?? null
  if (refused !== null) return refusedPreview(plan, refused, findings)
  return { plan, refused, findings, typed: ownChange.typed, apply: () => applyInOrder(parts, changes, own) }
}

interface NeededMembers {
  /** The stopped voters that complete a quorum without a loss of their own. Empty if none is needed, or too few can start. */
  readonly needed: readonly PreparedMember[]
  /** Why voters were left out. */
  readonly notes: readonly string[]
}

async function neededMembers(own: StartingMember, { server }: Given, request: MemberRequest): Promise<NeededMembers> {
  let election: Election = withStarted(own.election, [own])
  const candidates = election.members
    .filter((member) => member.votes && member.state !== 'running' && lastZxidOf(member) !== undefined)
    .sort((a, b) => latestFirst(lastZxidOf(a), lastZxidOf(b)))
  // The remedy, the consent and the other choices of the user apply only to the member that was named.
  const job = repairJob({ server })
  const needed: PreparedMember[] = []
  const notes: string[] = []
  for (const { id } of candidates) {
    if (canElect(election)) break
    const other = await prepareMember(job, { ...request, id }).catch(nullOnFailure)
    if (!other?.starting?.isAutomatic || !other.starting.needsStart) {
      const why = other?.change([]).refused?.why
      notes.push(`server ${id} needs a repair of its own${why === undefined ? '' : `: ${why}`}`)
      continue
    }
    needed.push(other)
    election = withStarted(election, [other.starting])
  }
  return { needed: canElect(election) ? needed : [], notes }
}

/** The findings about the inventory are the same in every part. */
function memberFindings({ findings }: JobChange, id: number, isOwn: boolean): readonly Finding[] {
  return findings.flatMap((finding) => {
    if (!finding.code.startsWith('inventory.')) return [{ ...finding, member: finding.member ?? String(id) }]
    return isOwn ? [finding] : []
  })
}

/** The steps of a part before its verification, which has to wait for the quorum. */
const changingSteps = ({ starting }: PreparedMember): readonly MemberStep[] =>
  starting!.steps.filter(({ kind }) => kind !== 'verify')

function combinedPlan(
  own: Plan,
  parts: readonly PreparedMember[],
  changes: readonly JobChange[],
  needed: readonly PreparedMember[],
): Plan {
  const plans = changes.map(({ plan }) => plan)
  const verifications = parts.flatMap(({ starting }) => starting!.steps.filter(({ kind }) => kind === 'verify'))
  const steps = shownSteps([...parts.flatMap(changingSteps), ...verifications])
  const loses = withRisks(
    own.loses,
    plans.map((plan) => plan.loses.uncounted),
  )
  const replacesFiles = parts.map((part) => changingSteps(part).some(({ kind }) => kind === 'stop'))
  const { undo } = plans[replacesFiles.indexOf(true)] ?? own
  const names = needed.map(({ starting }) => `server ${starting!.id}`).join(' and ')
  const notes = [`a quorum also needs ${names}. The member with the latest data starts first`]
  return withNotes(makePlan({ ...own, steps, loses, undo }), [
    ...new Set([...notes, ...plans.flatMap((plan) => plan.notes ?? [])]),
  ])
}

async function applyInOrder(
  parts: readonly PreparedMember[],
  changes: readonly JobChange[],
  own: PreparedMember,
): Promise<Applied> {
  const { results, applied } = await applyParts(
    parts.map((part, i) => ({ stepCount: shownSteps(changingSteps(part)).length, apply: changes[i]!.apply })),
    'Fix the cause, and run the same command again.',
  )
  const journal = results[parts.indexOf(own)]?.journal ?? null
  if (applied.stopped !== undefined) return { ...applied, journal }
  const earlier: Check[] = []
  for (const { starting } of parts.slice(0, -1)) earlier.push(...(await starting!.verifyLater()))
  return {
    ...applied,
    journal,
    stepsDone: applied.stepsDone + parts.length,
    verified: [...earlier, ...applied.verified],
  }
}
