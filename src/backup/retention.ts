/* Determines the oldest snapshot that a timeline must keep for the retention period to stay restorable. */
import { DAY_MS } from '../support/duration.ts'
import { isCode } from '../support/errors.ts'
import { checkObject } from './download.ts'
import type { SnapshotEntry } from './format.ts'
import type { History } from './history.ts'
import type { Repository } from './repository.ts'
import { positionAt } from './time-position.ts'

/** An object without a manifest may belong to a running backup. It is deleted only once it is this old. */
export const ORPHAN_GRACE_MS = DAY_MS

export interface RetentionResult {
  /** The oldest snapshot that is needed; undefined if nothing can expire. */
  readonly snapshot: SnapshotEntry | undefined
  /** The errors of snapshots that were skipped. */
  readonly damage: readonly string[]
}

/**
 * Finds the newest intact snapshot from which the state at `cutoffMs`, and with it every later one, is restorable.
 * Snapshots after `limitZxid` are not considered.
 */
export async function oldestNeededSnapshot(
  repository: Repository,
  history: History,
  { cutoffMs, limitZxid }: { readonly cutoffMs: number; readonly limitZxid: bigint },
  signal: AbortSignal,
): Promise<RetentionResult> {
  const damage: string[] = []
  const reader = repository.readable ? repository : undefined
  const { zxid } = await positionAt(history, cutoffMs, reader, signal, Date.now()).catch((error) => {
    if (!isCode(error, 'input.damaged-object')) throw error
    return positionAt(history, cutoffMs, undefined, signal, Date.now())
  })
  for (const { snapshot, fromZxid } of history.bases.toReversed()) {
    const isAfterCutoff = zxid === undefined || fromZxid > zxid
    if (snapshot === null || isAfterCutoff || snapshot.zxid > limitZxid) continue
    try {
      await checkObject(repository, snapshot, signal)
      return { snapshot, damage }
    } catch (error) {
      if (!isCode(error, 'input.damaged-object')) throw error
      damage.push(error.message)
    }
  }
  return { snapshot: undefined, damage }
}
