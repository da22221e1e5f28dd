/* Keeps a purge from deleting transactions that the ensemble's backups have not read yet. */

import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Loss, type Refusal, refusal } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'

/** A repository that cannot be read from here, or has no backup yet, does not stop the purge. */
export async function unsavedRefusal(
  backup: InventoryBackup | undefined,
  { lastZxid }: Loss,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  if (backup === undefined || lastZxid === null) return undefined
  const { backupStatus } = await import('../../backup/status.ts')
  const status = await backupStatus(backup, signal).catch(nullUnlessFatal)
  if (status == null || status.zxid >= lastZxid) return undefined

  const lack = `the backups in ${backup.repo} end at ${hex64(status.zxid)}, but the purge would delete the transactions up to ${hex64(lastZxid)}`
  return refusal('unsaved', `${lack}. Run "zkops backup create" first, or pass --accept unsaved`)
}
