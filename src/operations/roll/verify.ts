/* The checks after a roll. */

import { syncCountProblem, UNREACHED } from '../../change/restart/gates.ts'
import { isLeaving, rolloutCheck } from '../../change/restart/rollout.ts'
import { listsDiffer, sameConfig, votersIn } from '../../change/restart/view.ts'
import { CUT_OFF, isCutOff } from '../../ensemble/outage.ts'
import { listChange } from '../../ensemble/preflight/server-lists.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { RolledMember, RollWork } from './work.ts'

export async function verifyRoll(work: RollWork, rolled: readonly RolledMember[]): Promise<readonly Check[]> {
  const { observer, steps, kind, plan } = work
  const view = await observer.poll(true)
  const ids = [...new Set(steps.map(({ id }) => id))].filter((id) => !isLeaving(view, id))
  if (isCutOff(view.overview)) return [{ check: 'every member serves', ok: null, detail: CUT_OFF }]
  const restarted = view.members.filter(({ id }) => ids.includes(id))
  const notReady = view.members.filter(({ ready }) => !ready)
  const syncProblem = syncCountProblem(view)
  const configs = [...new Set(view.members.flatMap(({ config }) => config ?? []))]
  const versions = [...new Set(view.members.flatMap(({ configVersion }) => configVersion ?? []))]
  const differing = listsDiffer(view)
  const planned = plan.base.configuration
  // With the default whitelist, members report only the AdminServer's voting view.
  const known = observer.first.membership
  const changes = view.members.flatMap(({ answer }) =>
    known && answer?.membership ? [listChange(known, answer.membership)] : [],
  )
  const isUnchanged =
    configs.length > 0 ? sameConfig(planned, ...configs) : changes.length > 0 ? !changes.some(Boolean) : null
  const check = (name: string, ok: boolean | null, detail: string): Check => ({ check: name, ok, detail })
  const leader = view.members.find(({ state }) => state === 'leading')
  const isCounted = votersIn(view).length === 1 || leader?.answer?.metrics.has('synced_followers') === true
  const uncounted = isCounted ? '' : `; its count was not checked: ${SETUP_GAPS.unreported}`
  const quorumChecks = [
    check(
      'one leader, and it counts all voters in sync',
      view.leaders.length === 1 && syncProblem === undefined,
      syncProblem ?? `server ${view.leaders.join(' and ') || '?'} is the leader${uncounted}`,
    ),
    view.rollout
      ? rolloutCheck(view, view.rollout, ids)
      : check(
          'the membership is unchanged',
          differing === undefined && isUnchanged,
          differing ??
            (isUnchanged === null
              ? SETUP_GAPS.noMembership
              : versions.map(hex64).join(', ') || 'compared by the voting view'),
        ),
  ]
  return [
    check(
      'every member serves',
      notReady.length === 0,
      notReady.length === 0
        ? plural(view.members.length, 'member')
        : notReady.map(({ name, state, unreached }) => `${name} is ${unreached ? UNREACHED : state}`).join(', '),
    ),
    ...(view.members.every(({ state }) => state === 'standalone') ? [] : quorumChecks),
    check(
      'each has a new process',
      restarted.length === ids.length,
      rolled.length === steps.length
        ? `servers ${rolled.map(({ id }) => id).join(', ')}, in this order`
        : `servers ${rolled.map(({ id }) => id).join(', ') || 'none'} in this run, the others in an earlier run`,
    ),
    ...((await kind.checks?.(restarted)) ?? []),
  ]
}
