/*
 * Plans a new roll, and decides whether it may run. The first refusal wins: another unfinished change, the commands
 * that restart the members, the checks of the ensemble and its hosts, and then the client ports and the secrets.
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { isInProgress, type Journal } from '../../change/ensemble/journal.ts'
import { unfinishedRefusal } from '../../change/ensemble/unfinished.ts'
import { refusalOf } from '../../change/restart/refusals.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import { votersIn } from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Judgement } from '../../ensemble/judge-route.ts'
import type { RolloutVerdict } from '../../ensemble/preflight/rollout.ts'
import { type Change, type Refusal, refusedChange } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { applyRoll } from './apply.ts'
import { checkedPlan, checkRoll, refusedRoll, rootCause } from './checks/check.ts'
import { judgeClientPorts } from './checks/client-ports.ts'
import { pendingSettings } from './checks/pending-settings.ts'
import { rollFinding } from './findings.ts'
import type { Surveys } from './members/member-facts.ts'
import { orderedSteps, requireCommands, rollPlan } from './plan.ts'
import { judgeSecrets } from './secrets.ts'
import type { RollWork, Unplanned } from './work.ts'

/** `executors` judges the members' restart commands, and `pending` a new server list in their files. */
export async function checkedChange(
  roll: Unplanned,
  executors: Judgement,
  surveys: Surveys,
  pending: RolloutVerdict,
): Promise<Change> {
  const { found, kind, members } = roll
  const steps = orderedSteps(roll)
  const ids = [...new Set(steps.map(({ id }) => id))]
  const membersToRestart = members.filter(({ id }) => ids.includes(id))
  const settingFindings = await pendingSettings(membersToRestart, surveys, roll)
  const { pathChanges, undo, ...secrets } = await judgeSecrets(executors.refused ? [] : membersToRestart, surveys, roll)
  const plan = rollPlan(steps, settingFindings, { ...roll, kind: { ...kind, undo }, pathChanges })

  const unfinished = await unfinishedJournals(ensembleName(found.target))
  const findings = [
    ...found.findings,
    ...(kind.findings ?? []),
    ...unfinished.flatMap((journal) => supersededFindings(journal)),
  ]
  // A member that another change is restarting must not be reported as down, so that change is named first.
  const blocking = blockingChange(unfinished)
  if (blocking !== null) return refusedChange(plan, blocking, findings)

  const startRefusals = membersToRestart.flatMap(
    (member) => startRefusal(member, surveys.get(member.id), roll, 'restart') ?? [],
  )
  // A kind without phases has no restart to check, so its refusal precedes those of the checks.
  const kindRefusal = kind.phases.length === 0 ? kind.refused : null
  const earlyRefusal = executors.refused ?? startRefusals[0] ?? kindRefusal ?? null
  const evidence = { surveys, pending, unhealthy: ensembleRefusal(ids, roll) }
  const judgement = earlyRefusal === null ? await checkRoll(steps, evidence, roll) : refusedRoll(earlyRefusal)
  const { refused, outage } = judgement
  if (refused !== null) return refusedChange(plan, await rootCause(refused, roll), findings)

  if (!roll.isQuestion) requireCommands(steps, roll)
  const ports = await judgeClientPorts(ids, surveys, roll)
  const lateRefusal = ports.refused ?? secrets.refused
  if (lateRefusal !== null) return refusedChange(plan, lateRefusal, findings)
  findings.push(...ports.findings, ...secrets.findings)
  if (steps.length > 0) findings.push(...executors.findings, ...judgement.findings, ...settingFindings)

  const work: RollWork = { ...roll, plan, steps, pathChanges, done: new Set(), resumed: null, outage }
  return { plan: checkedPlan(plan, judgement), refused: null, findings, apply: () => applyRoll(work) }
}

function ensembleRefusal(ids: readonly number[], { kind, flags, to, accept, observer }: Unplanned): Refusal | null {
  const view = observer.first
  const missingVoters = votersIn(view).filter(({ ready }) => !ready)
  const acceptsDowntime = accept.includes(DOWNTIME)
  if (missingVoters.length !== 1) return refusalOf(view, ids, acceptsDowntime)

  // If the roll repairs the one missing voter, only that restart is judged. The gates check the others once it is back.
  const { id, unreached } = missingVoters[0]!
  const refused = refusalOf(view, kind.repairs?.includes(id) ? [id] : ids, acceptsDowntime)
  if (refused?.code !== 'refused.degraded') return refused

  // An unreachable voter may be running. The command of an upgrade may contain {to}, which a plain restart cannot fill.
  const canSuggestRestart = !unreached && to === undefined
  if (!canSuggestRestart) return refused
  return { ...refused, why: `${refused.why}: zkops roll restart --member ${id}${flags}` }
}

/** A new roll replaces an abandoned roll, but any other unfinished change blocks it. */
function blockingChange(unfinished: readonly Journal[]): Refusal | null {
  const other =
    unfinished.find((journal) => isInProgress(journal) === true) ?? unfinished.find(({ kind }) => kind !== 'roll')
  return other === undefined ? null : { ...unfinishedRefusal(other), counterexample: { journal: other.file } }
}

function supersededFindings(journal: Journal): readonly Finding[] {
  const { id, kind, startedAt, file } = journal
  if (kind !== 'roll' || isInProgress(journal) === true) return []
  const message = `this roll replaces an unfinished one that began ${startedAt} (${id})`
  const remedy = 'To continue that one instead: zkops roll resume'
  return [rollFinding('roll.unfinished', 'warning', message, { file, remedy })]
}
