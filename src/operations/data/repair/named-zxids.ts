/*
 * Collects the zxids in the names of existing snapshots, and of those that a repair has quarantined since the last
 * start. Another fault may have prevented the start at that time, so the loss of data that was only in such a snapshot
 * was never reported.
 */

import { basename } from 'node:path'
import { listBundles } from '../../../change/files/read-bundles.ts'
import type { Bundle } from '../../../change/files/undo-bundle.ts'
import { snapshotFile } from '../../../datadir/data-files.ts'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { lstatOf } from '../../../io/confirm.ts'
import type { Examination } from '../doctor/examine.ts'

export async function namedZxids(examination: Examination): Promise<readonly bigint[]> {
  const existingZxids = snapshotFilesIn(examination.start.listings.snapshots).map(({ nameZxid }) => nameZxid)
  return [...existingZxids, ...(await quarantinedZxids(examination))]
}

export async function quarantinedZxids({ serverPaths, start }: Examination): Promise<readonly bigint[]> {
  const bundles = await listBundles(serverPaths.dataDir)
  const since = await lastWritten(start, bundles)
  const zxids: bigint[] = []
  for (const { time, kind, entries } of bundles) {
    if (kind !== 'data repair' || Date.parse(time) < since) continue
    for (const { target, old, fresh } of entries) {
      const { nameZxid } = snapshotFile(target)
      const isRemovedFile = fresh === null && old !== null && old.kind !== 'directory'
      if (!isRemovedFile || nameZxid === null || nameZxid < 0n) continue
      if ((await lstatOf(target)) === undefined) zxids.push(nameZxid)
    }
  }
  return zxids
}

/** The time at which a server last wrote a file. Losses from before that start are treated as accepted. */
async function lastWritten({ listings }: Examination['start'], bundles: readonly Bundle[]): Promise<number> {
  const writtenByRepairs = new Set(
    bundles.flatMap(({ entries }) =>
      entries.filter(({ fresh }) => fresh !== null).map(({ target }) => basename(target)),
    ),
  )
  let last = 0
  for (const { path, names } of new Set([listings.snapshots, listings.logs])) {
    for (const name of names ?? []) {
      if (!/^(log|snapshot)\./.test(name) || writtenByRepairs.has(name)) continue
      last = Math.max(last, (await lstatOf(`${path}/${name}`))?.mtimeMs ?? 0)
    }
  }
  return last
}
