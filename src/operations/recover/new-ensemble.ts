/*
 * Replaces an ensemble by new members, for `recover apply --install` and `backup restore --install --server`: stages
 * their files, stops the old members that survive, runs each install.sh and starts the members. Once a script has run, a
 * survivor may be gone, so a repeated command continues from the staged files (deployment.ts).
 */

import { inventoryChange, updatedInventory } from '../../change/install/inventory.ts'
import { type Job, jobChange, type Phase, phase } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, sitesName } from '../../change/install/site.ts'
import { stageFiles } from '../../change/install/stage.ts'
import { runOnHost } from '../../change/member/host.ts'
import type { Target } from '../../config/inventory/target.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import type { Change } from '../../support/change.ts'
import { call } from '../../support/shell-words.ts'
import type { Installer } from '../config/generate/service.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { checkPaths } from '../install/host-refusals.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import type { MemberSite } from '../install/member-site.ts'
import { tryMoves } from '../install/rehearse.ts'
import { stopPhase } from '../install/stop.ts'
import { deploymentOf, type RecoveryData } from './deployment.ts'
import type { Recovery } from './draft.ts'
import { examineHosts, installationOf, type RecoveryHosts, recoveryHostsRefusal, recoveryNotes } from './hosts.ts'
import type { RecoverOptions } from './options.ts'
import { judgeSecrets } from './secrets.ts'

/** Where the tree of the new members comes from: the survivors or a repository. */
export interface DataSource extends Pick<Job, 'notes' | 'findings'> {
  /** Identifies the request in the journal. */
  readonly key: string
  readonly plan: Pick<Job, 'kind' | 'base' | 'loses'>
  /** The files of each data directory, besides the snapshot. */
  readonly dataFiles: Installer['files']
  /** The file on this machine that `write` creates. */
  readonly snapshot: string
  /** The tree is that of the survivors, so their files must not change until they are stopped. */
  readonly isFromSurvivors: boolean
  write(): Promise<unknown>
  /** Throws `refused.running-server` if an old member runs that the plan does not stop. */
  requireFenced(): Promise<void>
}

interface OldEnsemble {
  readonly target: Target
  readonly survivors: readonly MemberSite[]
}

/** Checks the new members' hosts, and plans the phases that bring the tree onto them. */
export async function planNewEnsemble(
  recovery: Recovery,
  source: DataSource,
  { target, survivors }: OldEnsemble,
  request: Pick<RecoverOptions, 'zookeeper' | 'from'>,
  install: InstallOptions,
): Promise<Change> {
  const { generated, tree, release, accepted } = recovery
  const update = inventoryUpdate(target, generated)
  const snapshotBytes = serializedSize(tree.content.tree)
  const work = serverWork(updatedInventory(target, update).target, install, snapshotBytes)
  const hosts = await examineHosts(recovery, survivors, update.renamed, work)
  const { servers } = hosts

  const inventory = inventoryChange(target, update)
  const secrets = await judgeSecrets(survivors, install.accept ?? [], work.signal)
  const hostRefusal =
    recoveryHostsRefusal(hosts, request.zookeeper ? release.name : undefined, snapshotBytes) ??
    inventory.refused ??
    secrets.refused
  const network = hostRefusal === null ? await checkPaths(servers, work) : { refused: hostRefusal, notes: [] }

  const stage = async (): Promise<void> => {
    await source.write()
    await onEach(servers, (server) =>
      stageFiles(server, [...server.installer.files, ...source.dataFiles], source.snapshot, work.signal),
    )
    // A lost member may have returned since the plan was made.
    await source.requireFenced()
  }
  const data: RecoveryData = {
    key: source.key,
    bundle: recovery.bundle,
    update,
    secretKeys: secrets.keys,
    ...installationOf(hosts, recovery, request.from !== undefined),
    // The plan has no step if zkops.yaml stays as it is, and then there is nothing to undo.
    inventoryUndo: inventory.plan.steps.map(() => inventory.plan.undo),
  }
  const deployment = await deploymentOf(data, target, work, { mayRun: false })
  const job: Job = {
    ...source.plan,
    ...deployment,
    phases: [
      phase('stage', sitesName(servers), `${tree.detail}; acceptedEpoch ${accepted}`, stage),
      ...stopSurvivorPhases(hosts, source, serverWork(target, install)),
      ...deployment.phases,
    ],
    notes: [...recoveryNotes(hosts, recovery), ...network.notes, ...source.notes],
    findings: source.findings,
  }
  return jobChange(job, network.refused, work)
}

/** Lists only the new members. One that takes over a survivor's installation also takes over its entry. */
function inventoryUpdate(target: Target, generated: Recovery['generated']) {
  const renamed = generated.flatMap(({ survivor, installer }) =>
    survivor === undefined ? [] : [[survivor, installer.id] as const],
  )
  const removed = target.servers
    .map(({ id }) => id)
    .filter((id) => !generated.some(({ installer }) => installer.id === id))
  // Discovery gives a member that it cannot confirm an exec that fails. A new member with that id needs the shared one.
  const unconfirmed = target.servers.filter(({ execProblem }) => execProblem !== undefined)
  const reused = unconfirmed.map(({ id }) => id).filter((id) => !removed.includes(id))
  return { servers: listingOf(target)!.entries(generated), removed: [...removed, ...reused], renamed }
}

/** Stops the survivors, and disables those that no new member takes over. */
function stopSurvivorPhases(
  { survivors, inPlace }: RecoveryHosts,
  { isFromSurvivors }: DataSource,
  work: ServerWork,
): readonly Phase[] {
  if (survivors.length === 0) return []
  const stop = stopPhase(survivors, work, { mayRestart: true })
  const run = async (): Promise<void> => {
    await tryMoves(inPlace, work.signal)
    await stop.run()
    await onEach(survivors, (site) => {
      const unit = inPlace.includes(site) ? undefined : unitOf(site.executor)
      const lines = isFromSurvivors ? [call('unchanged', site.files.fingerprint)] : []
      if (unit) lines.push(call('systemctl', 'disable', unit))
      return runOnHost(site, { lines }, work.signal)
    })
  }
  return [{ ...stop, run }]
}
