/* Decides whether a new or resumed roll may begin: the state of the ensemble, then the preflight and the network paths. */

import { allVotersAnswer } from '../../../change/restart/gates.ts'
import { DOWNTIME, rolloutNotes } from '../../../change/restart/rollout.ts'
import { rolloutRefusal } from '../../../change/restart/rollout-quorum.ts'
import { lockRefusal, requireLogin } from '../../../change/restart/sessions.ts'
import { downtimeNotes, type RollView, votersIn } from '../../../change/restart/view.ts'
import { type Answer, firstRefusal } from '../../../ensemble/preflight/answer.ts'
import type { RolloutVerdict } from '../../../ensemble/preflight/rollout.ts'
import { makePlan, type Plan, type Refusal, withNotes } from '../../../support/change.ts'
import { judgeContainers } from '../containers/judge.ts'
import type { Surveys } from '../members/member-facts.ts'
import type { RollStep, Unplanned } from '../work.ts'
import { rebootRefusal } from './boot.ts'
import { checkPaths, type PathJudgement } from './paths.ts'
import { rollPreflight } from './preflight.ts'
import { pendingFindings, preflightFindings, preflightNotes } from './preflight-report.ts'

export interface RollJudgement extends PathJudgement {
  /** The user has accepted that restarted members cannot rejoin until a quorum of them has been restarted. */
  readonly outage: boolean
  /** The data whose survival the preflight could not confirm. */
  readonly atRisk?: string | undefined
}

export interface RollEvidence {
  readonly surveys: Surveys
  /** The verdict on a server list that is in the members' files, and that the restarts would put into effect. */
  readonly pending: RolloutVerdict
  /** The refusal that follows from the state of the ensemble, if any. */
  readonly unhealthy: Refusal | null
}

/** A judgement without findings or notes. With null, the roll is not refused. */
export const refusedRoll = (refused: Refusal | null): RollJudgement => ({
  refused,
  findings: [],
  notes: [],
  outage: false,
})

/** The refusals that failed handshakes can cause, because the affected members are running but not serving. */
const HANDSHAKE_REFUSALS = ['refused.degraded', 'refused.no-leader']

/**
 * Whether a refusal of the ensemble's state gives advice that assumes usable files: to accept an outage, or to start the
 * servers that a pending list names.
 */
export function assumesUsableFiles({ code }: Refusal, { overview, rollout }: RollView): boolean {
  if (code === 'refused.degraded') return rollout !== undefined
  const answers = overview.members.flatMap(({ answer }) => answer ?? [])
  const isOnlyServer = answers.length === 1 && answers[0]!.state === 'standalone'
  return code === 'refused.no-spare' || (code === 'refused.standalone' && isOnlyServer)
}

/**
 * Judges the remaining `steps` in two stages. The first uses what is already known: a server list that is pending in
 * the members' files, the health of the ensemble, and the roll's own refusal. The second runs the preflight and probes
 * the network paths.
 */
export async function checkRoll(
  steps: readonly RollStep[],
  { surveys, pending, unhealthy }: RollEvidence,
  roll: Unplanned,
): Promise<RollJudgement> {
  const { observer, kind, accept } = roll
  const view = observer.first
  const ids = [...new Set(steps.map(({ id }) => id))]
  const unsafeAnswers: Answer[] = pending.unsafe ? [{ ...pending.unsafe, question: 'membership', server: null }] : []
  const { blocked, acceptsDowntime } = rolloutFeasibility(view, ids, accept)
  const listRefusal = ids.length === 0 ? null : firstRefusal(unsafeAnswers, accept)
  const refused = listRefusal ?? refusalBeforePreflight(unhealthy, roll)

  const isIdle = ids.length === 0 && kind.kind !== 'reconfig enable'
  if (isIdle) return refusedRoll(refused ?? blocked ?? unhealthy)
  const isFinal = refused !== null && (refused !== unhealthy || !assumesUsableFiles(refused, view))
  if (isFinal) return refusedRoll(refused)
  const obstacle = refused ?? blocked
  if (obstacle !== null) {
    // That advice must not be given while a server would lose its data, or reject its zoo.cfg.
    return refusedRoll(await preferFileRefusal(obstacle, steps, surveys, roll))
  }

  const [preflight, paths, containers] = await Promise.all([
    rollPreflight(view, steps, surveys, roll),
    checkPaths(view, ids, roll, surveys),
    judgeContainers(ids, roll),
    requireLogin(roll),
  ])
  // This refusal was deferred by `refusalBeforePreflight`. It stands unless the roll repairs the handshakes.
  if (unhealthy !== null && !preflight.repairNeedsOutage) return refusedRoll(unhealthy)

  const answers = [...unsafeAnswers, ...preflight.answers]
  const outage = acceptsDowntime || preflight.repairNeedsOutage
  return {
    refused:
      kind.refused ??
      firstRefusal(answers, accept) ??
      paths.refused ??
      containers.refused ??
      rebootRefusal(ids, surveys, roll),
    findings: [
      ...preflightFindings(answers, view),
      ...pendingFindings(preflight.pending),
      ...paths.findings,
      ...containers.findings,
    ],
    notes: [...availabilityNotes(ids, outage, roll), ...preflightNotes(answers), ...paths.notes],
    outage,
    atRisk: dataAtRisk(answers, view),
  }
}

/** A pending server list that cannot be rolled out blocks the roll, unless it only needs an outage that was accepted. */
function rolloutFeasibility(
  view: RollView,
  ids: readonly number[],
  accept: readonly string[],
): { readonly blocked: Refusal | null; readonly acceptsDowntime: boolean } {
  const infeasible = view.rollout === undefined ? null : rolloutRefusal(view, view.rollout, ids)
  const acceptsDowntime = infeasible?.code === 'refused.no-spare' && accept.includes(DOWNTIME)
  return { blocked: acceptsDowntime ? null : infeasible, acceptsDowntime }
}

/** If failed handshakes may explain the ensemble's state, the preflight decides whether the roll repairs them. */
function refusalBeforePreflight(unhealthy: Refusal | null, { kind, observer }: Unplanned): Refusal | null {
  if (unhealthy === null) return kind.refused ?? null
  const mayBeHandshakeFailure = HANDSHAKE_REFUSALS.includes(unhealthy.code) && allVotersAnswer(observer.first)
  return mayBeHandshakeFailure ? null : unhealthy
}

/** Returns the preflight's refusal of a zoo.cfg or a data directory, or else `fallback`. */
async function preferFileRefusal(
  fallback: Refusal,
  steps: readonly RollStep[],
  surveys: Surveys,
  roll: Unplanned,
): Promise<Refusal> {
  const { answers } = await rollPreflight(roll.observer.first, steps, surveys, roll)
  const aboutFiles = answers.filter(({ question }) => question === 'config' || question === 'data-directory')
  return firstRefusal(aboutFiles, roll.accept) ?? fallback
}

function availabilityNotes(ids: readonly number[], outage: boolean, { kind, observer }: Unplanned): readonly string[] {
  const view = observer.first
  const notes = view.rollout === undefined ? [] : rolloutNotes(view, view.rollout)
  if (outage) return [...notes, 'downtime: clients wait until a quorum of the members has been restarted']
  if (view.rollout !== undefined || kind.kind === 'reconfig enable') return notes
  return downtimeNotes(view, ids)
}

/** Other voters keep a copy of what a restarted member has, unless their data differs. An only voter has just its files. */
function dataAtRisk(answers: readonly Answer[], view: RollView): string | undefined {
  if (answers.some(({ question, answer }) => question === 'data' && answer === 'no')) {
    return 'whatever only a restarted member has, because the members have different data'
  }
  const unconfirmed = answers.find(({ question, answer }) => question === 'data-directory' && answer !== 'yes')
  if (unconfirmed === undefined || votersIn(view).length > 1) return undefined
  return `whatever the files of server ${unconfirmed.server} lack, because they were not confirmed to have its data`
}

/** Adds the results of the checks to a plan. */
export function checkedPlan(plan: Plan, { notes, atRisk }: RollJudgement): Plan {
  const loses = atRisk === undefined ? plan.loses : { ...plan.loses, uncounted: atRisk }
  return withNotes(makePlan({ ...plan, loses }), notes)
}

/** The refusals that a change in progress on another machine can cause. */
const CONCURRENT_CHANGE_SYMPTOMS = [
  'refused.degraded',
  'refused.not-synced',
  'refused.not-seen',
  'refused.no-spare',
  'refused.blocked-path',
  'refused.quorum-tls',
  'refused.executor',
  'refused.members-differ',
]

/** If another change holds the lock, reports the lock holder instead of the refusal that the change caused. */
export async function rootCause(refused: Refusal, roll: Unplanned): Promise<Refusal> {
  if (!CONCURRENT_CHANGE_SYMPTOMS.includes(refused.code)) return refused
  return (await lockRefusal(roll)) ?? refused
}
