/*
 * The ids of this user's latest sessions. A server logs them like those of any client, so only this record tells
 * "zkops logs" which session notices are its own. Without the record, those notices are shown.
 */

import { appendFileSync, readFileSync, renameSync, statSync } from 'node:fs'
import { hex64 } from './bigint.ts'
import { cacheDirectory } from './cache-directory.ts'
import { attempt } from './errors.ts'

/** A file of this size has about 3,400 ids. It then replaces the older one. */
const MAX_BYTES = 64 << 10

function recordFiles(): readonly string[] {
  const directory = cacheDirectory(false)
  return directory === undefined ? [] : [`${directory}/zkops-sessions`, `${directory}/zkops-sessions.1`]
}

/** Never throws. */
export function recordOwnSession(id: bigint): void {
  const [file, olderFile] = recordFiles()
  if (file === undefined) return
  attempt(() => {
    appendFileSync(file, `${hex64(id)}\n`, { mode: 0o600 })
    if (statSync(file).size > MAX_BYTES) renameSync(file, olderFile!)
  })
}

/** The ids are written as servers log them. Never throws. */
export function ownSessions(): ReadonlySet<string> {
  return new Set(recordFiles().flatMap((file) => attempt(() => readFileSync(file, 'latin1').split('\n')) ?? []))
}
