/*
 * `recover apply --install`: stages the new members' files, stops the survivors, runs each install.sh and starts the
 * members. Once a script has run, a survivor may be gone, so a repeated command continues from the staged files.
 */

import { join } from 'node:path'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import {
  type InventoryUpdate,
  inventoryChange,
  inventoryPhases,
  requireInventory,
  updatedInventory,
} from '../../change/install/inventory.ts'
import { CONTINUED, type Job, type JobData, jobChange, phase, unfinishedJob } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import {
  holdsOnAll,
  inTurn,
  onEach,
  runInstaller,
  STAGE,
  siteName,
  sitesName,
  stageFiles,
} from '../../change/install/site.ts'
import { runOnHost } from '../../change/member/host.ts'
import type { Target } from '../../config/inventory/target.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { type Launch, launchOf } from '../../ensemble/restart/launch.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { idOf, isInQuorum, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { throughExec } from '../../net/remote/command.ts'
import { type Change, LOSES_NOTHING, type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { type InstallPaths, pathsOfInstaller } from '../config/generate/service.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { unitOf } from '../config/joiner/service.ts'
import {
  checkPaths,
  configNameRefusal,
  examineHost,
  factsOf,
  hostNotes,
  hostsRefusal,
  type InstallOptions,
  type NewServer,
  platformRefusal,
  serverWork,
  siteOf,
  startPhase,
} from '../install/hosts.ts'
import { type MemberSite, onlyCopyRefusal, openSite, siteRefusal, stopPhase } from '../install/members.ts'
import type { InstalledTree, Launches } from '../install/proof.ts'
import { moveNotes, moveRefusal, tryMoves } from '../install/rehearse.ts'
import { sampleOf } from '../install/served.ts'
import { verifyInstalled } from '../install/verify.ts'
import { CLIENT_STEP, fenceStep } from './next-steps.ts'
import { type PlannedRecovery, planRecover, type RecoverRequest } from './recover.ts'

interface RecoveryData extends JobData {
  readonly update: InventoryUpdate
  /** `isInPlace`: the host has a survivor's installation, whose service is left as it is. */
  readonly paths: readonly (InstallPaths & { readonly isInPlace: boolean })[]
  readonly tree: InstalledTree
  readonly launches?: Launches
  /** The command that restores zkops.yaml, if it changes. */
  readonly inventoryUndo: readonly string[]
}

const KIND = 'recover apply'

/** Throws `usage` and `input.*`. */
export async function planInstalledRecovery(
  request: RecoverRequest,
  install: InstallOptions,
): Promise<PlannedRecovery> {
  const { target } = await findTargetToChange(install.live)
  requireInventory(target)
  const listing = listingOf(target)!
  const key = sha256(JSON.stringify([request.directories, request.members?.ids, request.servers, request.sessions]))
  const continued = await continuedRecovery(target, key, install)
  if (continued !== undefined) return { change: continued, next: [CLIENT_STEP] }
  throwIfRefused(platformRefusal(target.servers))

  const before = serverWork(target, install)
  const ids = request.members?.ids ?? []
  const survivors = await onEach(
    target.servers.filter(({ id }) => ids.includes(id)),
    (server) => openSite(server, before),
  )
  const requireFenced = async (): Promise<void> =>
    throwIfRefused(fenceRefusal((await observeFound({ target, findings: [] }, install)).overview.members, ids))
  await requireFenced()
  throwIfRefused(
    onlyCopyRefusal(survivors, null, target) ??
      survivors.map((site) => siteRefusal(site, survivors, null)).find(Boolean),
  )
  const output = request.output ?? join((await temporaryDirectory('zkops-recover-')).directory, 'members')
  const { change, recovery } = await planRecover({ ...request, output, stopsSurvivors: true }, target)
  if (recovery === undefined || change.refused !== null) return { change, next: [] }

  const { generated, members, tree, release, bundle, accepted, lost } = recovery
  const renamed = generated.flatMap(({ survivor, installer }) =>
    survivor === undefined ? [] : [[survivor, installer.id] as const],
  )
  const removed = target.servers
    .map(({ id }) => id)
    .filter((id) => !generated.some(({ installer }) => installer.id === id))
  const update = { servers: listing.entries(generated), removed, renamed }
  const snapshotBytes = serializedSize(tree.content.tree)
  const work = serverWork(updatedInventory(target, update).target, install, snapshotBytes)
  throwIfRefused(platformRefusal(work.target.servers))
  const servers = await onEach(generated, ({ installer }) => examineHost(installer, release, true, work))
  const survivorOf = ({ executor }: NewServer): MemberSite | undefined =>
    survivors.find((site) => renamed.some(([from, to]) => from === site.executor.id && to === executor.id))
  const releases = request.zookeeper
    ? [release.name]
    : servers.filter(survivorOf).flatMap((server) => factsOf(server)?.releases ?? [])
  const renumbered = servers.find(
    (server) => (survivorOf(server) ?? server).service?.start.text !== server.service?.start.text,
  )
  const inPlace = servers.flatMap((server) => survivorOf(server) ?? [])
  const inventory = inventoryChange(target, update)
  const unready =
    (renumbered &&
      refusal(
        'id',
        `the commands of ${siteName(survivorOf(renumbered)!)} depend on its id. Keep that id in --server`,
      )) ??
    hostsRefusal(servers, { releases, snapshotBytes }, (server) => (survivorOf(server) ? 'member' : 'empty')) ??
    configNameRefusal(servers, survivors[0]?.survey.files.config?.path ?? 'zoo.cfg') ??
    inPlace.map((site) => moveRefusal(site, snapshotBytes)).find(Boolean) ??
    inventory.refused
  const paths = unready === null ? await checkPaths(servers, work) : { refused: unready, notes: [] }

  const stage = async (): Promise<void> => {
    const failed = (await change.apply()).verified.find(({ ok }) => ok === false)
    if (failed !== undefined) throw new ZkopsError('stopped.verify', `${failed.check}: ${failed.detail}`)
    const epochs = epochTextFiles(tree.content.zxid, accepted).map(({ name, text }) => ({
      name,
      bytes: Buffer.from(text),
    }))
    const snapshot = join(output, String(servers[0]!.executor.id), 'version-2', tree.name)
    await onEach(servers, (server) => stageFiles(server, [...server.installer.files, ...epochs], snapshot, work.signal))
    await requireFenced()
  }
  const stop = stopPhase(survivors, before, true)
  const stopSurvivors = async (): Promise<void> => {
    await tryMoves(inPlace, work.signal)
    await stop.run()
    await onEach(survivors, (site) => {
      const unit = servers.some((server) => survivorOf(server) === site) ? undefined : unitOf(site.executor)
      const lines = [call('unchanged', site.files.fingerprint), ...(unit ? [call('systemctl', 'disable', unit)] : [])]
      return runOnHost(site, { lines }, work.signal)
    })
  }
  const data: RecoveryData = {
    key,
    bundle,
    update,
    paths: servers.map((server) => ({
      ...pathsOfInstaller(server.installer),
      isInPlace: survivorOf(server) !== undefined,
    })),
    tree: { acceptedEpoch: Number(accepted), sample: sampleOf(tree.content), members },
    launches: Object.fromEntries(
      servers.map((server) => [
        server.executor.id,
        expectedLaunch(survivorOf(server)?.survey, survivors[0]?.survey, request.from !== undefined),
      ]),
    ),
    inventoryUndo: inventory.plan.steps.map(() => inventory.plan.undo),
  }
  const deployment = await deploymentOf(data, target, work, false)
  const job: Job = {
    ...change.plan,
    ...deployment,
    phases: [
      phase('stage', sitesName(servers), `${tree.detail}; acceptedEpoch ${accepted}`, stage),
      ...(survivors.length === 0 ? [] : [{ ...stop, run: stopSurvivors }]),
      ...deployment.phases,
    ],
    notes: [
      `Your confirmation states that you have done this: ${fenceStep(lost)}`,
      ...hostNotes(servers.filter((server) => !survivorOf(server))),
      ...moveNotes(inPlace),
      ...paths.notes,
    ],
    findings: change.findings,
  }
  return { change: jobChange(job, paths.refused, work), next: paths.refused === null ? [CLIENT_STEP] : [] }
}

/**
 * A member keeps the user and flags of the survivor on its host. On a new host, where that user may have another uid, it
 * gets those of the `first` survivor. With `hasOtherSettings`, its peers decide the flags. Pure.
 */
export function expectedLaunch(own: Survey | undefined, first: Survey | undefined, hasOtherSettings: boolean): Launch {
  const { user, flags } = launchOf(own ?? first) ?? {}
  const keepsUid = own !== undefined || user === undefined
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
  return running === undefined
    ? null
    : refusal('running-server', `${nameOf(running)} is running. Pass it in --member as a survivor, or fence it`)
}

async function continuedRecovery(target: Target, key: string, install: InstallOptions): Promise<Change | undefined> {
  const earlier = await unfinishedJob<RecoveryData>(target)
  if (earlier?.data.key !== key || !earlier.begun.includes('install')) return undefined
  const { data } = earlier
  const work = serverWork(updatedInventory(target, data.update).target, install)
  const sites = await onEach(data.paths, (paths) => siteOf(paths, work))
  const isPending = `[ ! -e "$kept-undo" ] && { [ -e "$kept/placed" ] || grep -q ${data.bundle} ${STAGE}/install.sh; }`
  if (!(await holdsOnAll(sites, data.bundle, isPending, work.signal))) return undefined
  const plan = { kind: KIND, base: { ensemble: target.ensemble, bundle: data.bundle }, loses: LOSES_NOTHING }
  return jobChange(
    { ...plan, ...(await deploymentOf(data, target, work, true)), notes: [CONTINUED], findings: [] },
    null,
    work,
  )
}

/** The part of the job that needs only the staged files. `target` has the inventory as it is now. */
async function deploymentOf(
  data: RecoveryData,
  target: Target,
  work: ServerWork,
  mayRun: boolean,
): Promise<Pick<Job, 'data' | 'phases' | 'undo' | 'undoCommand' | 'verify'>> {
  // Root runs this copy of install.sh for an undo, so it is not kept in the server's directories.
  const sites = await onEach(data.paths, async (paths) => ({
    ...paths,
    ...(await siteOf(paths, work)),
    script: `/var/backups/zkops-${data.bundle}-${paths.id}.sh`,
  }))
  const install = (site: (typeof sites)[number]) =>
    runInstaller(
      site,
      site.isInPlace ? null : site.unit,
      { before: `install -D -m 600 install.sh ${site.script}` },
      work.signal,
    )
  // After an interruption, a host may have neither the script nor a service to stop.
  const unlessInstalled = ({ executor, script }: (typeof sites)[number], rest = ''): string =>
    throughExec(`test ! -e ${script}${rest}`, executor.exec, executor).text
  const undo = [
    ...sites.flatMap((site) => (site.service ? `{ ${site.service.stop.text} || ${unlessInstalled(site)}; }` : [])),
    ...sites.map((site) => unlessInstalled(site, ` || sh ${site.script} --undo`)),
  ]
  const directories = new Set(data.paths.flatMap(({ confDir, dataDir, logDir }) => [confDir, dataDir, logDir]))
  return {
    data,
    phases: [
      phase(
        'install',
        sitesName(sites),
        `runs install.sh: ${[...directories].join(', ')}; the old files go into ${UNDO_DIRECTORY}`,
        () => inTurn(sites, install),
      ),
      ...inventoryPhases(target, data.update, 'list only the new members'),
      startPhase(sites, work, mayRun),
    ],
    undo: "a printed command stops the new members, and puts back the survivors' files and zkops.yaml",
    undoCommand: [...undo, ...data.inventoryUndo].join(' && '),
    verify: () => verifyInstalled(sites, data, work),
  }
}
