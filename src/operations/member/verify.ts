/* The checks of a member that was started on changed files. */

import { LAUNCH_ASPECTS } from '../../change/restart/aspects.ts'
import type { RestartEnv } from '../../change/restart/commands.ts'
import { compareWith } from '../../change/restart/compare-baseline.ts'
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { nearestRelease } from '../../config/release.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import type { Baseline, Comparison } from '../../ensemble/restart/compare.ts'
import { idOf } from '../../net/observe/model.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { gapField } from '../../support/setup-gaps.ts'
import { compareMembers } from '../../znodes/members/compare.ts'
import { checkResultFor } from '../../znodes/members/gate.ts'
import { SERVES } from './course.ts'
import type { RehearsedJob } from './rehearse.ts'

export async function verifyMember(
  id: number,
  { after, edits }: RehearsedJob,
  { view, baseline }: { readonly view: RollView; readonly baseline: Baseline },
  env: RestartEnv,
): Promise<readonly Check[]> {
  const member = view.members.find((candidate) => candidate.id === id)!
  if (!member.ready) return [noQuorumCheck(member, view, edits, env)]

  // An only server has no peer to compare with, so it must serve what the simulated start has loaded.
  const isAlone = view.members.filter(({ ready }) => ready).length === 1
  const data = isAlone ? expectedData(after, member) : undefined
  const comparisons = await compareWith({ ...baseline, ports: baseline.ports ?? {}, data }, member, view, env)
  return [
    { check: SERVES, ok: true, detail: `${member.name} is ${member.state}` },
    ...(isAlone ? checkOf('no data is missing', comparisons.data) : [await sameDataCheck(id, view, env)]),
    ...checkOf('the client ports work', comparisons.ports),
    ...checkOf('clients can log in', comparisons.login),
    ...LAUNCH_ASPECTS.flatMap((aspect) => launchCheck(aspect, comparisons[aspect.name], member.name, env.accept)),
  ]
}

function noQuorumCheck(member: RollMember, view: RollView, edits: RehearsedJob['edits'], env: RestartEnv): Check {
  const silentMembers = view.members.filter(({ answer }) => answer === null).map(({ name }) => name)
  // The first member of a new ensemble cannot have a quorum.
  const isFirst = edits.markers.some(({ path }) => path.endsWith('/initialize'))
  const detail = `${member.name} runs, but has no quorum while ${silentMembers.join(' and ')} cannot be seen to run. For the next step, run: ${diagnoseCommand(env.found.target)}`
  return { check: SERVES, ok: isFirst ? null : false, detail }
}

/** The data that the member must serve, according to `after`, the simulated start on its new files. */
function expectedData(after: RehearsedJob['after'], member: RollMember): Baseline['data'] {
  // A zxid is a signed Java long, and -1 means that nothing was loaded. That counts as 0 here.
  const zxid = maxOf(0n, BigInt.asIntN(64, after?.lastZxid ?? 0n))
  // Releases differ in their built-in znodes, so a count is expected only if the simulated release is the one that runs.
  const isSameRelease =
    after !== undefined && nearestRelease(after.server)?.line === nearestRelease(member.version ?? '')?.line
  const znodes = isSameRelease ? (after.nodes ?? 0) : 0
  return { zxid: hex64(zxid), znodes, isExact: true }
}

export function launchCheck(
  { check, evidence, advice, risk }: (typeof LAUNCH_ASPECTS)[number],
  comparison: Comparison | undefined,
  name: string,
  accept: readonly string[],
): readonly Check[] {
  if (comparison === undefined) return []
  if (comparison.answer === 'yes') return [{ check, ok: true, detail: evidence }]
  if (comparison.answer === 'unknown' || accept.includes(risk))
    return [{ check, ok: null, detail: comparison.why, ...gapField([comparison.why]) }]
  return [{ check, ok: false, detail: `${name} is serving, but ${comparison.why}. ${advice}` }]
}

export function checkOf(check: string, comparison: Comparison | undefined): readonly Check[] {
  if (comparison === undefined) return []
  if (comparison.answer === 'yes') return [{ check, ok: true, detail: 'tried after the start' }]
  return [
    { check, ok: comparison.answer === 'no' ? false : null, detail: comparison.why, ...gapField([comparison.why]) },
  ]
}

/**
 * Checks that member `id` has the data of the others or, without an id, that all members agree. If counts and digests do
 * not decide, the trees are read. Only znodes that ACLs hide may remain uncompared.
 */
export async function sameDataCheck(id: number | null, view: RollView, { found, signal }: RestartEnv): Promise<Check> {
  const servingIds = view.members.filter(({ ready }) => ready).map((member) => member.id)
  const members = view.overview.members.filter((member) => servingIds.includes(idOf(member)!))
  const request = { target: found.target, leaving: [], joiningOrPromoted: [], signal }
  let comparison = await compareMembers(members, { ...request, depth: 'small-trees' })
  if (comparison.verdict.verdict === 'unknown') {
    comparison = await compareMembers(members, { ...request, depth: { path: '/' } })
  }
  const { answer, detail, differing } = checkResultFor(comparison, request)
  const { trees } = comparison
  const check = id === null ? 'all members have the same tree' : "the member has the ensemble's data"
  const isOnlyUnreadable =
    trees != null &&
    trees.unreadable.count > 0 &&
    trees.failures.size === 0 &&
    trees.unservable.size === 0 &&
    trees.differing.count === 0
  if (answer === 'unknown' && isOnlyUnreadable) {
    return {
      check,
      ok: true,
      detail: 'the readable znodes are equal; those that need a login were not compared',
      isNotable: true,
    }
  }
  const onlyOthersDiffer = id !== null && differing.length > 0 && !differing.includes(id)
  // A fault of other members does not fail this change. A check named `warning` is printed as a warning.
  if (onlyOthersDiffer) return { check: 'warning', ok: true, detail }
  return { check, ok: answer === 'yes', detail, isNotable: !comparison.verdict.examined.acls }
}
