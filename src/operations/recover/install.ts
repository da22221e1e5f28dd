/*
 * `recover apply --install`: stages the new members' files, stops the survivors, runs each install.sh and starts the
 * members. Once a script has run, a survivor may be gone, so a repeated command continues from the staged files.
 */

import { join } from 'node:path'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { inventoryChange, requireInventory, updatedInventory } from '../../change/install/inventory.ts'
import { type Job, jobChange, type Phase, phase } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, siteName, sitesName } from '../../change/install/site.ts'
import { stageFiles } from '../../change/install/stage.ts'
import { runOnHost } from '../../change/member/host.ts'
import type { Target } from '../../config/inventory/target.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { type Launch, launchOf } from '../../ensemble/restart/launch.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { idOf, isInQuorum, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { pathsOfInstaller } from '../config/generate/service.ts'
import { type Listing, listingOf } from '../config/joiner/listing.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { hostNotes } from '../install/host-notes.ts'
import { checkPaths, configNameRefusal, hostsRefusal, platformRefusal } from '../install/host-refusals.ts'
import { examineHost, factsOf, type InstallOptions, type NewServer, serverWork } from '../install/hosts.ts'
import { onlyCopyRefusal, siteRefusal } from '../install/member-refusals.ts'
import { type MemberSite, openSite } from '../install/member-site.ts'
import { moveNotes, moveRefusal, tryMoves } from '../install/rehearse.ts'
import { sampleOf } from '../install/served.ts'
import { stopPhase } from '../install/stop.ts'
import { continuedRecovery, deploymentOf, type RecoveryData } from './deployment.ts'
import { CLIENT_STEP, fenceStep } from './next-steps.ts'
import { type PlannedRecovery, planRecover, type RecoverRequest } from './recover.ts'

type Recovery = NonNullable<PlannedRecovery['recovery']>

interface RecoveryHosts {
  readonly servers: readonly NewServer[]
  readonly survivors: readonly MemberSite[]
  /** The survivors whose installation a new member takes over. */
  readonly inPlace: readonly MemberSite[]
  /** The survivor whose installation `server` takes over. Undefined on a new host. */
  survivorOf(server: NewServer): MemberSite | undefined
}

/** Throws `usage` and `input.*`. */
export async function planInstalledRecovery(
  request: RecoverRequest,
  install: InstallOptions,
): Promise<PlannedRecovery> {
  const { target } = await findTargetToChange(install.live)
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

  const { generated, tree, release, accepted, lost } = recovery
  const update = inventoryUpdate(target, listing, generated)
  const snapshotBytes = serializedSize(tree.content.tree)
  const work = serverWork(updatedInventory(target, update).target, install, snapshotBytes)
  throwIfRefused(platformRefusal(work.target.servers))
  const servers = await onEach(generated, ({ installer }) => examineHost(installer, release, { keepsUnit: true }, work))
  const survivorOf = ({ executor }: NewServer): MemberSite | undefined =>
    survivors.find((site) =>
      update.renamed.some(([oldId, newId]) => oldId === site.executor.id && newId === executor.id),
    )
  const inPlace = servers.flatMap((server) => survivorOf(server) ?? [])
  const hosts: RecoveryHosts = { servers, survivors, inPlace, survivorOf }

  const inventory = inventoryChange(target, update)
  const hostRefusal =
    recoveryHostsRefusal(hosts, request.zookeeper ? release.name : undefined, snapshotBytes) ?? inventory.refused
  const network = hostRefusal === null ? await checkPaths(servers, work) : { refused: hostRefusal, notes: [] }

  const stage = async (): Promise<void> => {
    // Applying the offline recovery writes the members' files to `output` on this machine.
    const failedCheck = (await change.apply()).verified.find(({ ok }) => ok === false)
    if (failedCheck !== undefined) throw new ZkopsError('stopped.verify', `${failedCheck.check}: ${failedCheck.detail}`)
    await stageMembers(servers, recovery, output, work)
    // A lost member may have returned since the plan was made.
    await requireFenced(target, survivorIds, install)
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
    notes: [
      `Your confirmation states that you have done this: ${fenceStep(lost)}`,
      ...hostNotes(servers.filter((server) => !survivorOf(server))),
      ...moveNotes(inPlace),
      ...network.notes,
    ],
    findings: change.findings,
  }
  return { change: jobChange(job, network.refused, work), next: network.refused === null ? [CLIENT_STEP] : [] }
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
  throwIfRefused(onlyCopyRefusal(survivors, null, target))
  for (const site of survivors) throwIfRefused(siteRefusal(site, survivors, null))
  return survivors
}

/** Throws `refused.running-server` if any old member serves, or one that is not a survivor runs. */
async function requireFenced(target: Target, survivorIds: readonly number[], install: InstallOptions): Promise<void> {
  const { overview } = await observeFound({ target, findings: [] }, install)
  throwIfRefused(fenceRefusal(overview.members, survivorIds))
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

/** Without a `requestedRelease`, the hosts must have a release that the survivors have. */
function recoveryHostsRefusal(
  { servers, survivors, inPlace, survivorOf }: RecoveryHosts,
  requestedRelease: string | undefined,
  snapshotBytes: number,
): Refusal | null {
  const renumbered = servers.find((server) => {
    const survivor = survivorOf(server)
    return survivor !== undefined && survivor.service?.start.text !== server.service?.start.text
  })
  if (renumbered !== undefined) {
    return refusal(
      'id',
      `the commands of ${siteName(survivorOf(renumbered)!)} depend on its id. Keep that id in --server`,
    )
  }

  const installedReleases = servers.filter(survivorOf).flatMap((server) => factsOf(server)?.releases ?? [])
  const releases = requestedRelease === undefined ? installedReleases : [requestedRelease]
  return (
    hostsRefusal(servers, { releases, snapshotBytes }, (server) => (survivorOf(server) ? 'member' : 'empty')) ??
    configNameRefusal(servers, survivors[0]?.survey.files.config?.path ?? 'zoo.cfg') ??
    inPlace.map((site) => moveRefusal(site, snapshotBytes)).find(Boolean) ??
    null
  )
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

/** What the journal records to install and verify the members without the survivors. */
function installationOf(
  { servers, survivors, survivorOf }: RecoveryHosts,
  { tree, accepted, members }: Recovery,
  hasOtherSettings: boolean,
): Pick<RecoveryData, 'paths' | 'tree' | 'launches'> {
  return {
    paths: servers.map((server) => ({
      ...pathsOfInstaller(server.installer),
      isInPlace: survivorOf(server) !== undefined,
    })),
    tree: { acceptedEpoch: Number(accepted), sample: sampleOf(tree.content), members },
    launches: Object.fromEntries(
      servers.map((server) => [
        server.executor.id,
        expectedLaunch(survivorOf(server)?.survey, survivors[0]?.survey, hasOtherSettings),
      ]),
    ),
  }
}

/**
 * A member keeps the user and flags of the survivor on its host. On a new host, where that user may have another uid, it
 * gets those of the `first` survivor. With `hasOtherSettings`, its peers decide the flags. Pure.
 */
export function expectedLaunch(
  ownSurvey: Survey | undefined,
  first: Survey | undefined,
  hasOtherSettings: boolean,
): Launch {
  const { user, flags } = launchOf(ownSurvey ?? first) ?? {}
  const keepsUid = ownSurvey !== undefined || user === undefined
  return { user: keepsUid ? user : 'unprivileged', flags: hasOtherSettings ? undefined : flags }
}

/** zkops cannot fence a member, but it can see one that runs. `survivors` are stopped by the plan. Pure. */
export function fenceRefusal(members: readonly ObservedMember[], survivors: readonly number[]): Refusal | null {
  const nameOf = (member: ObservedMember): string => `server ${idOf(member)} (${member.address.host})`
  const serving = members.find((member) => isInQuorum(member) || ['serving', 'standalone'].includes(stateOf(member)))
  if (serving !== undefined) {
    return refusal(
      'running-server',
      `${nameOf(serving)} serves clients, so the quorum is not lost. To replace a lost member, see: zkops reconfig replace --help`,
    )
  }
  const running = members.find((member) => member.answer !== null && !survivors.includes(idOf(member)!))
  if (running === undefined) return null
  return refusal('running-server', `${nameOf(running)} is running. Pass it in --member as a survivor, or fence it`)
}
