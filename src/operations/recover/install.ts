/* `recover apply --install`: checks the survivors, and installs the new members with their data (new-ensemble.ts). */

import { join } from 'node:path'
import { requireInventory } from '../../change/install/inventory.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { idOfSite, onEach } from '../../change/install/site.ts'
import { asLazy } from '../../config/inventory/target.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { type Change, throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import { platformRefusal } from '../install/host-refusals.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import { onlyCopyRefusal, siteRefusal } from '../install/member-refusals.ts'
import { holdsData, type MemberSite, openSite } from '../install/member-site.ts'
import { openSites } from '../install/members.ts'
import { continuedRecovery } from './deployment.ts'
import { requireFenced } from './fence.ts'
import { type DataSource, planNewEnsemble } from './new-ensemble.ts'
import { CLIENT_STEP } from './next-steps.ts'
import type { RecoverRequest } from './options.ts'
import { type PlannedRecovery, planRecover } from './recover.ts'

/** Throws `usage` and `input.*`. */
export async function planInstalledRecovery(
  typedRequest: RecoverRequest,
  install: InstallOptions,
): Promise<PlannedRecovery> {
  const { target } = install.live
  requireInventory(target)
  // The key identifies the request in the journal, so that repeating the command continues it.
  const { directories, members, servers, sessions } = typedRequest
  const key = sha256(JSON.stringify([directories, members?.ids, servers, sessions]))
  const continued = await continuedRecovery('recover apply', target, key, install)
  if (continued !== undefined) return { change: continued, next: [CLIENT_STEP] }
  throwIfRefused(platformRefusal(target.servers))

  const request = await withOnlySurvivor(typedRequest, install)
  const survivorIds = request.members?.ids ?? []
  const survivors = await openSurvivors(survivorIds, serverWork(target, install), install)

  const output = request.output ?? join((await temporaryDirectory('zkops-recover-')).directory, 'members')
  const { change, recovery } = await planRecover({ ...request, output, stopsSurvivors: true }, target)
  if (recovery === undefined || change.refused !== null) return { change, next: [] }

  const { generated, tree, accepted } = recovery
  const source: DataSource = {
    key,
    plan: change.plan,
    findings: change.findings,
    notes: [],
    dataFiles: epochTextFiles(tree.content.zxid, accepted).map(({ name, text }) => ({
      name,
      bytes: Buffer.from(text),
    })),
    snapshot: join(output, String(generated[0]!.own.id), 'version-2', tree.name),
    isFromSurvivors: true,
    write: () => applyVerified(change),
    requireFenced: () => requireFenced(target, survivorIds, install),
  }
  const deployed = await planNewEnsemble(recovery, source, { target, survivors }, request, install)
  return { change: deployed, next: deployed.refused === null ? [CLIENT_STEP] : [] }
}

/** If the request names no survivor and only one member can be examined, that is the survivor. Throws `usage`. */
async function withOnlySurvivor(request: RecoverRequest, install: InstallOptions): Promise<RecoverRequest> {
  const namesSurvivor = request.members !== undefined || request.directories.length > 0 || request.config !== undefined
  if (namesSurvivor) return request
  const { reachedSites } = await openSites(serverWork(install.live.target, install))
  const ids = reachedSites.filter(holdsData).map(idOfSite)
  if (ids.length > 1) {
    throw new ZkopsError('usage', `cannot choose the survivors: servers ${ids.join(', ')} have data`, {
      hint: `List the survivors, as in --member ${ids.join(',')}.`,
    })
  }
  return ids.length === 1 ? { ...request, members: { target: asLazy(install.live), ids } } : request
}

async function applyVerified(change: Change): Promise<void> {
  const failedCheck = (await change.apply()).verified.find(({ ok }) => ok === false)
  if (failedCheck !== undefined) throw new ZkopsError('stopped.verify', `${failedCheck.check}: ${failedCheck.detail}`)
}

/** Throws `refused.*` unless the quorum is lost, and the survivors can be stopped without a loss of data. */
async function openSurvivors(
  ids: readonly number[],
  work: ServerWork,
  install: InstallOptions,
): Promise<readonly MemberSite[]> {
  const { target } = work
  const servers = target.servers.filter(({ id }) => ids.includes(id))
  const survivors = await onEach(servers, (server) => openSite(server, work))
  await requireFenced(target, ids, install)
  throwIfRefused(onlyCopyRefusal(survivors, null))
  for (const site of survivors) throwIfRefused(siteRefusal(site, survivors, null))
  return survivors
}
