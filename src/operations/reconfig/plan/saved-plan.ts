/* Reads and prepares a saved plan, and refuses it if the state that it was computed from has changed. */

import type { LiveContext } from '../../../ensemble/session.ts'
import { PLAN_FORMAT } from '../../../quorum/plan-format.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readTextInput } from '../../../support/limits.ts'
import {
  changeOf,
  noDynamicConfigRefusal,
  observeForChange,
  type PreparedReconfig,
  type ReconfigOptions,
  refuseIfUnfinished,
  unsavableReconfig,
  withJoining,
  withStepsAfter,
  workOf,
} from '../change.ts'
import { planAndCheck } from '../checked-plan.ts'
import { withJoinerContainers } from '../observe/with-joiners.ts'
import type { ReconfigBase } from './plan.ts'
import { hashOf, plainText, type SavedPlan } from './save-plan.ts'

/** Throws `input.*` if the file is not a saved plan, or was modified after it was saved. */
export async function readSavedPlan(file: string, signal: AbortSignal): Promise<SavedPlan> {
  const text = await readTextInput(file, LIMITS.savedPlan, signal)
  const saved = attempt(() => JSON.parse(text) as SavedPlan)
  if (typeof saved?.zkopsPlan === 'number' && saved.zkopsPlan !== PLAN_FORMAT) {
    const why = `${file} is a saved plan of version ${saved.zkopsPlan}, but this zkops reads only version ${PLAN_FORMAT}`
    throw new ZkopsError('input.plan', why, {
      file,
      hint: 'Use the zkops release that saved it, or plan again with -o.',
    })
  }
  if (saved?.zkopsPlan !== PLAN_FORMAT || saved.wanted === undefined || !Array.isArray(saved.plan?.steps)) {
    throw new ZkopsError('input.plan', `${file} is not a plan saved by zkops reconfig -o`, { file })
  }
  const { sha256, ...content } = saved
  if (hashOf(content) !== sha256) {
    throw new ZkopsError('input.plan', `${file} was modified after it was saved: checksum mismatch`, {
      file,
      hint: 'Save the plan again with -o.',
    })
  }
  return saved
}

/** Plans again from the current state, and refuses if the result differs from the reviewed plan. */
export async function prepareSaved(
  saved: SavedPlan,
  options: Omit<ReconfigOptions, 'request' | 'accept'>,
  context: LiveContext,
): Promise<PreparedReconfig> {
  const { wanted, accept, stop, plan: reviewedPlan } = saved
  const observed = await observeForChange(options.live, context)
  const { committed } = observed.access
  if (committed === null) return noDynamicConfigRefusal(reviewedPlan.kind, observed)
  const seen = await withJoinerContainers(observed, wanted, context.signal)
  const planned = await planAndCheck(seen, committed, wanted, { ...options, accept }, context.signal)
  const { plan } = planned.plan
  const differences = describeDifferences(reviewedPlan.base, plan.base)
  const why = `the ensemble has changed since the plan was saved: ${differences.join('; ')}. Plan again`
  const refused =
    differences.length > 0
      ? refusal('base-changed', why)
      : (withSavedPlanHint(planned.refused) ?? (await refuseIfUnfinished(seen)))
  const work = await workOf(seen, committed, planned, { accept, stop }, context.signal)
  const change = changeOf(withJoining(work, undefined), refused, planned.findings)
  const ends = [committed.membership, work.requests.at(-1)?.to] as const
  return withStepsAfter(unsavableReconfig(change, planned.prechecks), seen, ends, context.signal)
}

/** Adds to a refusal that --accept cannot be passed now, because the accepted risks are part of the reviewed plan. */
function withSavedPlanHint(refused: Refusal | null): Refusal | null {
  if (refused === null) return null
  const prefix = 'the saved plan fails a check (any --accept belongs on the command that saves it)'
  return { ...refused, why: `${prefix}: ${refused.why}` }
}

/** Describes the differences. `memberships` is the path from the current membership to the target. */
function describeDifferences(before: ReconfigBase, after: ReconfigBase): readonly string[] {
  const text = (base: ReconfigBase, key: string) => plainText(base[key])
  const differs = (key: string) => text(before, key) !== text(after, key)
  const idList = (base: ReconfigBase, key: 'down' | 'behind') => base[key].join(', ') || 'none'
  const changes: string[] = []
  if (differs('version')) {
    changes.push(`the version was ${versionText(before.version)} and is now ${versionText(after.version)}`)
  }
  if (differs('memberships')) changes.push(membershipDiffText(before.memberships[0]!, after.memberships[0]!))
  for (const key of ['down', 'behind'] as const) {
    if (differs(key)) changes.push(`${key}: was ${idList(before, key)}, now ${idList(after, key)}`)
  }
  return changes
}

/**
 * A version is a hex string in a saved plan and a bigint in a new one. A JSON round trip gives the hex string of both.
 */
const versionText = (version: unknown): string => JSON.parse(plainText(version))

function membershipDiffText(before: readonly string[], after: readonly string[]): string {
  const added = after.filter((entry) => !before.includes(entry))
  const removed = before.filter((entry) => !after.includes(entry))
  const changes = Object.entries({ added, removed }).filter(([, entries]) => entries.length > 0)
  return changes.map(([verb, entries]) => `${verb}: ${entries.join(' ')}`).join(', ') || 'the planned steps differ'
}
