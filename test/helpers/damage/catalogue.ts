/*
 * The failures that one directory shows: logs (T), snapshots (S), epoch files of members (E), content and limits (V),
 * directories (C, D). Each is a way to damage a copy of a real directory.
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
  entry('V6', 'an ephemeral of no session', (v) => {
    const bytes = v.snapshot().bytes
    const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
    v.snapshot().reseal((all) => void all.writeBigInt64BE(0x77n, nodeOffsets(all, path).aclAt + 52))
  }),
  entry('V8', 'an access list that is not there', (v) => {
    const path = pathsIn(v.snapshot().bytes).at(-1)!
    v.snapshot().reseal((bytes) => void bytes.writeBigInt64BE(42n, nodeOffsets(bytes, path).aclAt))
  }),
  entry('V8', 'access lists of all znodes not there', (v) => {
    const paths = pathsIn(v.snapshot().bytes)
    v.snapshot().reseal((bytes) => {
      for (const path of paths) bytes.writeBigInt64BE(42n, nodeOffsets(bytes, path).aclAt)
    })
  }),
  entry('C2', 'a version-2 inside version-2', (v) => {
    renameSync(v.version2, join(v.dir, 'restored'))
    mkdirSync(v.version2)
    renameSync(join(v.dir, 'restored'), join(v.version2, 'version-2'))
  }),
  entry('C2', 'files beside version-2', (v) => {
    for (const name of readdirSync(v.version2)) renameSync(join(v.version2, name), join(v.dir, name))
  }),
  entry('C2', 'logs apart', () => {}, { apart: true }),
  entry('C2', 'logs in the directory of snapshots', (v) => writeFileSync(join(v.version2, 'log.1'), ''), {
    apart: true,
  }),
  entry(
    'C2',
    'snapshots in the directory of logs',
    (v) => {
      writeFileSync(join(v.dir, 'logs/version-2/snapshot.0'), '')
    },
    { apart: true },
  ),
  entry(
    'C2',
    'directory of logs empty',
    (v) => {
      for (const name of readdirSync(join(v.dir, 'logs/version-2'))) rmSync(join(v.dir, 'logs/version-2', name))
    },
    { apart: true },
  ),
  entry('C2', 'directory of logs gone', (v) => rmSync(join(v.dir, 'logs/version-2'), { recursive: true }), {
    apart: true,
  }),
]

export const ENTRIES: readonly CatalogueEntry[] = [...LOGS, ...RECORD_ENTRIES, ...SNAPSHOTS, ...OTHERS]

/** Parts a directory: snapshots stay, logs go to `logs/version-2`. */
export function separateLogDir(victim: DamagedDirectory): string {
  const logs = join(victim.dir, 'logs')
  mkdirSync(join(logs, 'version-2'), { recursive: true })
  for (const name of victim.logs) renameSync(join(victim.version2, name), join(logs, 'version-2', name))
  return logs
}

/** Makes the newest log one with enough in it to be damaged in every way. */
export function trimNewest(victim: DamagedDirectory, least: number): void {
  while (victim.logs.length > 2 && victim.log().records().length < least) victim.log().remove()
}

/** Copies a fixture to `dir` and applies the damage of a catalogue entry. */
export function damagedCopy(
  fixture: string,
  { id, what, damage, role, flags = [], apart }: CatalogueEntry,
  dir: string,
): DoctorCase {
  const victim = new DamagedDirectory(copyMerged(fixture, dir))
  trimNewest(victim, role === undefined ? 9 : 1)
  const history = historyOf(dir)
  const logDir = apart ? separateLogDir(victim) : dir
  damage(victim)
  return { name: `${id} ${what}`, role: role ?? 'standalone', dataDir: dir, logDir, flags, history }
}
