/* The checks after a roll. */

import { sameConfig } from '../../change/restart/config-text.ts'
import { syncCountProblem } from '../../change/restart/gates.ts'
import { isLeaving, rolloutCheck } from '../../change/restart/rollout.ts'
import { UNREACHED } from '../../change/restart/state-text.ts'
import { listsDiffer, type RollView, votersIn } from '../../change/restart/view.ts'
import { CUT_OFF, isCutOff } from '../../ensemble/outage.ts'
import { listChange } from '../../ensemble/preflight/server-lists.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { RolledMember, RollWork } from './work.ts'

const EVERY_MEMBER_SERVES = 'every member serves'

/** In the returned checks, `ok: null` means that the condition could not be checked. */
export async function verifyRoll(work: RollWork, rolled: readonly RolledMember[]): Promise<readonly Check[]> {
  const { observer, steps, kind } = work
  const view = await observer.poll(true)
  const restartedIds = [...new Set(steps.map(({ id }) => id))].filter((id) => !isLeaving(view, id))
  if (isCutOff(view.overview)) return [{ check: EVERY_MEMBER_SERVES, ok: null, detail: CUT_OFF }]

  const checks = [servingCheck(view)]
  const isStandalone = view.members.every(({ state }) => state === 'standalone')
  if (!isStandalone) {
    checks.push(leaderCheck(view))
    checks.push(view.rollout ? rolloutCheck(view, view.rollout, restartedIds) : membershipCheck(view, work))
  }

  const restartedMembers = view.members.filter(({ id }) => restartedIds.includes(id))
  checks.push({
    check: 'members restarted',
    ok: restartedMembers.length === restartedIds.length,
    detail: restartOrderText(rolled, steps.length),
  })
  const kindChecks = (await kind.checks?.(restartedMembers)) ?? []
  return [...checks, ...kindChecks]
}

function servingCheck({ members }: RollView): Check {
  const notReady = members.filter(({ ready }) => !ready)
  if (notReady.length === 0) return { check: EVERY_MEMBER_SERVES, ok: true, detail: plural(members.length, 'member') }
  const states = notReady.map(({ name, state, unreached }) => `${name} is ${unreached ? UNREACHED : state}`)
  return { check: EVERY_MEMBER_SERVES, ok: false, detail: states.join(', ') }
}

function leaderCheck(view: RollView): Check {
  const check = 'one leader, and it counts all voters in sync'
  const syncProblem = syncCountProblem(view)
  if (syncProblem !== undefined) return { check, ok: false, detail: syncProblem }

  const leader = view.members.find(({ state }) => state === 'leading')
  const isCounted = votersIn(view).length === 1 || leader?.answer?.metrics.has('synced_followers') === true
  const uncheckedCountNote = isCounted ? '' : `; its count was not checked: ${SETUP_GAPS.unreported}`
  const detail = `server ${view.leaders.join(' and ') || '?'} is the leader${uncheckedCountNote}`
  return { check, ok: view.leaders.length === 1, detail, ...(!isCounted && { gap: 'unreported' }) }
}

function membershipCheck(view: RollView, work: RollWork): Check {
  const check = 'the membership is unchanged'
  const difference = listsDiffer(view)
  if (difference !== undefined) return { check, ok: false, detail: difference }

  const ok = isMembershipUnchanged(view, work)
  if (ok === null) return { check, ok, detail: SETUP_GAPS.noMembership, gap: 'noMembership' }
  const versions = [...new Set(view.members.flatMap(({ configVersion }) => configVersion ?? []))]
  return { check, ok, detail: versions.map(hex64).join(', ') || 'compared by the voting view' }
}

/** Null if there is nothing to compare. */
function isMembershipUnchanged(view: RollView, { plan, observer }: RollWork): boolean | null {
  const configs = [...new Set(view.members.flatMap(({ config }) => config ?? []))]
  if (configs.length > 0) return sameConfig(plan.base.configuration, ...configs)

  // No member has reported its configuration, as with the default four-letter command whitelist. The voting views of
  // the AdminServers are compared instead.
  const initialList = observer.first.membership
  const reportedLists = view.members.flatMap(({ answer }) => answer?.membership ?? [])
  if (!initialList || reportedLists.length === 0) return null
  return !reportedLists.some((membership) => listChange(initialList, membership))
}

function restartOrderText(rolled: readonly RolledMember[], stepCount: number): string {
  const ids = rolled.map(({ id }) => id).join(', ')
  if (rolled.length === stepCount) return `servers ${ids}, in this order`
  return `servers ${ids || 'none'} in this run, the others in an earlier run`
}
