/*
 * Separates two kinds of failed start. With damage, a snapshot or log has lost data. Any other failure is cured by a
 * setting, or leaves the data intact.
 */

import { DAMAGED_LOGS, SHORT_LOGS } from './log-refusals.ts'
import type { Start } from './predict.ts'

/** The refusals of a server that has tried to pick a snapshot, and has loaded none. */
const SNAPSHOT_REFUSALS: ReadonlySet<string> = new Set([
  'data.no-snapshot',
  'data.no-valid-snapshot',
  'data.snapshot-refused',
])

/** The refusals of a server that rejects the length of a log record, or cannot decode the record. */
const RECORD_REFUSALS: ReadonlySet<string> = new Set(['log.length', 'log.undecodable'])

/** Whether the simulated start fails because of damage. False if the server starts. */
export function failsOnDamage(start: Start): boolean {
  if (start.refusal === null) return false
  const { code, file } = start.refusal

  if (SNAPSHOT_REFUSALS.has(code)) {
    // A directory without any snapshot is refused too, but no file in it is damaged.
    const hasRejectedSnapshot = start.picked !== null && start.picked.unloaded.length > 0
    return hasRejectedSnapshot
  }

  if (SHORT_LOGS.has(code)) {
    // The log lacks a complete header. If it is the newest one, it cannot have held transactions.
    const isNewestLog = file === start.logs.at(-1)?.file
    return !isNewestLog
  }

  if (RECORD_REFUSALS.has(code)) {
    // Intact data above jute.maxbuffer fails in the same way as a corrupt record, but only needs a higher limit.
    const exceedsMaxbuffer = start.oversized !== null
    return !exceedsMaxbuffer
  }

  // Missing transactions, and any other corruption of a log, are always damage.
  return code === 'log.gap' || DAMAGED_LOGS.has(code)
}
