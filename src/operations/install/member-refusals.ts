/* The reasons not to replace the data of an ensemble. A site is a member with its host and directories. */

import { serviceRefusal } from '../../change/install/servers.ts'
import { siteName } from '../../change/install/site.ts'
import { accessRefusal } from '../../change/member/edit-refusal.ts'
import { unsavedRefusal } from '../../change/member/gates.ts'
import { nearestEntry } from '../../change/member/host-files.ts'
import { otherEnsembleRefusal } from '../../change/member/join-gates.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { evidenceOf } from '../../ensemble/stop/observe.ts'
import { judgeStop } from '../../ensemble/stop/verdict.ts'
import { storedList } from '../../ensemble/stored-membership.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { containerOf } from '../../net/platform/container.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { ZkopsError } from '../../support/errors.ts'
import type { MemberSite } from './member-site.ts'

/** A stop loses a tree that exists only in memory, and no undo brings it back. */
export function onlyCopyRefusal(sites: readonly MemberSite[], membership: Membership | null): Refusal | null {
  const evidence = sites.map(({ executor: { id, role }, answer, survey }) => ({
    ...evidenceOf(id, answer, survey),
    votes: role !== 'observer',
  }))
  for (const member of evidence) {
    const verdict = judgeStop(member, evidence, membership)
    if (verdict.answer === 'no' && verdict.isOnlyCopy) {
      return unsavedRefusal(member.id, verdict)
    }
  }
  return null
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
      ? `server ${id} is not among the servers of the target`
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
