/* Ledger metadata. The values are synthetic; test/apps/pulsar.slow.test.ts decodes those of real bookies. */
import { expect, test } from 'vitest'
import { decodePayload } from '../../../src/formats/payload/decode.ts'
import { parseTextMessage } from '../../../src/formats/payload/protobuf-text.ts'
import { secretIn } from '../../../src/formats/payload/secrets.ts'
import { ledgerMetadata } from '../../helpers/builders/ledger.ts'

const PATH = Buffer.from('/ledgers/00/0000/L0001')
const HEADER = 'BookieMetadataFormatVersion\t'
const VERSION_1 = Buffer.from(`${HEADER}1\n2\n2\n500\n0\ta:3181\tb:3181\n10\tc:3181\tb:3181\n19\tCLOSED`)
const VERSION_2 = Buffer.from(`${HEADER}2
quorumSize: 2
ensembleSize: 2
length: 500
lastEntryId: 19
state: CLOSED
segment {
  ensembleMember: "a:3181"
  ensembleMember: "b:3181"
  firstEntryId: 0
}
segment { ensembleMember: "c:3181" ensembleMember: "b:3181" firstEntryId: 10 }
password: ""
customMetadata {
  key: "pulsar/managed-ledger"
  value: "t/n/persistent/\\303\\251%2F\\"+x"
}
`)
const segments = [
  ['a:3181', 'b:3181'],
  ['c:3181', 'b:3181'],
]
const VERSION_3 = ledgerMetadata({ segments, managedLedger: 't/n/persistent/é%2F"+x' })

test.each([
  [1, VERSION_1, null],
  [2, VERSION_2, 'persistent://t/n/é/" x'],
  [3, VERSION_3, 'persistent://t/n/é/" x'],
])('version %i is decoded and is not a secret without a password', (formatVersion, data, topic) => {
  expect(decodePayload(PATH, data)).toMatchObject({
    message: 'LedgerMetadata',
    value: {
      formatVersion,
      state: 'CLOSED',
      topic,
      bookies: ['a:3181', 'b:3181', 'c:3181'],
      segments: segments.map((bookies, i) => ({ firstEntryId: 10 * i, bookies })),
      lastEntryId: 19,
      password: null,
    },
  })
  expect(secretIn(PATH, data)).toBeUndefined()
})

test('a password in the text format is a secret', () => {
  const data = Buffer.from(VERSION_2.toString().replace('password: ""', 'password: "\\000"'))
  expect(secretIn(PATH, data)).toBe('a BookKeeper ledger password')
})

test.each(['a {', '}', 'a: "b', 'a', 'a: 1 }', 'a: {{}}'])('%j is not in the text format', (text) => {
  expect(parseTextMessage(Buffer.from(text))).toBeNull()
})

test.each([VERSION_1, VERSION_2, VERSION_3])('no damage to version %# makes the decoder throw', (data) => {
  for (let at = HEADER.length; at < data.length; at++) {
    const damaged = [0x22, 0x7b, 0xff].map((byte) => Buffer.from(data).fill(byte, at, at + 1))
    for (const one of [...damaged, data.subarray(0, at)]) expect(decodePayload(PATH, one)).toHaveProperty('kind')
  }
})
