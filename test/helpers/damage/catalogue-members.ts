/* Failures of a quorum member: its epoch files (E), and damage that affects a member differently. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, empty, entry } from './catalogue-entry.ts'
import { corruptSnapshotChecksums, removeSnapshots } from './catalogue-snapshots.ts'

/** An entry that sets a member's epoch files. `undefined` removes a file. */
const epochs = (
  id: string,
  what: string,
  current: string | undefined,
  accepted: string | undefined,
  tmp: Readonly<Record<string, string>> = {},
) =>
  entry(
    id,
    what,
    (d) => {
      for (const [name, text] of [
        ['currentEpoch', current],
        ['acceptedEpoch', accepted],
      ] as const) {
        if (text === undefined) rmSync(join(d.version2, name), { force: true })
        else d.write(name, text)
      }
      for (const [name, text] of Object.entries(tmp)) d.write(name, text)
    },
    { role: 'quorum' },
  )

export const MEMBER_ENTRIES: readonly CatalogueEntry[] = [
  entry('E0', 'intact', () => {}, { role: 'quorum' }),
  epochs('E1', 'both missing', undefined, undefined),
  epochs('E1', 'currentEpoch missing', undefined, '9'),
  epochs('E1', 'acceptedEpoch missing', '2', undefined),
  epochs('E2', 'currentEpoch empty', '', '9'),
  epochs('E2', 'acceptedEpoch empty', '2', ''),
  epochs('E3', 'hexadecimal', '0x2', '9'),
  epochs('E3', 'trailing blank', '2 ', '9'),
  epochs('E3', 'text', 'two', '9'),
  epochs('E3', 'a leading blank', ' 2', '9'),
  epochs('E3', 'an empty first line', '\n2', '9'),
  epochs('E3', 'too large for a long', '9223372036854775808', '9'),
  epochs('E3', 'a sign', '+2', '+9'),
  epochs('E4', 'trailing newline', '2\n', '9\n'),
  epochs('E4', 'a second line', '2\nnoise', '9\n1'),
  epochs('E4', 'newline of DOS', '2\r\n', '9\r\n'),
  epochs('E5', 'currentEpoch above acceptedEpoch', '5', '2'),
  epochs('E5', 'acceptedEpoch missing below currentEpoch', '5', undefined),
  epochs('E6', 'both below the data', '1', '1'),
  epochs('E6', 'below the data, marker of 3.4', '1', '9', { updatingEpoch: '' }),
  epochs('E6', 'currentEpoch below the data', '1', '9'),
  epochs('E6', 'currentEpoch negative', '-1', '9'),
  epochs('E7', 'below the data, tmp has it', '1', '9', { 'currentEpoch.tmp': '2' }),
  epochs('E7', 'below the data, tmp above acceptedEpoch', '1', '2', { 'currentEpoch.tmp': '3' }),
  epochs('E7', 'below the data, tmp not a number', '1', '9', { 'currentEpoch.tmp': 'x' }),
  epochs('E8', 'below the data, tmp too', '1', '9', { 'currentEpoch.tmp': '1' }),
  epochs('E9', 'below the data, tmp empty', '1', '9', { 'currentEpoch.tmp': '' }),
  epochs('E10', 'stray tmp files', '2', '2', { 'currentEpoch.tmp': '7', 'acceptedEpoch.tmp': '7' }),
  epochs('E11', 'accepted too low, tmp has it', '5', '2', { 'acceptedEpoch.tmp': '5' }),
  epochs('E12', 'acceptedEpoch far ahead', '2', '99'),
  entry('E6', 'currentEpoch ahead of lost data', (d) => d.log().remove(), { role: 'quorum' }),
  entry('T15', 'gap in the newest log of a member', (d) => void d.log().drop(2, 4), { role: 'quorum' }),
  entry('T4', 'flipped bit in a member', (d) => void d.log().flip(d.log().record(2).at + 40), { role: 'quorum' }),
  entry(
    'E1',
    'currentEpoch is a directory',
    (d) => {
      rmSync(join(d.version2, 'currentEpoch'))
      mkdirSync(join(d.version2, 'currentEpoch'))
    },
    { role: 'quorum' },
  ),
  entry('S6', 'no snapshots in a member', removeSnapshots, { role: 'quorum' }),
  entry('S6', 'no snapshots in a member, trusted', removeSnapshots, {
    role: 'quorum',
    flags: ['zookeeper.snapshot.trust.empty=true'],
  }),
  entry('S7', 'all snapshots of a member have a wrong checksum', corruptSnapshotChecksums, { role: 'quorum' }),
  entry('S8', 'a member without version-2', (d) => rmSync(d.version2, { recursive: true }), { role: 'quorum' }),
  entry(
    'S8',
    'an empty member, db.autocreate off, initialize',
    (d) => {
      empty(d)
      writeFileSync(join(d.dir, 'initialize'), '')
    },
    { role: 'quorum', flags: ['zookeeper.db.autocreate=false'] },
  ),
  entry('S8', 'an empty member', empty, { role: 'quorum' }),
  entry('S8', 'an empty member, db.autocreate off', empty, {
    role: 'quorum',
    flags: ['zookeeper.db.autocreate=false'],
  }),
  entry('S1', 'newest snapshot of a member cut', (d) => void d.snapshot().cut(200), { role: 'quorum' }),
]
