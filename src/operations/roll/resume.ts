/*
 * Resumes an interrupted roll:
 *
 * 1. The journal lists the completed steps, and identifies the old process of the member whose step had begun.
 * 2. That step counts as done if the member has a new process, is serving, has the roll's change in effect, and matches
 *    the baseline in the journal. Otherwise the step is repeated, which is harmless.
 * 3. The remaining steps run like any other roll, under the same journal.
 */

import { type JournalOptions, unfinishedChange } from '../../change/ensemble/find.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { resumePlan, runningRefusal } from '../../change/ensemble/unfinished.ts'
import { inRestartOrder, noLeaderHint, noLeaderText } from '../../change/restart/gates.ts'
import { observerOf } from '../../change/restart/observer.ts'
import { refusalOf } from '../../change/restart/refusals.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { actionMember, configText, type Observer, type RollView, sameConfig } from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import { isCutOff } from '../../ensemble/outage.ts'
import { type Change, emptyPlan, idleChange, type Refusal, refusedChange } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import type { TaskContext } from '../../support/progress.ts'
import { quoted } from '../../support/shell-words.ts'
import { applyRoll } from './apply.ts'
import { checkedPlan, checkRoll, type RollEvidence, type RollJudgement, refusedRoll } from './check.ts'
import { resumedConfig } from './config.ts'
import { envOf } from './env.ts'
import { planSteps, requireCommands } from './plan.ts'
import { pendingRollout, surveyMembers } from './preflight.ts'
import { checkExecutors, withRollout } from './prepare.ts'
import { restartKind } from './restart.ts'
import { baselinesOf, doneSteps } from './resume-progress.ts'
import { resumedTls } from './tls.ts'
import { resumedUpgrade } from './upgrade.ts'
import type { KindData, KindName, RollJournal, RollKindOf, RollStep, RollWork, Unplanned } from './work.ts'

export interface ResumeRollOptions extends JournalOptions {
  readonly otherKinds?: OtherKinds
  /** Overrides the command that the roll began with. */
  readonly exec: string | undefined
  /** Risks to accept in addition to those accepted when the roll began. */
  readonly accept?: readonly string[] | undefined
  readonly rollback?: boolean | undefined
}

/** Throws the errors of `prepareRoll`, and `usage` for a journal that is not from a roll. */
export async function prepareResume(options: ResumeRollOptions, context: TaskContext): Promise<Change> {
  const found = await findTargetToChange(options.live)
  const name = ensembleName(found.target)
  const { ensemble } = name
  const journal = await unfinishedChange<RollJournal>('roll', name, options.journal)
  if (journal === undefined) {
    return idleChange(emptyPlan('roll resume', { ensemble }, NOTHING_TO_UNDO), found.findings)
  }
  const { roll, evidence } = await rebuildRoll(journal, found, options, context)
  return remainingChange(journal, roll, evidence)
}

type HostEvidence = Omit<RollEvidence, 'unhealthy'>

const memberIds = ({ data }: RollJournal): number[] => [...new Set(data.steps.map(({ id }) => id))]

/** Journals of earlier zkops releases record an accepted outage only as `kind.downtime`. */
function acceptedRisks({ data: { kind, accept } }: RollJournal, options: ResumeRollOptions): string[] {
  const acceptsDowntime = kind != null && 'downtime' in kind && kind.downtime
  const implied = acceptsDowntime ? [DOWNTIME] : []
  return [...new Set([...implied, ...(accept ?? []), ...(options.accept ?? [])])]
}

/** Observes the ensemble, and rebuilds the roll from its journal and the options that override it. */
async function rebuildRoll(
  journal: RollJournal,
  found: Unplanned['found'],
  options: ResumeRollOptions,
  context: TaskContext,
): Promise<{ readonly roll: Unplanned; readonly evidence: HostEvidence }> {
  const { settleMs, waitMs, bootMs, to, kind: kindData } = journal.data
  const exec = options.exec ?? journal.data.exec ?? undefined
  const accept = acceptedRisks(journal, options)
  const rollback = options.rollback ?? journal.data.rollback ?? true

  const ids = memberIds(journal)
  // An only server may be down or standalone and report no id, so the journal supplies it.
  const soleId = journal.plan.base.members?.length === 1 ? ids[0] : undefined
  const observe = (): Promise<Observer> => observerOf(found, context.signal, accept, soleId)
  const observer = await waitForElection(observe, Math.min(waitMs, ELECTION_MS), context.signal)
  const journalMembers = observer.first.members.filter(({ id }) => ids.includes(id))
  const env = await envOf({
    found,
    observer,
    members: journalMembers,
    waitMs,
    accept,
    exec,
    to: to ?? undefined,
    ...context,
  })
  const kind = await kindOf(journal.plan.kind as KindName, kindData, options.otherKinds)(env)

  const surveys = await surveyMembers(observer.first, ids, env)
  const pending = pendingRollout(observer.first, surveys, env)
  // `deployed` is the new server list that the roll was putting into effect, if any. The files must still have it.
  const { deployed } = journal.plan.base
  const plainRoll: Unplanned = { ...env, settleMs, bootMs: bootMs ?? waitMs, rollback, kind }
  const { rollout } = pending
  const continuesRollout =
    rollout !== undefined && deployed !== undefined && sameConfig(configText(rollout.to), deployed)
  const roll = continuesRollout ? withRollout(plainRoll, rollout, ids) : plainRoll
  await env.actions.observe(roll.members.map(actionMember), context.signal)
  return { roll, evidence: { surveys, pending } }
}

/** Plans and checks the steps that are not done yet. */
async function remainingChange(journal: RollJournal, roll: Unplanned, evidence: HostEvidence): Promise<Change> {
  const { found, members, exec } = roll
  const { steps, exec: originalExec } = journal.data
  const { deployed } = journal.plan.base
  const view = roll.observer.first
  const done = await doneSteps(journal, roll)
  const order = inRestartOrder(members, view.rollout).map(({ id }) => id)
  // `done` has step numbers, which start at 1. The order is computed again, because the leader may have changed.
  const remainingSteps = steps
    .filter(({ id }, i) => !done.has(i + 1) && order.includes(id))
    .sort((a, b) => a.phase - b.phase || order.indexOf(a.id) - order.indexOf(b.id))

  // If the roll itself has brought in the new server list, that list is now the expected one.
  const isRolledOut = deployed !== undefined && sameConfig(configText(view.membership), deployed)
  const configuration = isRolledOut ? configText(view.membership) : journal.plan.base.configuration
  const base = {
    ensemble: ensembleName(found.target).ensemble,
    journal: journal.id,
    roll: journal.plan.kind,
    leader: view.leaders[0] ?? null,
    configuration,
    done: steps.flatMap(({ id }, i) => (done.has(i + 1) ? [id] : [])),
  }
  // A corrected --exec applies to the undo as well.
  const undo = journal.plan.undo.replace(` --exec ${quoted(originalExec ?? '')}`, () => ` --exec ${quoted(exec ?? '')}`)
  const plan = resumePlan('roll resume', base, planSteps(remainingSteps, roll), undo)

  // A rollout may have restarted a member that has left since.
  const requiredIds = deployed === undefined ? memberIds(journal) : []
  const missing = requiredIds.filter((id) => !members.some((member) => member.id === id))
  const earlyRefusal = runningRefusal(journal) ?? membershipChangedRefusal(view, configuration, missing)
  const judgement =
    earlyRefusal === null ? await checkRemaining(remainingSteps, evidence, roll) : refusedRoll(earlyRefusal)
  if (judgement.refused !== null) return refusedChange(plan, judgement.refused, found.findings)

  const work: RollWork = {
    ...roll,
    plan,
    steps,
    done,
    resumed: journal,
    outage: judgement.outage,
    baselines: baselinesOf(journal),
  }
  const findings = [...found.findings, ...judgement.findings]
  return { plan: checkedPlan(plan, judgement), refused: null, findings, apply: () => applyRoll(work) }
}

const ELECTION_MS = 15_000
const POLL_MS = 250

/** A roll killed during the leader's restart leaves an election, in which members do not even report their ids. */
async function waitForElection(
  observe: () => Promise<Observer>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Observer> {
  const until = clock.now() + timeoutMs
  for (;;) {
    const observer = await observe()
    const { leaders, members, overview } = observer.first
    const notReady = members.filter(({ ready, role }) => !ready && role === 'participant')
    // One voter may have been left stopped. A voter that responds is still rejoining.
    const isElectionOver =
      leaders.length === 1 && notReady.length <= 1 && notReady.every(({ answer }) => answer === null)
    if (isElectionOver || overview.members.every(({ answer }) => answer === null) || clock.now() > until) {
      return observer
    }
    await clock.sleep(POLL_MS, signal)
  }
}

function membershipChangedRefusal(view: RollView, planned: string | null, missing: readonly number[]): Refusal | null {
  const now = configText(view.membership)
  // Only static lists, which have no version or version 0, can be allowed to differ.
  const mayDiffer = view.allowDifferentLists && !view.membership?.version
  const hasChanged = !sameConfig(now, planned) && !mayDiffer
  if (!hasChanged && missing.length === 0 && !isCutOff(view.overview)) return null
  // Without a leader, members may be missing from the view only because they cannot be identified.
  if (!hasChanged && view.leaders.length === 0) {
    const why = `${noLeaderText(view)}. ${noLeaderHint(view)} Then resume`
    return { code: 'refused.no-leader', why, counterexample: null }
  }
  const why = 'the membership has changed since the roll began: start a new roll, which replaces this one'
  return { code: 'refused.moved', why, counterexample: { planned, now, missing: missing.join(', ') } }
}

async function checkRemaining(
  remainingSteps: readonly RollStep[],
  evidence: HostEvidence,
  roll: Unplanned,
): Promise<RollJudgement> {
  const [first] = remainingSteps
  if (first === undefined) return refusedRoll(null)
  const members = roll.members.filter(({ id }) => remainingSteps.some((step) => step.id === id))
  const executors = await checkExecutors(members, roll)
  if (executors.refused !== null) return refusedRoll(executors.refused)
  requireCommands(remainingSteps, roll)
  // The first member may have been left stopped. The others are checked after it has rejoined.
  const unhealthy = refusalOf(roll.observer.first, [first.id], roll.accept.includes(DOWNTIME))
  // The refusals specific to this kind of roll apply only to the state before the roll began.
  const judgement = await checkRoll(
    remainingSteps,
    { ...evidence, unhealthy },
    { ...roll, kind: { ...roll.kind, refused: null } },
  )
  return { ...judgement, findings: [...executors.findings, ...judgement.findings] }
}

/** The kinds of roll that other command groups define, keyed by the name recorded in the journal. */
type OtherKinds = { readonly [K in KindName]?: (data: KindData[K]) => RollKindOf }

const OWN_KINDS: OtherKinds = {
  'roll restart': () => restartKind,
  'roll config': resumedConfig,
  'roll upgrade': resumedUpgrade,
  'roll tls': resumedTls,
}

/** `data` is what the kind stored in the journal. Throws `input.journal` for an unknown kind. */
function kindOf<K extends KindName>(kind: K, data: KindData[K], others: OtherKinds = {}): RollKindOf {
  const kinds: OtherKinds = { ...OWN_KINDS, ...others }
  if (Object.hasOwn(kinds, kind)) return kinds[kind]!(data)
  throw new ZkopsError('input.journal', `this version of zkops cannot resume "${kind}"`)
}
