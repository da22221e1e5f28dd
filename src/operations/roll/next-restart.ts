/* Waits until the next member of a roll may be restarted, and takes its baseline. */

import { takeBaseline } from '../../change/restart/baseline.ts'
import { blockedBy, blockedInOutage } from '../../change/restart/gates.ts'
import { nextToRestart } from '../../change/restart/order.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import type { RollView } from '../../change/restart/view.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import { requirePaths } from './checks/paths.ts'
import { requirePreflight } from './checks/preflight.ts'
import { surveyMembers } from './members/member-facts.ts'
import type { Attempt } from './step.ts'
import type { RollStep, RollWork } from './work.ts'

/** How long to wait for the gates to open, because a single poll may miss a busy member. */
const GATE_WAIT_MS = 5000
const POLL_MS = 500

type NextRestart = Pick<Attempt, 'member' | 'view'>

/** Chooses the next member, runs its preflight and path probes, and takes its baseline. Throws `refused.*`. */
export async function waitUntilReachable(
  work: RollWork,
  dueSteps: readonly RollStep[],
): Promise<NextRestart & Pick<Attempt, 'pid' | 'baseline'>> {
  let candidate = await waitForGates(work, dueSteps)
  for (;;) {
    const probeStartMs = clock.now()
    const { view, member } = candidate
    const step = dueSteps.find(({ id }) => id === member.id)!
    const surveys = await surveyMembers(view, [member.id], work)
    await Promise.all([requirePreflight(view, step, surveys, work), requirePaths(view, member, work, surveys)])

    const survey = surveys.get(member.id)
    const pid = survey?.process?.pid
    const phase = work.kind.phases[step.phase]!
    const fullBaseline = await takeBaseline(member, view, { survey, newConfig: phase.newConfig?.(member) }, work)
    const baseline = withoutFlags(fullBaseline, phase.changedFlags?.(member) ?? [])
    if (clock.now() - probeStartMs < POLL_MS) return { ...candidate, pid, baseline }

    // The probes were slow, so the gates are checked again. If the member or the leader has changed in the meantime,
    // the probes are repeated too.
    const probedCandidate = candidate
    candidate = await waitForGates(work, dueSteps)
    const isSameMember = candidate.member.id === probedCandidate.member.id
    const isSameLeader = candidate.view.leaders[0] === probedCandidate.view.leaders[0]
    if (isSameMember && isSameLeader) return { ...candidate, pid, baseline }
  }
}

/** Removes the flags that a step changes from the baseline, because they are verified against the request instead. */
function withoutFlags(baseline: Baseline, names: readonly string[]): Baseline {
  const { launch } = baseline
  if (launch === undefined || names.length === 0) return baseline
  // `flags` is set even if it is empty. Otherwise, the member would be compared with peers that are not changed yet.
  const keptFlags = Object.entries(launch.flags ?? {}).filter(([property]) => !names.includes(`-D${property}`))
  return { ...baseline, launch: { ...launch, flags: Object.fromEntries(keptFlags) } }
}

/** Waits until the gates open, and returns the next member to restart. Throws `refused.blocked`. */
async function waitForGates(work: RollWork, dueSteps: readonly RollStep[]): Promise<NextRestart> {
  const { observer, plan, kind, signal } = work
  const ids = new Set(dueSteps.map(({ id }) => id))
  const { gate } = kind.phases[dueSteps[0]!.phase]!
  const whyBlocked = (view: RollView, id: number): string | undefined =>
    work.outage
      ? blockedInOutage(view, id)
      : blockedBy(view, id, plan.base.configuration, work.accept.includes(DOWNTIME))
  const waitStartMs = clock.now()
  for (;;) {
    // The argument makes the poll read the members' static server lists too.
    const view = await observer.poll(true)
    const member = nextToRestart(view, ids)
    const why =
      member === undefined ? 'no remaining member was found' : (whyBlocked(view, member.id) ?? (await gate?.(view)))
    if (member !== undefined && why === undefined) return { member, view }
    if (clock.now() - waitStartMs > GATE_WAIT_MS) {
      throw new ZkopsError('refused.blocked', `cannot restart ${member?.name ?? 'the next member'}: ${why}`, {
        hint: 'Check the ensemble (zkops ensemble status).',
      })
    }
    await clock.sleep(POLL_MS, signal)
  }
}
