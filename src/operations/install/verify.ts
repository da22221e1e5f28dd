/* The checks of an ensemble whose members have all been installed and started. */

import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, type Site } from '../../change/install/site.ts'
import { LAUNCH_ASPECTS } from '../../change/restart/aspects.ts'
import type { RestartEnv } from '../../change/restart/commands.ts'
import { compareWith } from '../../change/restart/compare-baseline.ts'
import { observerOf } from '../../change/restart/observer.ts'
import { nameList } from '../../ensemble/network/model.ts'
import type { Launch } from '../../ensemble/restart/launch.ts'
import { epochOf } from '../../formats/zxid.ts'
import type { Check } from '../../support/change.ts'
import { checkOf, launchCheck, sameDataCheck } from '../member/verify.ts'
import { envOf } from '../roll/env.ts'
import { type Installation, proveMember } from './proof.ts'

/**
 * How a new server is expected to run. install.sh gives the files to a user other than root, so the process must be
 * unprivileged. No JVM flags are listed, because they are compared with those of the other servers.
 */
const NEW_SERVER_LAUNCH: Launch = { user: 'unprivileged' }

/** Observes the ensemble, and builds the environment that the checks of a rolling restart need. */
export async function restartEnv({ target, ...work }: ServerWork): Promise<RestartEnv> {
  const foundTarget = { target, findings: [] }
  const observer = await observerOf(foundTarget, work.signal)
  return envOf({ ...work, found: foundTarget, observer, members: [], accept: [], exec: undefined, to: undefined })
}

/**
 * Checks that all members serve under one leader and, if so, their epoch, data, client ports and launch settings.
 * `installation` is undefined for servers that were given no data.
 */
export async function verifyInstalled(
  sites: readonly Site[],
  installation: Installation | undefined,
  work: ServerWork,
): Promise<readonly Check[]> {
  const env = await restartEnv(work)
  const view = env.observer.first
  const servingMembers = view.members.filter(
    ({ id, ready }) => ready && sites.some(({ executor }) => executor.id === id),
  )
  const leader = view.members.find(({ id }) => id === view.leaders[0])
  const detail = `${servingMembers.length} of ${sites.length}, led by ${leader === undefined ? 'none' : nameList(view.leaders.map(String))}`
  const servingCheck = {
    check: 'every member serves',
    ok: servingMembers.length === sites.length && view.leaders.length === 1,
    detail,
  }
  if (!servingCheck.ok) return [servingCheck]

  const epoch = epochOf(leader!.answer!.zxid ?? 0n)
  const baseline = { ports: { [work.target.tls === null ? 'plain' : 'tls']: true } }
  // Null skips the check of the epoch: the server is standalone, or no epoch was installed.
  const acceptedEpoch = leader!.state === 'standalone' ? null : (installation?.tree.acceptedEpoch ?? null)
  const dataChecks = await onEach(servingMembers, async (member) => {
    const site = sites.find(({ executor }) => executor.id === member.id)!
    return installation === undefined ? [] : proveMember(site, member, installation, env, work)
  })
  const expectedLaunch = (id: number): Launch | undefined =>
    installation === undefined ? NEW_SERVER_LAUNCH : installation.launches?.[id]
  const comparisons = await onEach(servingMembers, (member) =>
    compareWith({ ...baseline, launch: expectedLaunch(member.id) }, member, view, env),
  )

  const checks: Check[] = [servingCheck]
  if (acceptedEpoch !== null) {
    checks.push({ check: 'raised epoch', ok: epoch > acceptedEpoch, detail: `the leader is in epoch ${epoch}` })
  }
  for (const [i, { name }] of servingMembers.entries()) {
    checks.push(
      ...dataChecks[i]!,
      ...checkOf(`the client ports of ${name} work`, comparisons[i]!.ports),
      ...LAUNCH_ASPECTS.flatMap((aspect) => launchCheck(aspect, comparisons[i]![aspect.name], name, [])),
    )
  }
  if (servingMembers.length !== 1) checks.push(await sameDataCheck(null, view, env))
  return checks
}
