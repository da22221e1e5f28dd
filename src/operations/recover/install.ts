/*
 * `recover apply --install`: stages the new members' files, stops the survivors, runs each install.sh and starts the
 * members. Once a script has run, a survivor may be gone, so a repeated command continues from the staged files.
 */

import { join } from 'node:path'
import { withWindowFinding } from '../../change/ensemble/maintenance.ts'
import { inventoryChange, requireInventory, updatedInventory } from '../../change/install/inventory.ts'
import { type Job, jobChange, type Phase, phase } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, sitesName } from '../../change/install/site.ts'
import { stageFiles } from '../../change/install/stage.ts'
import { runOnHost } from '../../change/member/host.ts'
import type { Target } from '../../config/inventory/target.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { type Change, throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { type Listing, listingOf } from '../config/joiner/listing.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { checkPaths, platformRefusal } from '../install/host-refusals.ts'
import { type InstallOptions, type NewServer, serverWork } from '../install/hosts.ts'
import { onlyCopyRefusal, siteRefusal } from '../install/member-refusals.ts'
import { type MemberSite, openSite } from '../install/member-site.ts'
import { tryMoves } from '../install/rehearse.ts'
import { stopPhase } from '../install/stop.ts'
import { continuedRecovery, deploymentOf, type RecoveryData } from './deployment.ts'
import type { Recovery } from './draft.ts'
import { requireFenced } from './fence.ts'
import { examineHosts, installationOf, type RecoveryHosts, recoveryHostsRefusal, recoveryNotes } from './hosts.ts'
import { CLIENT_STEP } from './next-steps.ts'
import type { RecoverRequest } from './options.ts'
import { type PlannedRecovery, planRecover } from './recover.ts'

/** Throws `usage` and `input.*`. */
export async function planInstalledRecovery(
  request: RecoverRequest,
  install: InstallOptions,
): Promise<PlannedRecovery> {
  const { target } = await withWindowFinding(install.live)
  requireInventory(target)
  const listing = listingOf(target)!
  // The key identifies the request in the journal, so that repeating the command continues it.
  const key = sha256(JSON.stringify([request.directories, request.members?.ids, request.servers, request.sessions]))
  const continued = await continuedRecovery(target, key, install)
  if (continued !== undefined) return { change: continued, next: [CLIENT_STEP] }
  throwIfRefused(platformRefusal(target.servers))

  const survivorWork = serverWork(target, install)
  const survivorIds = request.members?.ids ?? []
  const survivors = await openSurvivors(survivorIds, survivorWork, install)

  const output = request.output ?? join((await temporaryDirectory('zkops-recover-')).directory, 'members')
  const { change, recovery } = await planRecover({ ...request, output, stopsSurvivors: true }, target)
  if (recovery === undefined || change.refused !== null) return { change, next: [] }

  return planDeployment(
    { key, change, recovery, output },
    { target, listing, survivors, survivorWork },
    request,
    install,
  )
}

/** The recovery as it would run without --install. Its change writes the members' files to `output` on this machine. */
interface OfflineRecovery {
  /** Identifies the request in the journal. */
  readonly key: string
  readonly change: Change
  readonly recovery: Recovery
  readonly output: string
}

/** The ensemble that has lost its quorum. */
interface OldEnsemble {
  readonly target: Target
  readonly listing: Listing
  readonly survivors: readonly MemberSite[]
  readonly survivorWork: ServerWork
}

/** Checks the new members' hosts, and plans the phases that bring the offline recovery onto them. */
async function planDeployment(
  { key, change, recovery, output }: OfflineRecovery,
  { target, listing, survivors, survivorWork }: OldEnsemble,
  request: RecoverRequest,
  install: InstallOptions,
): Promise<PlannedRecovery> {
  const { generated, tree, release, accepted } = recovery
  const update = inventoryUpdate(target, listing, generated)
  const snapshotBytes = serializedSize(tree.content.tree)
  const work = serverWork(updatedInventory(target, update).target, install, snapshotBytes)
  const hosts = await examineHosts(recovery, survivors, update.renamed, work)
  const { servers } = hosts

  const inventory = inventoryChange(target, update)
  const hostRefusal =
    recoveryHostsRefusal(hosts, request.zookeeper ? release.name : undefined, snapshotBytes) ?? inventory.refused
  const network = hostRefusal === null ? await checkPaths(servers, work) : { refused: hostRefusal, notes: [] }

  const stage = async (): Promise<void> => {
    await applyVerified(change)
    await stageMembers(servers, recovery, output, work)
    // A lost member may have returned since the plan was made.
    await requireFenced(target, request.members?.ids ?? [], install)
  }
  const data: RecoveryData = {
    key,
    bundle: recovery.bundle,
    update,
    ...installationOf(hosts, recovery, request.from !== undefined),
    // The plan has no step if zkops.yaml stays as it is, and then there is nothing to undo.
    inventoryUndo: inventory.plan.steps.map(() => inventory.plan.undo),
  }
  const deployment = await deploymentOf(data, target, work, { mayRun: false })
  const job: Job = {
    ...change.plan,
    ...deployment,
    phases: [
      phase('stage', sitesName(servers), `${tree.detail}; acceptedEpoch ${accepted}`, stage),
      ...stopSurvivorPhases(hosts, survivorWork),
      ...deployment.phases,
    ],
    notes: [...recoveryNotes(hosts, recovery), ...network.notes],
    findings: change.findings,
  }
  return { change: jobChange(job, network.refused, work), next: network.refused === null ? [CLIENT_STEP] : [] }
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

/** Lists only the new members. One that takes over a survivor's installation also takes over its entry. */
function inventoryUpdate(target: Target, listing: Listing, generated: Recovery['generated']) {
  const renamed = generated.flatMap(({ survivor, installer }) =>
    survivor === undefined ? [] : [[survivor, installer.id] as const],
  )
  const removed = target.servers
    .map(({ id }) => id)
    .filter((id) => !generated.some(({ installer }) => installer.id === id))
  return { servers: listing.entries(generated), removed, renamed }
}

/** Sends each host its files, the epoch files, and the snapshot that was written to `output`. */
async function stageMembers(
  servers: readonly NewServer[],
  { tree, accepted }: Recovery,
  output: string,
  work: ServerWork,
): Promise<void> {
  const epochs = epochTextFiles(tree.content.zxid, accepted).map(({ name, text }) => ({
    name,
    bytes: Buffer.from(text),
  }))
  const snapshot = join(output, String(servers[0]!.executor.id), 'version-2', tree.name)
  await onEach(servers, (server) => stageFiles(server, [...server.installer.files, ...epochs], snapshot, work.signal))
}

/** Stops the survivors, checks that their files have not changed, and disables those that no new member takes over. */
function stopSurvivorPhases({ survivors, inPlace }: RecoveryHosts, work: ServerWork): readonly Phase[] {
  if (survivors.length === 0) return []
  const stop = stopPhase(survivors, work, { mayRestart: true })
  const run = async (): Promise<void> => {
    await tryMoves(inPlace, work.signal)
    await stop.run()
    await onEach(survivors, (site) => {
      const unit = inPlace.includes(site) ? undefined : unitOf(site.executor)
      const lines = [call('unchanged', site.files.fingerprint)]
      if (unit) lines.push(call('systemctl', 'disable', unit))
      return runOnHost(site, { lines }, work.signal)
    })
  }
  return [{ ...stop, run }]
}
