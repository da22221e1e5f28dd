/*
 * Rebuilds an interrupted roll. The journal supplies its kind, members and options. The ensemble and the hosts are
 * observed again, once an election that the roll may have caused is over.
 */

import type { JournalOptions } from '../../../change/ensemble/find.ts'
import { configText, sameConfig } from '../../../change/restart/config-text.ts'
import { observerOf } from '../../../change/restart/observer.ts'
import { DOWNTIME } from '../../../change/restart/rollout.ts'
import { actionMember, type Observer } from '../../../change/restart/view.ts'
import { clock, pollUntil } from '../../../support/clock.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { RollEvidence } from '../checks/check.ts'
import { resumedConfig } from '../config/config.ts'
import { envOf } from '../env.ts'
import { surveyMembers } from '../members/member-facts.ts'
import { pendingRollout } from '../members/server-lists.ts'
import { withRollout } from '../prepare.ts'
import { restartKind } from '../restart.ts'
import { resumedTls } from '../tls/tls.ts'
import { resumedUpgrade } from '../upgrade/upgrade.ts'
import type { KindData, KindName, RollJournal, RollKindOf, Unplanned } from '../work.ts'

export interface ResumeRollOptions extends JournalOptions {
  readonly otherKinds?: OtherKinds
  /** Overrides the command that the roll began with. */
  readonly exec: string | undefined
  /** Risks to accept in addition to those accepted when the roll began. */
  readonly accept?: readonly string[] | undefined
  readonly rollback?: boolean | undefined
}

/** The kinds of roll that other command groups define, keyed by the name recorded in the journal. */
type OtherKinds = { readonly [K in KindName]?: (data: KindData[K]) => RollKindOf }

export type HostEvidence = Omit<RollEvidence, 'unhealthy'>

const OWN_KINDS: OtherKinds = {
  'roll restart': () => restartKind,
  'roll config': resumedConfig,
  'roll upgrade': resumedUpgrade,
  'roll tls': resumedTls,
}

const ELECTION_MS = 15_000
const POLL_MS = 250

/** Observes the ensemble, and rebuilds the roll from its journal and the options that override it. */
export async function rebuildRoll(
  journal: RollJournal,
  found: Unplanned['found'],
  options: ResumeRollOptions,
  context: TaskContext,
): Promise<{ readonly roll: Unplanned; readonly evidence: HostEvidence }> {
  const { settleMs, waitMs, bootMs, to, pathChanges, kind: kindData } = journal.data
  const exec = options.exec ?? journal.data.exec ?? undefined
  const accept = acceptedRisks(journal, options)
  const rollback = options.rollback ?? journal.data.rollback ?? true

  const ids = memberIds(journal)
  // An only server may be down or standalone and report no id, so the journal supplies it.
  const soleId = journal.plan.base.members?.length === 1 ? ids[0] : undefined
  const observe = (): Promise<Observer> => observerOf(found, context.signal, accept, soleId)
  const deadline = clock.now() + Math.min(waitMs, ELECTION_MS)
  const observer = await pollUntil(deadline, context.signal, observe, hasNoElection, POLL_MS)
  const journalMembers = observer.first.members.filter(({ id }) => ids.includes(id))
  const env = await envOf({
    found,
    observer,
    members: journalMembers,
    waitMs,
    accept,
    exec,
    to: to ?? undefined,
    wasDynamic: Number(journal.plan.base.configVersion) > 0,
    ...context,
  })
  const kind = await kindOf(journal.plan.kind as KindName, kindData, options.otherKinds)(env)

  const surveys = await surveyMembers(observer.first, ids, env)
  const pending = pendingRollout(observer.first, surveys, env)
  // `deployed` is the new server list that the roll was putting into effect, if any. The files must still have it.
  const { deployed } = journal.plan.base
  const plainRoll: Unplanned = { ...env, settleMs, bootMs: bootMs ?? waitMs, rollback, pathChanges, kind }
  const { rollout } = pending
  const continuesRollout =
    rollout !== undefined && deployed !== undefined && sameConfig(configText(rollout.to), deployed)
  const roll = continuesRollout ? withRollout(plainRoll, rollout, ids) : plainRoll
  await env.actions.observe(roll.members.map(actionMember), context.signal)
  return { roll, evidence: { surveys, pending } }
}

export const memberIds = ({ data }: RollJournal): number[] => [...new Set(data.steps.map(({ id }) => id))]

/** Journals of earlier zkops releases record an accepted outage only as `kind.downtime`. */
function acceptedRisks({ data: { kind, accept } }: RollJournal, options: ResumeRollOptions): string[] {
  const acceptsDowntime = kind != null && 'downtime' in kind && kind.downtime
  const implied = acceptsDowntime ? [DOWNTIME] : []
  return [...new Set([...implied, ...(accept ?? []), ...(options.accept ?? [])])]
}

/** A roll killed during the leader's restart leaves an election, in which members do not even report their ids. */
function hasNoElection({ first: { leaders, members, overview } }: Observer): boolean {
  const notReady = members.filter(({ ready, role }) => !ready && role === 'participant')
  // One voter may have been left stopped. A voter that responds is still rejoining.
  const isElectionOver = leaders.length === 1 && notReady.length <= 1 && notReady.every(({ answer }) => answer === null)
  return isElectionOver || overview.members.every(({ answer }) => answer === null)
}

/** `data` is what the kind stored in the journal. Throws `input.journal` for an unknown kind. */
function kindOf<K extends KindName>(kind: K, data: KindData[K], others: OtherKinds = {}): RollKindOf {
  const kinds: OtherKinds = { ...OWN_KINDS, ...others }
  if (Object.hasOwn(kinds, kind)) return kinds[kind]!(data)
  throw new ZkopsError('input.journal', `this version of zkops cannot resume "${kind}"`)
}
