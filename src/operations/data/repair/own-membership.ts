/*
 * Reads a member's view of its ensemble from its zoo.cfg or, since 3.5, from its snapshots. This distinguishes the
 * directory's ensemble from another one with the same server ids.
 */
import type { Ensemble } from '../../../config/ensemble.ts'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { configIn } from '../config-znode.ts'
import type { Examination } from '../doctor/doctor.ts'
import type { RepairContext } from './plan.ts'

/** Returns null if no file has the membership. Throws `input.*` if a snapshot cannot be read. */
export async function ownMembership(
  { serverPaths, start }: Examination,
  work: RepairContext,
): Promise<Ensemble | null> {
  const configured = serverPaths.config?.member.ensemble
  if (configured !== undefined && configured.servers.size > 0) return configured
  for (const snapshot of snapshotFilesIn(start.listings.snapshots)) {
    const found = await configIn(snapshot, work)
    if (found !== null) return found
  }
  return null
}
