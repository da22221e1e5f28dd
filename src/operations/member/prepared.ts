/* Turns a checked draft into its change. Without a leader, the safety of a start depends on the members that start earlier. */

import { type Election, type ElectionMember, withStarted } from '../../ensemble/election.ts'
import { type Applied, idleChange, refusedChange, refusedPreview, withNotes } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { firstToReport, withUserFlags } from './consent.ts'
import { awaitsRelease, changesFiles, needsStart } from './course.ts'
import { releaseRefusal } from './course-refusals.ts'
import type { MemberDraft } from './draft.ts'
import type { MemberExecution } from './execution.ts'
import type { Gates } from './gates.ts'
import { memberPlan } from './plan.ts'
import type { JobChange, RehearsedJob } from './rehearse.ts'
import { electionOutlook, NO_START } from './start.ts'

type StartedMember = Pick<ElectionMember, 'id' | 'data'>

interface CheckedMember {
  readonly draft: MemberDraft
  readonly gates: Gates
  /** The notes about interrupted jobs on the ensemble. */
  readonly notes: readonly string[]
  readonly execution: MemberExecution
}

/** A change is `rejected` if it was refused before its rehearsal. */
export type PreparedMember = CheckedMember | { readonly rejected: JobChange }

/** A member that zkops can bring into an election by itself. */
export interface StartingMember extends CheckedMember, StartedMember {
  readonly election: Election
  /** False if it already runs on the right files. */
  readonly needsStart: boolean
}

/** Undefined if there is a leader, if the change is refused in any order of starts, and for a pod without --hold. */
export function startingMember(prepared: PreparedMember): StartingMember | undefined {
  if ('rejected' in prepared || prepared.gates.refused !== null) return undefined
  const { request, situation, course, movesPod } = prepared.draft
  const { election } = prepared.execution
  const controlsServer = situation.pod === undefined || movesPod
  if (election === undefined || !course.verifies || !controlsServer) return undefined
  const { id, data } = election.members.find((member) => member.id === request.id)!
  return { ...prepared, id, data, election, needsStart: needsStart(situation) }
}

/** The change, for the case that the `earlier` members start first. It is refused, idle or ready to apply. */
export function changeOf(prepared: PreparedMember, earlier: readonly StartedMember[]): JobChange {
  if ('rejected' in prepared) return prepared.rejected
  const { draft, gates, notes, execution } = prepared
  const { request, env, situation, course } = draft
  const { kind, member, consent, typed } = situation
  const { election, work } = execution
  // A refused change has an election only if its advice leads to a start, which must then wait for its turn too.
  const checksStartOrder = election !== undefined && (needsStart(situation) || gates.refused !== null)
  const startOrder = checksStartOrder ? electionOutlook(withStarted(election, earlier), situation, env) : NO_START
  const plan = withNotes(
    memberPlan(kind, member, situation, work.steps, [course, ...gates.outlooks, startOrder]),
    notes,
  )
  const findings = [
    ...env.found.findings,
    ...situation.findings.map((finding) => adjustResyncFinding(finding, situation)),
  ]

  const refused = firstToReport([
    startOrder.refused,
    gates.refused,
    releaseRefusal(situation),
    consent && withUserFlags(consent, request),
  ])
  if (refused !== null) {
    return changesFiles(situation) ? refusedPreview(plan, refused, findings) : refusedChange(plan, refused, findings)
  }
  if (plan.steps.length === 0) return idleChange(plan, findings)
  const apply = (): Promise<Applied> => execution.apply(plan)
  return { plan, refused: null, findings, typed, awaitsRelease: awaitsRelease(situation), apply }
}

/**
 * The start has its own gate here, so the remedy about a manual start is removed from the `data.resync` finding. The
 * finding is a warning only if the user must accept a loss (`typed`), and is otherwise a note.
 */
function adjustResyncFinding(finding: Finding, { typed }: RehearsedJob): Finding {
  if (finding.code !== 'data.resync') return finding
  const { remedy: _, ...rest } = finding
  return { ...rest, severity: typed == null ? 'info' : 'warning' }
}
