/*
 * The catalogue of failures that show in one directory: logs (T), snapshots (S), epoch files of members (E), content
 * and limits (V), and directories (C, D). Each entry damages a copy of a real directory.
 */

import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { copyMerged, type DoctorCase, historyOf } from '../oracles/server-start.ts'
import { type CatalogueEntry, entry } from './catalogue-entry.ts'
import { LOGS } from './catalogue-logs.ts'
import { RECORD_ENTRIES } from './catalogue-records.ts'
import { SNAPSHOTS } from './catalogue-snapshots.ts'
import { DamagedDirectory, nodeOffsets, pathsIn } from './damaged-directory.ts'

const OTHERS: readonly CatalogueEntry[] = [
  entry('V4', 'extended types on', () => {}, { flags: ['zookeeper.extendedTypesEnabled=true'] }),
  entry('V6', 'an ephemeral of no session', (d) => {
    const bytes = d.snapshot().bytes
    const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
    d.snapshot().reseal((all) => void all.writeBigInt64BE(0x77n, nodeOffsets(all, path).aclAt + 52))
  }),
  entry('V8', 'an ACL that is missing', (d) => {
    const path = pathsIn(d.snapshot().bytes).at(-1)!
    d.snapshot().reseal((bytes) => void bytes.writeBigInt64BE(42n, nodeOffsets(bytes, path).aclAt))
  }),
  entry('V8', 'access lists of all znodes not there', (d) => {
    const paths = pathsIn(d.snapshot().bytes)
    d.snapshot().reseal((bytes) => {
      for (const path of paths) bytes.writeBigInt64BE(42n, nodeOffsets(bytes, path).aclAt)
    })
  }),
  entry('C2', 'a version-2 inside version-2', (d) => {
    renameSync(d.version2, join(d.dir, 'restored'))
    mkdirSync(d.version2)
    renameSync(join(d.dir, 'restored'), join(d.version2, 'version-2'))
  }),
  entry('C2', 'files beside version-2', (d) => {
    for (const name of readdirSync(d.version2)) renameSync(join(d.version2, name), join(d.dir, name))
  }),
  entry('C2', 'separate log directory', () => {}, { apart: true }),
  entry('C2', 'logs in the directory of snapshots', (d) => writeFileSync(join(d.version2, 'log.1'), ''), {
    apart: true,
  }),
  entry(
    'C2',
    'snapshots in the directory of logs',
    (d) => {
      writeFileSync(join(d.dir, 'logs/version-2/snapshot.0'), '')
    },
    { apart: true },
  ),
  entry(
    'C2',
    'directory of logs empty',
    (d) => {
      for (const name of readdirSync(join(d.dir, 'logs/version-2'))) rmSync(join(d.dir, 'logs/version-2', name))
    },
    { apart: true },
  ),
  entry('C2', 'directory of logs gone', (d) => rmSync(join(d.dir, 'logs/version-2'), { recursive: true }), {
    apart: true,
  }),
]

export const ENTRIES: readonly CatalogueEntry[] = [...LOGS, ...RECORD_ENTRIES, ...SNAPSHOTS, ...OTHERS]

/** Moves the logs to `logs/version-2`, and returns the new dataLogDir. */
export function separateLogDir(directory: DamagedDirectory): string {
  const logs = join(directory.dir, 'logs')
  mkdirSync(join(logs, 'version-2'), { recursive: true })
  for (const name of directory.logs) renameSync(join(directory.version2, name), join(logs, 'version-2', name))
  return logs
}

/** Removes the newest logs until the last one has enough records for every kind of damage. */
export function trimNewest(directory: DamagedDirectory, minRecords: number): void {
  while (directory.logs.length > 2 && directory.log().records().length < minRecords) directory.log().remove()
}

/** Copies a fixture to `dir` and applies the damage of a catalogue entry. */
export function damagedCopy(
  fixture: string,
  { id, what, damage, role, flags = [], apart }: CatalogueEntry,
  dir: string,
): DoctorCase {
  const directory = new DamagedDirectory(copyMerged(fixture, dir))
  trimNewest(directory, role === undefined ? 9 : 1)
  const history = historyOf(dir)
  const logDir = apart ? separateLogDir(directory) : dir
  damage(directory)
  return { name: `${id} ${what}`, role: role ?? 'standalone', dataDir: dir, logDir, flags, history }
}
