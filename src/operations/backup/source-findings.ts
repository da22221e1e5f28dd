/* The findings of a timeline, as they concern the member that has just been backed up. */
import type { Catalog } from '../../backup/catalog.ts'
import { type Gap, timelineFindings } from '../../backup/history-findings.ts'
import { epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { Listing } from './source/source.ts'

/**
 * Discarded proposals are normal once the member that logged them has followed the next leader. Until then, it may be
 * in a cloned ensemble that committed them. `oldGaps` were reported by an earlier backup, and are downgraded to notes.
 */
export function sourceFindings(
  catalog: Catalog,
  timeline: number,
  source: string,
  listing: Listing,
  oldGaps: readonly Gap[] = [],
): Finding[] {
  const fileEpochs = [...listing.logs, ...listing.snapshots].map(({ zxid }) => Number(epochOf(zxid)))
  const epoch = Math.max(listing.currentEpoch ?? 0, ...fileEpochs)
  const position = catalog
    .content(timeline)
    .positions.find((stored) => stored.source === source && Number(epochOf(stored.zxid)) === epoch)
  return timelineFindings(catalog, timeline).map((finding) => {
    const isOldGap = finding.code === 'backup.gap' && oldGaps.some(({ afterZxid }) => afterZxid === finding.zxid)
    if (isOldGap) return { ...finding, severity: 'info' }
    if (finding.code !== 'backup.discarded' || position === undefined) return finding
    const { fromZxid, toZxid } = finding.evidence as { fromZxid: bigint; toZxid: bigint }
    if (position.zxid < fromZxid || position.zxid > toZxid) return finding
    const message = `"latest" omits the transactions of ${source} from ${hex64(fromZxid)} on, because the repository has a later epoch that this member has not joined: it was cut off from its ensemble, or a clone has written to this repository`
    const remedy = `Check that the member follows a leader. If a clone has used this repository, back up to a new one; these transactions are restorable with --at ${hex64(position.zxid)} --accept-loss.`
    return { ...finding, severity: 'warning', message, remedy }
  })
}
