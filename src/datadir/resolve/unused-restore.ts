/* Recognizes the output of `backup restore` on which no server has run yet. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { attempt } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { zxidFromName } from '../names.ts'
import { MARKER_NAME, type Store } from './stores.ts'

/** The maximum delay between writing the marker and writing the snapshot, in a restore or a copy of one. */
const MAX_WRITE_DELAY_MS = 1000

/** `log` is a possible dataLogDir, which may show that a server has run. */
export function isUnusedRestore(data: Store, log?: Store): boolean {
  const [zxid, ...otherSnapshots] = data.snapshots
  if (zxid === undefined || otherSnapshots.length > 0 || data.logs.length > 0) return false
  const file = join(data.root, MARKER_NAME)
  const marker = jsonIn(file) as { zxid?: unknown; acceptedEpoch?: unknown } | undefined
  if (marker?.zxid !== `0x${zxid.toString(16)}`) return false

  // A member accepts a new epoch before it logs anything.
  if (data.hasEpochs) return jsonIn(join(data.path, 'acceptedEpoch')) === marker.acceptedEpoch

  // A standalone server writes the snapshot again when it starts, and begins its first log after that zxid.
  const restoredMs = statOf(file)?.mtimeMs ?? 0
  if (modifiedMs(data, 'snapshot', zxid) > restoredMs + MAX_WRITE_DELAY_MS) return false
  const hasLoggedSince = log?.logs.every((first) => first > zxid) && modifiedMs(log, 'log', zxid + 1n) >= restoredMs
  return !hasLoggedSince
}

/** A missing file counts as older than any other. */
function modifiedMs({ path, names }: Store, kind: 'log' | 'snapshot', zxid: bigint): number {
  const name = names.find((entry) => zxidFromName(entry, kind) === zxid)
  if (name === undefined) return -Infinity
  return statOf(join(path, name))?.mtimeMs ?? -Infinity
}

/** Undefined for a file that is missing or damaged. */
function jsonIn(file: string): unknown {
  return statOf(file)?.isFile() ? attempt(() => JSON.parse(readFileSync(file, 'utf8'))) : undefined
}
