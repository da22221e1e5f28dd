/* Files and directories without read or write permission (D). Root needs `UNPRIVILEGED` for these to have an effect. */
import { chmodSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, entry } from './catalogue-entry.ts'

export const MEMBER_PERMISSION_ENTRIES: readonly CatalogueEntry[] = [
  entry('D3', 'currentEpoch is not readable', (d) => chmodSync(join(d.version2, 'currentEpoch'), 0), {
    role: 'quorum',
  }),
  entry('D3', 'acceptedEpoch is not readable', (d) => chmodSync(join(d.version2, 'acceptedEpoch'), 0), {
    role: 'quorum',
  }),
  entry(
    'D3',
    'currentEpoch below the data, tmp is not readable',
    (d) => {
      d.write('currentEpoch', '1')
      d.write('currentEpoch.tmp', '2')
      chmodSync(join(d.version2, 'currentEpoch.tmp'), 0)
    },
    { role: 'quorum' },
  ),
]

export const PERMISSION_ENTRIES: readonly CatalogueEntry[] = [
  entry('D3', 'a log that is not opened is not readable', (d) => chmodSync(d.log(d.logs.length - 1).file, 0)),
  entry('D3', 'directory of logs is not listable', (d) => chmodSync(join(d.dir, 'logs/version-2'), 0o300), {
    apart: true,
  }),
  entry('D2', 'directory of logs is not writable', (d) => chmodSync(join(d.dir, 'logs/version-2'), 0o500), {
    apart: true,
  }),
  entry('D2', 'version-2 missing in a read-only directory', (d) => {
    rmSync(d.version2, { recursive: true })
    chmodSync(d.dir, 0o500)
  }),
  entry('D3', 'a log that is not readable', (d) => chmodSync(d.log().file, 0)),
  entry('D3', 'newest snapshot is not readable', (d) => chmodSync(d.snapshot().file, 0)),
  entry('D3', 'no snapshot is readable', (d) => {
    for (let i = 0; i < d.snapshots.length; i++) chmodSync(d.snapshot(i).file, 0)
  }),
  entry('D3', 'the snapshot before a truncated one is not readable', (d) => {
    d.snapshot().cut(100)
    chmodSync(d.snapshot(1).file, 0)
  }),
  entry('D3', 'version-2 is not listable', (d) => chmodSync(d.version2, 0o300)),
  entry('D2', 'version-2 is not writable', (d) => chmodSync(d.version2, 0o500)),
]
