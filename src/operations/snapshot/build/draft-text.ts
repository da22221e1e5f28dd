/* Describes a restored tree for the plan that writes it. */

import type { Restored } from '../../../datadir/read/restore.ts'
import { treeTimeMs } from '../../../datadir/read/tree-reach.ts'
import type { SnapshotContent } from '../../../datadir/write/tree-bytes.ts'
import { hex64 } from '../../../support/bigint.ts'
import { plural } from '../../../support/plural.ts'
import { isoTime } from '../../../support/time.ts'
import type { Dropped } from './edits.ts'

/** Summarizes the snapshot. `closedLists` are the lost ACLs, and `proof` says how far the tree is verified. */
export function detailOf(
  { tree, sessions, zxid, closedLists: closedAcls }: SnapshotContent & { readonly closedLists: readonly bigint[] },
  isExact: boolean,
  proof: string,
  droppedSessions: Dropped | undefined,
): string {
  const droppedNote =
    droppedSessions === undefined
      ? ''
      : `, without ${droppedSessions.sessions} sessions and ${droppedSessions.count} ephemeral znodes`
  const aclNote = closedAcls.length === 0 ? '' : ', znodes with lost ACLs restricted to the superuser'
  const counts = `${tree.counts().nodes} znodes, ${plural(sessions.size, 'session')}`
  const point = `${isExact ? 'exactly' : 'as of'} ${hex64(zxid)}`
  return `${counts}, ${point}${droppedNote}${aclNote}; ${proof}`
}

/** Without a log, the newest stat time is only a lower bound: sessions, deletions and ACL changes set no timestamp. */
export function lastTxnText(restored: Restored, zxid: bigint): string {
  const timeMs = treeTimeMs(restored)
  if (timeMs === null) return hex64(zxid)
  return `${hex64(zxid)} ${restored.proof.lastTimeMs === null ? 'at or after' : 'at'} ${isoTime(timeMs)}`
}
