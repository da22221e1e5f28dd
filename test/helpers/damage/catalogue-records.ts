/* Transactions that are intact but invalid, appended to the newest log. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import type { TxnBody } from '../../../src/formats/txnlog/types.ts'
import { encodeBody, encodeRecord, encodeTxn } from '../builders/encode.ts'
import { OPEN_ACL, text, txn } from '../builders/log.ts'
import { FIXTURES } from '../fixtures/fixtures.ts'
import { type CatalogueEntry, entry } from './catalogue-entry.ts'
import type { DamagedDirectory } from './damaged-directory.ts'

const creation = (path: string): TxnBody => {
  return { kind: 'create', path: text(path), data: text('x'), acl: OPEN_ACL, ephemeral: false, parentCversion: 1 }
}

/** Appends transactions with the next zxids. */
function append(
  d: DamagedDirectory,
  ...txns: readonly (readonly [type: number, body: TxnBody, trailing?: Uint8Array])[]
): void {
  for (const [type, body, trailing] of txns) {
    const zxid = d.log().zxidOf(-1) + 1n
    d.log().append(encodeRecord(encodeTxn(txn(zxid, type, body, trailing === undefined ? {} : { trailing }))))
  }
}

const deletion = (type: number, path: string): readonly [number, TxnBody] => {
  return [type, { kind: 'delete', path: text(path) }]
}

const sub = (type: number, path: string) => {
  const body = creation(path)
  return { type, data: encodeBody(body), body }
}

const bare: TxnBody = { kind: 'closeSession', paths: null, hasBody: false }
const CLOSE_OFF = { flags: ['zookeeper.closeSessionTxn.enabled=false'] }

const closing = (...paths: readonly string[]): readonly [number, TxnBody] => {
  return [OP.closeSession, { kind: 'closeSession', paths: paths.map(text), hasBody: true }]
}

/** A digest of version 2, as it follows a transaction's body. */
const digest = Buffer.from('000000020000001122334455', 'hex')
const oversizedList = Buffer.from('000000017fffffff00000000', 'hex')

export const RECORD_ENTRIES: readonly CatalogueEntry[] = [
  entry('T17', 'the newest log of another server under the same name', (d) => {
    const directory = join(FIXTURES, '3.5.10/standalone/datalog/version-2')
    d.log().edit(() => readFileSync(join(directory, 'log.49')))
  }),
  entry('T17', 'creations without digests', (d) =>
    append(d, [OP.create, creation('/foreign')], [OP.create, creation('/foreign/a')]),
  ),
  entry('T18', 'a creation without a parent', (d) => append(d, [OP.create, creation('/no/such/parent')])),
  entry('T18', 'a creation without a path', (d) => append(d, [OP.create, creation('')])),
  entry('T18', 'a creation whose path has no slash', (d) => append(d, [OP.create, creation('name')])),
  entry('T18', 'a deletion without a path', (d) => append(d, deletion(OP.delete, ''))),
  entry('T18', 'a creation without a path in a multi', (d) =>
    append(d, [OP.multi, { kind: 'multi', ops: [sub(OP.create, '/m1'), sub(OP.create, ''), sub(OP.create, '/m3')] }]),
  ),
  entry('V1', 'create2 in a multi', (d) =>
    append(d, [
      OP.multi,
      { kind: 'multi', ops: [sub(OP.create, '/m1'), sub(OP.create2, '/m2'), sub(OP.create, '/m3')] },
    ]),
  ),
  entry('V7', 'a creation of an existing znode', (d) =>
    append(d, [OP.create, creation('/twice')], [OP.create, creation('/twice')]),
  ),
  entry('V7', 'a deletion of a missing znode', (d) => append(d, deletion(OP.delete, '/never'))),
  entry('V7', 'setData and setACL of a missing znode', (d) =>
    append(
      d,
      [OP.setData, { kind: 'setData', path: text('/never'), data: text('x'), version: 1 }],
      [OP.setACL, { kind: 'setACL', path: text('/never'), acl: OPEN_ACL, version: 1 }],
    ),
  ),
  entry('V7', 'a value for the root', (d) =>
    append(d, [OP.setData, { kind: 'setData', path: text('/'), data: text('x'), version: 1 }]),
  ),
  entry('V7', 'an error', (d) => append(d, [OP.error, { kind: 'error', code: -101 }])),
  entry('V5', 'a closeSession with a digest alone', (d) => append(d, [OP.closeSession, bare, digest])),
  entry('V5', 'a closeSession with an impossible list', (d) => append(d, [OP.closeSession, bare, oversizedList])),
  entry(
    'V5',
    'a closeSession with an impossible list, closeSessionTxn off',
    (d) => append(d, [OP.closeSession, bare, oversizedList]),
    CLOSE_OFF,
  ),
  entry('V5', 'a closeSession with two paths', (d) =>
    append(d, [OP.create, creation('/c1')], [OP.create, creation('/c2')], closing('/c1', '/c2')),
  ),
  entry(
    'V5',
    'a closeSession with two paths, closeSessionTxn off',
    (d) => append(d, [OP.create, creation('/c1')], [OP.create, creation('/c2')], closing('/c1', '/c2')),
    CLOSE_OFF,
  ),
  entry('V5', 'closeSessionTxn off', () => {}, CLOSE_OFF),
]
