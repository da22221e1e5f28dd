/* Releases the pods that were held only to read their files, and checks that they serve. */

import { queryServer, serves } from '../../change/install/servers.ts'
import { type MemberSet, memberSets, podsOf } from '../../change/pods/members.ts'
import { podWaitMs, reachGoal } from '../../change/pods/supervisor.ts'
import { observerOf } from '../../change/restart/observer.ts'
import { haveSameVersion, whyNotBack } from '../../change/restart/rejoin-gate.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import { isSynced } from '../../net/observe/model.ts'
import { podNamesOf } from '../../net/platform/pod-hold.ts'
import { readAgain } from '../../net/platform/pod-set.ts'
import type { Check } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { SERVES } from './course.ts'
import type { HoldWork } from './first-hold.ts'

/** Kubernetes was starting these pods before the hold, so their start needs no gate. */
export async function releaseUnchanged(
  work: HoldWork,
  { verifies }: { readonly verifies: boolean },
): Promise<readonly Check[]> {
  const checks: Check[] = []
  for (const set of await memberSets(work.ids, work)) {
    const release = podNamesOf(set.pods.filter(({ isUnchanged }) => isUnchanged))
    if (release.length === 0) continue
    await reachGoal(set, { release }, work)
    const podsToVerify = podNamesOf(podsOf(set, work.ids)).filter((name) => verifies && release.includes(name))
    for (const name of podsToVerify) checks.push(await servesCheck(set, name, work))
  }
  return checks
}

const RELEASE_OUTCOMES = {
  serves: { ok: true, text: 'serves' },
  alone: { ok: null, text: 'runs, but too few members do for a quorum' },
  crashes: { ok: false, text: 'has crashed again' },
  silent: { ok: false, text: 'does not serve as a member' },
} as const

/** Nothing is known from before the hold, so the other members are the reference. Undefined if they cannot be observed. */
async function isBack(id: number, { target, signal }: HoldWork): Promise<boolean | undefined> {
  const env = { found: { target, findings: [] }, signal }
  const view = (await observerOf(env.found, signal).catch(nullUnlessFatal))?.first
  if (view === undefined) return undefined
  const others = view.members.filter((member) => member.id !== id)
  const hadSameVersion = await haveSameVersion({ ...view, members: others }, env)
  return (await whyNotBack(view, id, { before: view, hadSameVersion }, env)) === undefined
}

async function servesCheck(set: MemberSet, name: string, work: HoldWork): Promise<Check> {
  const { target, signal } = work
  const voters = target.servers.filter(({ role }) => role !== 'observer')
  const observe = async (): Promise<keyof typeof RELEASE_OUTCOMES> => {
    const server = await queryServer({ executor: set.servers.get(name)! }, work)
    if (serves(server) && ((await isBack(set.servers.get(name)!.id, work)) ?? isSynced(server))) return 'serves'
    if ((await readAgain(set, signal)).pods.some((pod) => pod.name === name && pod.keepsCrashing)) return 'crashes'
    if (server.answer === null) return 'silent'
    const members = await Promise.all(voters.map((executor) => queryServer({ executor }, work)))
    const isMajorityRunning = members.filter(({ answer }) => answer !== null).length > voters.length / 2
    return isMajorityRunning ? 'silent' : 'alone'
  }
  const outcome = await pollUntil(clock.now() + podWaitMs(work), signal, observe, (state) => state !== 'silent')
  const { ok, text } = RELEASE_OUTCOMES[outcome]
  const next = ok ? '' : `. For the next step, run: ${diagnoseCommand(target)}`
  return { check: SERVES, ok, detail: `pod ${name} was released, and ${text}${next}` }
}
