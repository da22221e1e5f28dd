/*
 * Resumes an interrupted roll:
 *
 * 1. The journal lists the completed steps, and identifies the old process of the member whose step had begun.
 * 2. That step counts as done if the member has a new process, is serving, has the roll's change in effect, and matches
 *    the baseline in the journal. Otherwise the step is repeated, which is harmless.
 * 3. The remaining steps run like any other roll, under the same journal.
 */

import { type JournalOptions, unfinishedChange } from '../../change/ensemble/find.ts'
import { type Journal, progressOf } from '../../change/ensemble/journal.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { resumePlan, runningRefusal } from '../../change/ensemble/unfinished.ts'
import { compareWith, regressionOf } from '../../change/restart/baseline.ts'
import { inRestartOrder, noLeaderHint, noLeaderText } from '../../change/restart/gates.ts'
import { refusalOf } from '../../change/restart/refusals.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { hasRestarted, type Trace, traceOf } from '../../change/restart/trace.ts'
import {
  actionMember,
  configText,
  type Observer,
  observerOf,
  type RollMember,
  type RollView,
  sameConfig,
} from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import { isCutOff } from '../../ensemble/outage.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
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
import { pendingRollout, surveyMembers } from './preflight.ts'
import { checkExecutors, planSteps, requireCommands, withRollout } from './prepare.ts'
import { restartKind } from './restart.ts'
import { resumedTls } from './tls.ts'
import { resumedUpgrade } from './upgrade.ts'
import type { KindData, KindName, RollJournal, RollKindOf, RollPhase, RollStep, RollWork, Unplanned } from './work.ts'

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

/** Earlier releases record an accepted outage only in the data of the kind. */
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
  const soleId = journal.plan.base.members?.length === 1 ? ids[0] : undefined
  const observe = (): Promise<Observer> => observerOf(found, context.signal, accept, soleId)
  const observer = await waitForElection(observe, Math.min(waitMs, ELECTION_MS), context.signal)
  const listed = observer.first.members.filter(({ id }) => ids.includes(id))
  const env = await envOf({
    found,
    observer,
    members: listed,
    waitMs,
    accept,
    exec,
    to: to ?? undefined,
    ...context,
  })
  const kind = await kindOf(journal.plan.kind as KindName, kindData, options.otherKinds)(env)

  const surveys = await surveyMembers(observer.first, ids, env)
  const pending = pendingRollout(observer.first, surveys, env)
  const { deployed } = journal.plan.base
  const plain: Unplanned = { ...env, settleMs, bootMs: bootMs ?? waitMs, rollback, kind }
  const continues = pending.rollout && deployed !== undefined && sameConfig(configText(pending.rollout.to), deployed)
  const roll = continues ? withRollout(plain, pending.rollout!, ids) : plain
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
  const remaining = steps
    .filter(({ id }, i) => !done.has(i + 1) && order.includes(id))
    .sort((a, b) => a.phase - b.phase || order.indexOf(a.id) - order.indexOf(b.id))

  const reached = deployed !== undefined && sameConfig(configText(view.membership), deployed)
  const configuration = reached ? configText(view.membership) : journal.plan.base.configuration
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
  const plan = resumePlan('roll resume', base, planSteps(remaining, roll), undo)

  // A rollout may have restarted a member that has left since.
  const requiredIds = deployed === undefined ? memberIds(journal) : []
  const missing = requiredIds.filter((id) => !members.some((member) => member.id === id))
  const blocked = runningRefusal(journal) ?? membershipChangedRefusal(view, configuration, missing)
  const checked = blocked === null ? await checkRemaining(remaining, evidence, roll) : refusedRoll(blocked)
  if (checked.refused !== null) return refusedChange(plan, checked.refused, found.findings)

  const work: RollWork = {
    ...roll,
    plan,
    steps,
    done,
    resumed: journal,
    outage: checked.outage,
    baselines: baselinesOf(journal),
  }
  const findings = [...found.findings, ...checked.findings]
  return { plan: checkedPlan(plan, checked), refused: null, findings, apply: () => applyRoll(work) }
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

/** The steps that the journal records as done, plus an interrupted step that is verified to be complete. */
async function doneSteps(journal: RollJournal, roll: Unplanned): Promise<ReadonlySet<number>> {
  const { steps } = journal.data
  const done = new Set(progressOf(journal).done)
  for (const [i, entry] of journal.entries.entries()) {
    if (entry.event !== 'begin' || done.has(entry.step)) continue
    const member = roll.members.find(({ id }) => id === steps[entry.step - 1]?.id)
    const before = entry.evidence?.trace as Trace | undefined
    if (member === undefined || !member.ready || before === undefined) continue
    const later = journal.entries
      .slice(i + 1)
      .flatMap((next) => ('step' in next && next.step === entry.step ? [next] : []))
    // Only the last attempt counts: the process may have changed because an earlier one was rolled back.
    if (later.some(({ event }) => event === 'begin')) continue

    const wasNoted = later.some(({ evidence }) => evidence?.restarted === true)
    if (hasRestarted(before, await traceOf(member), member, wasNoted) !== true) continue
    const phase = roll.kind.phases[steps[entry.step - 1]!.phase]!
    if (await worksAsPlanned(member, phase, baselinesOf(journal).get(entry.step), roll)) done.add(entry.step)
  }
  return done
}

/** Whether the phase's change is in effect on a restarted member, and what worked before still works. */
async function worksAsPlanned(
  member: RollMember,
  phase: RollPhase,
  baseline: Baseline | undefined,
  roll: Unplanned,
): Promise<boolean> {
  const problem = await phase.after?.(member)
  if (problem !== undefined) return false
  const comparisons = await compareWith(baseline ?? {}, member, roll.observer.first, roll)
  return regressionOf(member, comparisons, roll.accept) === undefined
}

/** What an earlier attempt broke must work again before the roll continues. Earlier releases recorded only the login. */
function baselinesOf({ entries }: Journal): ReadonlyMap<number, Baseline> {
  return new Map(
    entries.flatMap((entry) => {
      if (entry.event !== 'begin') return []
      const { ports, login, data, launch }: Baseline = entry.evidence ?? {}
      return ports || login || launch ? [[entry.step, { ports, login, data, launch }]] : []
    }),
  )
}

function membershipChangedRefusal(view: RollView, planned: string | null, missing: readonly number[]): Refusal | null {
  const now = configText(view.membership)
  const hasChanged = !sameConfig(now, planned) && !(view.allowDifferentLists && !view.membership?.version)
  if (!hasChanged && missing.length === 0 && !isCutOff(view.overview)) return null
  if (!hasChanged && view.leaders.length === 0) {
    const why = `${noLeaderText(view)}. ${noLeaderHint(view)} Then resume`
    return { code: 'refused.no-leader', why, counterexample: null }
  }
  const why = 'the membership has changed since the roll began: start a new roll, which replaces this one'
  return { code: 'refused.moved', why, counterexample: { planned, now, missing: missing.join(', ') } }
}

async function checkRemaining(
  remaining: readonly RollStep[],
  evidence: HostEvidence,
  roll: Unplanned,
): Promise<RollJudgement> {
  const [first] = remaining
  if (first === undefined) return refusedRoll(null)
  const members = roll.members.filter(({ id }) => remaining.some((step) => step.id === id))
  const executors = await checkExecutors(members, roll)
  if (executors.refused !== null) return refusedRoll(executors.refused)
  requireCommands(remaining, roll)
  // The first member may have been left stopped. The others are checked after it has rejoined.
  const unhealthy = refusalOf(roll.observer.first, [first.id], roll.accept.includes(DOWNTIME))
  // The refusals specific to this kind of roll apply only to the state before the roll began.
  const checked = await checkRoll(
    remaining,
    { ...evidence, unhealthy },
    { ...roll, kind: { ...roll.kind, refused: null } },
  )
  return { ...checked, findings: [...executors.findings, ...checked.findings] }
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
