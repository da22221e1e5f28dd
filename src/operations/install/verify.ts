/* The checks of an ensemble whose members have all been installed and started. */

import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, type Site } from '../../change/install/site.ts'
import { LAUNCH_ASPECTS } from '../../change/restart/aspects.ts'
import type { RestartEnv } from '../../change/restart/commands.ts'
import { compareWith } from '../../change/restart/compare-baseline.ts'
import { observerOf } from '../../change/restart/observer.ts'
import type { RollMember } from '../../change/restart/view.ts'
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

  const dataChecks = await onEach(servingMembers, async (member) => {
    if (installation === undefined) return []
    const site = sites.find(({ executor }) => executor.id === member.id)!
    return proveMember(site, member, installation, env, work)
  })
  const processChecks = await onEach(servingMembers, (member) => checkProcess(member, installation, env, work))
  const checksByMember = servingMembers.flatMap((_, i) => [...dataChecks[i]!, ...processChecks[i]!])

  const checks = [servingCheck, ...epochChecks(leader!, installation), ...checksByMember]
  if (servingMembers.length !== 1) checks.push(await sameDataCheck(null, view, env))
  return checks
}

/** If an epoch was installed, the leader of an ensemble must have chosen a higher one. */
function epochChecks(leader: RollMember, installation: Installation | undefined): readonly Check[] {
  const acceptedEpoch = installation?.tree.acceptedEpoch ?? null
  if (acceptedEpoch === null || leader.state === 'standalone') return []
  const epoch = epochOf(leader.answer!.zxid ?? 0n)
  return [{ check: 'raised epoch', ok: epoch > acceptedEpoch, detail: `the leader is in epoch ${epoch}` }]
}

/** Checks the client ports of a member, and that it was launched as before or as a new server should be. */
async function checkProcess(
  member: RollMember,
  installation: Installation | undefined,
  env: RestartEnv,
  { target }: ServerWork,
): Promise<readonly Check[]> {
  const { id, name } = member
  const ports = target.tls === null ? { plain: true } : { tls: true }
  const launch = installation === undefined ? NEW_SERVER_LAUNCH : installation.launches?.[id]
  const comparisons = await compareWith({ ports, launch }, member, env.observer.first, env)
  return [
    ...checkOf(`the client ports of ${name} work`, comparisons.ports),
    ...LAUNCH_ASPECTS.flatMap((aspect) => launchCheck(aspect, comparisons[aspect.name], name, [])),
  ]
}
