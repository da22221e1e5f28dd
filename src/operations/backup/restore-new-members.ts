/*
 * `backup restore --install --server`: a repository as the source of the installation of `recover apply`. The old members
 * that can be reached are stopped, and lend their settings. The operator confirms that the others are fenced.
 */

import { dirname, join } from 'node:path'
import type { Catalog } from '../../backup/catalog.ts'
import { membershipIn, originFindings } from '../../backup/origin.ts'
import { bundleId } from '../../change/files/undo-bundle.ts'
import { requireInventory } from '../../change/install/inventory.ts'
import { idOfSite, onEach } from '../../change/install/site.ts'
import { lockRefusal } from '../../change/restart/sessions.ts'
import type { FoundTarget } from '../../config/inventory/target.ts'
import { splitServerList } from '../../config/profiles/members.ts'
import { releaseFor } from '../../config/release.ts'
import { emptyPlan, refusedChange, throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { remoteSource } from '../config/joiner/remote-source.ts'
import { platformRefusal } from '../install/host-refusals.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import { contradictionRefusal, onlyCopyRefusal, siteRefusal } from '../install/member-refusals.ts'
import type { MemberSite } from '../install/member-site.ts'
import { highestEpoch, openSites } from '../install/members.ts'
import { restartEnv } from '../install/verify.ts'
import type { JobChange } from '../member/rehearse.ts'
import { continuedRecovery } from '../recover/deployment.ts'
import { impliedRelease } from '../recover/draft.ts'
import { requireFenced, unstoppableRefusal } from '../recover/fence.ts'
import { generateMembers } from '../recover/generate.ts'
import { type SurvivingServer, type WantedMembers, wantedMembers } from '../recover/members.ts'
import { type DataSource, planNewEnsemble } from '../recover/new-ensemble.ts'
import type { RestoreOptions } from './restore.ts'
import { originNote } from './restore-checks.ts'
import { installLoss, withTreeForMembers } from './restore-install.ts'
import { serverEntryOf, settingsFindings } from './restore-layout.ts'
import { restoreParts } from './restore-parts.ts'
import type { RestoredTree } from './restored-tree.ts'

type Options = Omit<RestoreOptions, 'output'>

const KIND = 'backup restore'

interface Destination extends FoundTarget {
  readonly key: string
  readonly survivors: readonly MemberSite[]
  readonly wanted: WantedMembers
  readonly install: InstallOptions
  /** The release that the user has specified. */
  readonly zookeeper: string | undefined
}

/** Plans the restore, and passes it to `use`. Throws `usage`, `input.*` and `refused.*`. */
export async function withRestoreOnNewMembers<T>(
  options: Options,
  install: InstallOptions,
  use: (change: JobChange) => Promise<T>,
): Promise<T> {
  const { target, findings } = install.live
  requireInventory(target)
  const key = requestKey(options)
  const continued = await continuedRecovery(KIND, target, key, install)
  if (continued !== undefined) return use(continued)
  throwIfRefused(platformRefusal(target.servers))

  const survivors = await openSurvivors(install, options.acceptLoss)
  const servers = options.servers.flatMap(splitServerList)
  const models = await onEach(survivors, (site) => survivingServer(site, options.signal))
  const wanted = wantedMembers({ ...options, servers }, models, listingOf(target))
  const destination = { target, findings, key, survivors, wanted, install, zookeeper: options.zookeeper }
  return withTreeForMembers(options, install, survivors, use, (catalog, tree, request) =>
    planRestore(catalog, tree, destination, request),
  )
}

/** Identifies the request in the journal, so that repeating the command continues it. */
function requestKey({ repository, at, timeline, servers, sessions }: Options): string {
  const point = [at.zxid, at.timeMs, at.beforeZxid, at.beforeDelete].map(String)
  return sha256(JSON.stringify([KIND, repository.repo, point, timeline, servers, sessions]))
}

/** A host without a zoo.cfg has been rebuilt, and counts as a new one. Throws `refused.*`. */
async function openSurvivors(install: InstallOptions, acceptLoss: boolean): Promise<readonly MemberSite[]> {
  const { target } = install.live
  const work = serverWork(target, install)
  const { reachedSites, failures } = await openSites(work)
  throwIfRefused(contradictionRefusal([...failures.values()]))
  const survivors = reachedSites.filter(({ survey }) => (survey.files.config?.status ?? 'missing') !== 'missing')
  await requireFenced(target, survivors.map(idOfSite), install, unstoppableRefusal)
  const onlyCopy = onlyCopyRefusal(survivors, null)
  if (!acceptLoss) throwIfRefused(onlyCopy)
  for (const site of survivors) throwIfRefused(siteRefusal(site, survivors, null))
  // A session is a write, which a server without its files may not survive.
  if (onlyCopy === null && survivors.length > 0) throwIfRefused(await lockRefusal(await restartEnv(work)))
  return survivors
}

async function survivingServer(site: MemberSite, signal: AbortSignal): Promise<SurvivingServer> {
  const { executor: server, survey, dataDir, dataLogDir } = site
  const config = survey.files.config!.path
  const source = await remoteSource(server, config, signal)
  if (typeof source === 'string') {
    throw new ZkopsError('input.unreadable', `cannot read the settings of server ${server.id}: ${source}`)
  }
  return { server, source, confDir: dirname(config), dataDir, logDir: dataLogDir === dataDir ? null : dataLogDir }
}

async function planRestore(
  catalog: Catalog,
  restored: RestoredTree,
  { target, findings, key, survivors, wanted, install, zookeeper }: Destination,
  request: RestoreOptions,
): Promise<JobChange> {
  const { fetched, draft } = restored
  const parts = restoreParts(catalog, restored, highestEpoch(survivors), request)
  const release = releaseFor(request.zookeeper ?? wanted.zookeeper ?? impliedRelease(draft))
  const bundle = bundleId(KIND)
  const { generated, refused: configRefusal } = generateMembers(wanted, release, request, draft.required, bundle)
  const base = { ...parts.base, ensemble: target.ensemble }
  const allFindings = [...findings, ...fetched.findings, ...draft.findings, ...settingsFindings(wanted)]
  const refused = draft.refused ?? parts.epoch!.refused ?? configRefusal
  if (refused !== null) return refusedChange(emptyPlan(KIND, base), refused, allFindings)

  const members = generated.map(serverEntryOf)
  const survivorIds = survivors.map(idOfSite)
  const storedMembership = await membershipIn(draft.content, request.signal)
  const originWarnings = originFindings(storedMembership, wanted.survivors[0]?.source.members[0]?.ensemble ?? null)
  const source: DataSource = {
    key,
    plan: { kind: KIND, base, loses: installLoss(parts, survivors, originWarnings.length > 0) },
    notes: [originNote(catalog.facts.positions, fetched.timeline, storedMembership), ...parts.notes],
    findings: [...allFindings, ...originWarnings],
    dataFiles: parts.files,
    snapshot: join(request.output, 'version-2', draft.name),
    isFromSurvivors: false,
    write: () => parts.write(members, [{ subdirectory: '', files: [] }]),
    requireFenced: () => requireFenced(target, survivorIds, install, unstoppableRefusal),
  }
  const lost = target.servers.map(({ id }) => id).filter((id) => !survivorIds.includes(id))
  const recovery = { generated, members, tree: draft, release, bundle, accepted: parts.epoch!.accepted, lost }
  const change = await planNewEnsemble(recovery, source, { target, survivors }, { ...request, zookeeper }, install)
  return { ...change, typed: target.ensemble }
}
