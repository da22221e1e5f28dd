/* Compares a backup with the members on which it is to be installed: its origin, their loss, and their readiness. */

import type { Position } from '../../backup/format.ts'
import { siteName } from '../../change/install/site.ts'
import type { Ensemble } from '../../config/ensemble.ts'
import { flagOf, type RequiredProperty } from '../../datadir/write/server-needs.ts'
import { epochOf } from '../../formats/zxid.ts'
import { nextStartOf, propertiesOf } from '../../hosts/survey/next-start.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import { maxOf } from '../../support/bigint.ts'
import { type Loss, type Refusal, refusal } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import type { MemberSite } from '../install/member-site.ts'

/** Covers the small files and the undo bundle. */
const OVERHEAD_BYTES = 1 << 20

/** Names the servers whose files were backed up, and the members that the restored tree lists. Pure. */
export function originNote(
  positions: readonly Position[],
  timeline: number,
  storedMembership: Ensemble | null,
): string {
  const sources = positions
    .filter((position) => position.timeline === timeline)
    .map(({ id, source }) => (id === undefined ? source : `server ${id} (${source})`))
  const members = [...(storedMembership?.servers.values() ?? [])].map(
    ({ id, addresses }) => `${id}=${addresses[0]?.host}`,
  )
  const from = [...new Set(sources)].sort().join(', ') || 'servers that the repository does not record'
  return `the backup was taken from ${from}${members.length === 0 ? '' : `; its members were ${members.join(', ')}`}`
}

/**
 * Adds the members' own data to `backupLoss`, which has the backed-up transactions after the restored `zxid`. If the
 * backup is of other members (`isForeign`), or no member has reached `zxid`, the zxids cannot be compared, and the
 * members' whole tree counts as lost.
 */
export function lossOnMembers(
  backupLoss: Loss,
  zxid: bigint,
  answers: readonly MemberResponse[],
  isForeign: boolean,
): Loss {
  const servedZxids = answers.flatMap((answer) => answer.zxid ?? [])
  if (isForeign || servedZxids.every((servedZxid) => servedZxid < zxid)) {
    const znodes = Math.max(0, ...answers.map((answer) => answer.metrics.get('znode_count') ?? 0))
    const size = znodes === 0 ? '' : ` of ${plural(znodes, 'znode')}`
    return { ...backupLoss, uncounted: `the members' whole tree${size}, which stays in the undo bundles` }
  }
  const lastBackedUpZxid = backupLoss.lastZxid ?? zxid
  const lastZxid = [...servedZxids, lastBackedUpZxid].reduce(maxOf)
  const uncounted = 'later writes on the members; all stay in the undo bundles'
  if (lastZxid <= lastBackedUpZxid) return { ...backupLoss, uncounted }
  // Zxids are consecutive only within an epoch, so transactions cannot be counted across epochs.
  const txns = epochOf(lastZxid) === epochOf(zxid) ? Number(lastZxid - zxid) : 0
  return { ...backupLoss, txns, firstZxid: backupLoss.firstZxid ?? zxid + 1n, lastZxid, uncounted }
}

/** Refuses a member that has no space for the tree, or whose settings would not load it. Pure. */
export function restoreRefusal(
  site: MemberSite,
  bytes: number,
  requiredProperties: readonly RequiredProperty[],
): Refusal | null {
  const { dataDir, dataLogDir } = site.survey
  // A server writes a second snapshot when it starts.
  const snapshotBytes = 2 * bytes
  return (
    spaceRefusal(site, dataDir, snapshotBytes + OVERHEAD_BYTES) ??
    spaceRefusal(site, dataLogDir, OVERHEAD_BYTES) ??
    configRefusal(site, requiredProperties)
  )
}

/** A directory whose free space is unknown is accepted. */
function spaceRefusal(
  site: MemberSite,
  directory: MemberSite['survey']['dataDir'],
  neededBytes: number,
): Refusal | null {
  const freeBytes = directory?.disk?.freeBytes ?? neededBytes
  const why = `${directory?.path} on ${siteName(site)} has no space for the restored tree. Enlarge the volume, or free space with zkops data purge`
  return freeBytes < neededBytes ? refusal('disk', why, { neededBytes, freeBytes }) : null
}

function configRefusal(site: MemberSite, requiredProperties: readonly RequiredProperty[]): Refusal | null {
  const { executor, survey } = site
  const nextStart = nextStartOf(executor.id, survey)
  const isConfigUnknown = typeof nextStart === 'string'
  if (isConfigUnknown) {
    // Only a file that is known to be missing is refused. A container may generate its configuration when it starts.
    if (containerOf(executor) || survey.files.config?.status !== 'missing') return null
    return refusal('config', `${siteName(site)} has no configuration: ${nextStart}`)
  }

  const properties = propertiesOf(nextStart)
  // A numeric requirement, such as jute.maxbuffer, is a minimum.
  const isSatisfied = ({ name, value }: RequiredProperty): boolean =>
    properties.get(name) === value || Number(properties.get(name)) >= Number(value)
  const missingProperty = requiredProperties.find((property) => !isSatisfied(property))
  if (missingProperty === undefined || !survey.flagsComplete) return null
  return refusal('config', `${siteName(site)} must run with ${flagOf(missingProperty)}: ${missingProperty.why}`)
}
