/* Examines all members of an ensemble whose data is to be replaced. No data file is transferred. */

import { basename, dirname, resolve } from 'node:path'
import { requireInventory } from '../../change/install/inventory.ts'
import { unfinishedJob } from '../../change/install/job.ts'
import {
  queryServer,
  type ServerWork,
  type ServiceSite,
  serviceRefusal,
  withService,
} from '../../change/install/servers.ts'
import { holdsOnAll, onEach, type Site, siteName } from '../../change/install/site.ts'
import { accessRefusal } from '../../change/member/edit-refusal.ts'
import { unsavedRefusal } from '../../change/member/gates.ts'
import { type HostFiles, inspectHost, nearestEntry } from '../../change/member/host-files.ts'
import { otherEnsembleRefusal } from '../../change/member/join-gates.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import { lockRefusal } from '../../change/restart/sessions.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { isLocalHost } from '../../ensemble/member-host.ts'
import { evidenceOf } from '../../ensemble/stop/observe.ts'
import { judgeStop } from '../../ensemble/stop/verdict.ts'
import { newestList, storedList } from '../../ensemble/stored-membership.ts'
import { requireReachableAfterStop } from '../../ensemble/survey/container.ts'
import { locateDirectories, whyUnknown } from '../../ensemble/survey/locate.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { epochOf } from '../../formats/zxid.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import { type PodHold, podHold } from '../../net/platform/pod-set.ts'
import { type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { platformRefusal } from './hosts.ts'
import { restartEnv } from './verify.ts'

export interface MemberSite extends ServiceSite {
  readonly survey: Survey
  readonly files: HostFiles
  readonly pod: PodHold | undefined
  /** Its response before the survey, or null. */
  readonly answer: MemberResponse | null
}

export interface Members {
  readonly sites: readonly MemberSite[]
  readonly membership: Membership | null
  readonly refused: Refusal | null
  readonly notes: readonly string[]
}

/** Throws `usage`, `refused.*` and the failures of `exec`. */
export async function openSite(server: InventoryServer, work: ServerWork): Promise<MemberSite> {
  const { signal } = work
  if (server.exec === null && !isLocalHost(server.host)) throwIfRefused(platformRefusal([server]))
  const executor = { ...server, reachesStopped: true }
  const { answer } = await queryServer({ executor }, work)
  const isChange = true
  const { survey, dataDir, dataLogDir } = await locateDirectories(executor, signal, isChange)
  const site = { executor, dataDir: resolve('/', dataDir), dataLogDir: resolve('/', dataLogDir ?? dataDir) }
  const [files, pod] = await Promise.all([inspectHost(site, signal), podHold({ ...executor, ...site }, signal)])
  // Logs that stay behind would be replayed on top of the new tree.
  if (dataLogDir === null && !(await keepsLogsInDataDir(site, files, work))) {
    throw new ZkopsError(
      'usage',
      `its dataLogDir is unknown, because ${whyUnknown(survey)}. Set config or dataLogDir in zkops.yaml`,
    )
  }
  const { supervisor, service } = await withService(site, work, answer !== null)
  return { ...site, survey, files, pod, answer, supervisor, service: pod === undefined ? service : undefined }
}

/** A shell test. `$kept` is the undo bundle in dataDir, and old-1-version-2 has the files that were moved into it. */
const BUNDLE_HAS_LOGS = 'ls "$kept"/old-1-version-2/log.*'

/** An unfinished restore has moved the logs into its undo bundle, and a held pod has no zoo.cfg that would tell. */
async function keepsLogsInDataDir(site: Site, files: HostFiles, { target, signal }: ServerWork): Promise<boolean> {
  if (filesIn({ files }, `${site.dataDir}/version-2`).some((name) => name.startsWith('log.'))) return true
  const job = await unfinishedJob(target)
  return job !== undefined && holdsOnAll([site], job.data.bundle, BUNDLE_HAS_LOGS, signal)
}

/** The names of the snapshots and logs in a directory. */
function filesIn({ files }: Pick<MemberSite, 'files'>, directory: string): readonly string[] {
  return [...files.entries.keys()]
    .filter((path) => dirname(path) === directory)
    .map((path) => basename(path))
    .filter((name) => name.startsWith('log.') || name.startsWith('snapshot.'))
}

/** snapshot.0 does not count: it is the empty tree that a new server writes. */
export const holdsData = (site: MemberSite): boolean =>
  [site.dataDir, site.dataLogDir].some((root) =>
    filesIn(site, `${root}/version-2`).some((name) => name !== 'snapshot.0'),
  )

/** The highest epoch that a member has seen. */
export function highestEpoch(sites: readonly MemberSite[]): number {
  const recorded = sites.flatMap(({ survey: { files } }) =>
    [files.acceptedEpoch, files.currentEpoch].map((file) => Number(file?.content)),
  )
  return Math.max(
    0,
    ...recorded.filter(Number.isInteger),
    ...sites.map(({ answer }) => Number(epochOf(answer?.zxid ?? 0n))),
  )
}

/** A stop loses a tree that exists only in memory, and no undo brings it back. */
export function onlyCopyRefusal(
  sites: readonly MemberSite[],
  membership: Membership | null,
  { flags }: Target,
): Refusal | null {
  const evidence = sites.map(({ executor: { id, role }, answer, survey }) => ({
    ...evidenceOf(id, answer, survey),
    votes: role !== 'observer',
  }))
  for (const member of evidence) {
    const verdict = judgeStop(member, evidence, membership)
    if (verdict.answer === 'no' && verdict.isOnlyCopy) {
      return unsavedRefusal(`server ${member.id}`, verdict, `${flags} --member ${member.id}`)
    }
  }
  return null
}

/** Opens each server of the inventory, and collects the errors of the others by id. */
async function openSites(work: ServerWork) {
  const failures = new Map<number, ZkopsError>()
  const tryOpen = (server: InventoryServer) =>
    openSite(server, work).catch((error) => {
      // This rethrows an error that is not a failure of the member.
      nullOnFailure(error)
      failures.set(server.id, error)
      return undefined
    })
  const reachedSites = (await onEach(work.target.servers, tryOpen)).filter((site) => site !== undefined)
  return { reachedSites, failures }
}

/**
 * Opens every server of the membership, or of the inventory if no membership is known. A voter that cannot be examined
 * causes a refusal, and an observer only a note.
 */
export async function openAllMembers(work: ServerWork, acceptLoss: boolean): Promise<Members> {
  const { target, signal } = work
  if (target.servers.length === 0) requireInventory(target)
  const { reachedSites, failures } = await openSites(work)

  const unsaved = onlyCopyRefusal(reachedSites, null, target)
  // A session is a write, which a server without its files may not survive.
  const env = unsaved === null ? await restartEnv(work) : undefined
  const reportedList = env?.observer.first.membership ?? null
  const listOnDisk = newestList(reachedSites.flatMap(({ executor, survey }) => storedList(executor.id, survey) ?? []))
  // The voting view omits the observers, so a stored list is preferred to it.
  const membership = reportedList?.from === 'voting-view' ? (listOnDisk ?? reportedList) : (reportedList ?? listOnDisk)

  const roles = new Map([...(membership?.servers.values() ?? target.servers)].map(({ id, role }) => [Number(id), role]))
  const sites = reachedSites.filter(({ executor }) => roles.has(executor.id))
  const absentIds = [...roles.keys()].filter((id) => !sites.some(({ executor }) => executor.id === id))
  const inventoryServers = target.servers.filter(({ id }) => roles.has(id))
  const absentVoters = absentIds.filter((id) => roles.get(id) !== 'observer')
  const lossRefusal = acceptLoss ? null : unsaved
  const refused =
    contradictionRefusal(absentIds.flatMap((id) => failures.get(id) ?? [])) ??
    lossRefusal ??
    absentRefusal(absentVoters, failures, inventoryServers) ??
    sites.map((site) => siteRefusal(site, sites, reportedList)).find(Boolean) ??
    (env === undefined ? null : await lockRefusal(env))
  if (refused === null) {
    await onEach(sites, async ({ executor, survey, service }) => {
      if (service) await requireReachableAfterStop(executor, survey, signal)
    })
  }

  const notes = absentIds.map(
    (id) =>
      `observer ${id} cannot be reached, and keeps its old data. When its host is back, run: zkops data repair${target.flags} --member ${id} --remedy data.resync`,
  )
  return { sites, membership, refused, notes }
}

type Failure = Pick<ZkopsError, 'code' | 'message' | 'hint'>

function withHint(why: string, failures: readonly Failure[]): string {
  const hint = failures.find((failure) => failure.hint !== undefined)?.hint
  return hint === undefined ? why : `${why}. ${hint.replace(/\.$/, '')}`
}

/** Unlike an observer that cannot be reached, one with wrong paths would keep serving the old data. Pure. */
export function contradictionRefusal(failures: readonly Failure[]): Refusal | null {
  const conflicts = failures.filter(({ code }) => code === 'refused.directories')
  if (conflicts.length === 0) return null
  return refusal('directories', withHint(conflicts.map(({ message }) => message).join('; '), conflicts))
}

/** A voter that keeps its old data could win an election with it. Pure. */
export function absentRefusal(
  voters: readonly number[],
  failures: ReadonlyMap<number, Failure>,
  inventoryServers: readonly InventoryServer[],
): Refusal | null {
  if (voters.length === 0) return null
  const reasons = voters.map((id) => {
    const executor = inventoryServers.find((server) => server.id === id)
    return executor === undefined
      ? `server ${id} is not in zkops.yaml`
      : `${siteName({ executor })} cannot be examined: ${failures.get(id)?.message}`
  })
  const why = `every voter must get the new data, but ${reasons.join('; ')}`
  const causes = voters.flatMap((id) => failures.get(id) ?? [])
  return refusal('unreachable', withHint(why, causes))
}

/** `membership` is the one that the running members report. Pure. */
export function siteRefusal(
  site: MemberSite,
  allSites: readonly MemberSite[],
  membership: Membership | null,
): Refusal | null {
  const { executor, dataDir, files, survey, pod } = site
  const firstAtPlace = allSites.find(
    (other) => other.survey.identity === survey.identity && other.files.realDataDir === files.realDataDir,
  )!
  if (firstAtPlace !== site && containerOf(executor) === undefined) {
    return refusal(
      'wrong-member',
      `exec reaches the same host and dataDir for ${siteName(firstAtPlace)} and ${siteName(site)}`,
    )
  }
  if (files.problem !== undefined) return refusal('executor', `${files.problem} on ${siteName(site)}`)
  const ownerUid = nearestEntry(files, `${dataDir}/version-2`)?.uid
  const isRoot = files.uid === 0
  const isOtherUser = !isRoot && files.uid !== survey.user?.uid && files.uid !== ownerUid
  if (files.denied.length > 0 || isOtherUser) {
    return accessRefusal({ host: site, files, survey }, files.denied[0] ?? dataDir)
  }
  return (
    leaseRefusal(files, dataDir) ??
    otherEnsembleRefusal({ membership }, executor.id, storedList(executor.id, survey)) ??
    (pod === undefined ? serviceRefusal(site) : null)
  )
}
