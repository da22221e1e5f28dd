/* Examines all members of an ensemble whose data is to be replaced. No data file is transferred. */

import { requireInventory } from '../../change/install/inventory.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { onEach } from '../../change/install/site.ts'
import { lockRefusal } from '../../change/restart/sessions.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { newestList, storedList } from '../../ensemble/stored-membership.ts'
import { epochOf } from '../../formats/zxid.ts'
import { requireReachableAfterStop } from '../../hosts/survey/container.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { Refusal } from '../../support/change.ts'
import { rethrowIfFatal, type ZkopsError } from '../../support/errors.ts'
import { absentRefusal, contradictionRefusal, onlyCopyRefusal, siteRefusal } from './member-refusals.ts'
import { type MemberSite, openSite } from './member-site.ts'
import { restartEnv } from './verify.ts'

export interface Members {
  readonly sites: readonly MemberSite[]
  readonly membership: Membership | null
  readonly refused: Refusal | null
  readonly notes: readonly string[]
}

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

/** Opens each server of the inventory, and collects the errors of the others by id. */
export async function openSites(work: ServerWork) {
  const failures = new Map<number, ZkopsError>()
  const tryOpen = (server: InventoryServer) =>
    openSite(server, work).catch((error) => {
      rethrowIfFatal(error)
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

  const unsaved = onlyCopyRefusal(reachedSites, null)
  // A session is a write, which a server without its files may not survive.
  const env = unsaved === null ? await restartEnv(work) : undefined
  const reportedList = env?.observer.first.membership ?? null
  const membership = chooseMembership(reportedList, reachedSites)
  const { sites, absentIds, absentVoters, inventoryServers } = attendanceOf(membership, reachedSites, target)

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
      `observer ${id} cannot be reached, and keeps its old data. When its host is back, run: zkops data repair --member ${id} --remedy data.resync`,
  )
  return { sites, membership, refused, notes }
}

/** Prefers the list that the servers report to the one on their disks, unless it omits the observers. */
function chooseMembership(reportedList: Membership | null, sites: readonly MemberSite[]): Membership | null {
  const listOnDisk = newestList(sites.flatMap(({ executor, survey }) => storedList(executor.id, survey) ?? []))
  if (reportedList === null) return listOnDisk
  const omitsObservers = reportedList.from === 'voting-view'
  return omitsObservers ? (listOnDisk ?? reportedList) : reportedList
}

/** Which members were examined. Servers outside the membership appear in none of the lists. */
interface Attendance {
  readonly sites: readonly MemberSite[]
  /** The voters and observers that were not examined. */
  readonly absentIds: readonly number[]
  readonly absentVoters: readonly number[]
  readonly inventoryServers: readonly InventoryServer[]
}

function attendanceOf(membership: Membership | null, reachedSites: readonly MemberSite[], target: Target): Attendance {
  const members = membership === null ? target.servers : [...membership.servers.values()]
  const roles = new Map(members.map(({ id, role }) => [Number(id), role]))
  const reachedIds = new Set(reachedSites.map(({ executor }) => executor.id))
  const absentIds = [...roles.keys()].filter((id) => !reachedIds.has(id))
  return {
    sites: reachedSites.filter(({ executor }) => roles.has(executor.id)),
    absentIds,
    absentVoters: absentIds.filter((id) => roles.get(id) !== 'observer'),
    inventoryServers: target.servers.filter(({ id }) => roles.has(id)),
  }
}
