import { expect, test } from 'vitest'
import { juteWriter } from '../../../src/formats/jute/writer.ts'
import { AFTER_DATA_BYTES } from '../../../src/formats/snapshot/node.ts'
import { hasControls, nodeEnd, plausiblePath, plausibleStat } from '../../../src/formats/snapshot/plausible.ts'
import { writeNode } from '../../helpers/builders/encode.ts'
import { type NodeOptions, node } from '../../helpers/builders/snapshot.ts'

/** Between bytes that would change the answer if they counted. */
const isPath = (bytes: Buffer) => plausiblePath(Uint8Array.of(0, ...bytes, 0x80), 1, 1 + bytes.length)

function stored(options: NodeOptions): DataView {
  const writer = juteWriter()
  writeNode(writer, node('/a', options))
  return new DataView(Uint8Array.from(writer.result()).buffer)
}

test.each(['/a', '/a/b', '/ ~', '/...', '/.a/a.', '/\u00a0\u07ff', '/\u0800/\uffef', '/\u{10000}\u{10ffff}'])(
  '%j is a path',
  (path) => {
    expect(isPath(Buffer.from(path))).toBe(true)
  },
)

test.each([
  ...['', '/', 'ab', '/a/', '//a', '/a//b', '/.', '/a/../b', '/a\x1f', '/\x7f'],
  ...['/\x80', '/\xc1\x80', '/\xc3', '/\xc3a', '/\xe0\xa0', '/\xe0\xa0\xc0', '/\xf0\x90\x80', '/\xf5\x80\x80\x80'],
])('the bytes %j are not a path', (path) => {
  expect(isPath(Buffer.from(path, 'latin1'))).toBe(false)
})

test('detects control characters in part of a path', () => {
  const has = (byte: number) => hasControls(Uint8Array.of(0, 0x61, byte, 0), 1, 3)
  expect([0x1f, 0x20, 0x7e, 0x7f, 0x80].map(has)).toEqual([true, false, false, true, false])
})

test.each<[string, NodeOptions, NodeOptions]>([
  ['the open list', { aclRef: -1n }, { aclRef: -2n }],
  ['the first list', { aclRef: 1n }, { aclRef: 0n }],
  ['a list that came later', { aclRef: 2n ** 24n + 4096n }, { aclRef: 2n ** 24n + 4097n }],
  ['the upper word of a list', { aclRef: 2n }, { aclRef: 2n ** 32n + 2n }],
  ['ctime', { ctimeMs: 2n ** 43n - 1n }, { ctimeMs: 2n ** 43n }],
  ['mtime', { mtimeMs: 2n ** 43n - 1n }, { mtimeMs: 2n ** 43n }],
  ['a time before 1970', { mtimeMs: 0n }, { mtimeMs: -1n }],
  ['the epoch of mzxid', { mzxid: 7n << 32n }, { mzxid: 8n << 32n }],
  ['the epoch of pzxid', { pzxid: 7n << 32n }, { pzxid: 8n << 32n }],
  ['mzxid and czxid', { mzxid: 1n << 32n }, { mzxid: 0n }],
  ['pzxid and czxid', { pzxid: 2n }, { czxid: 1n << 32n, mzxid: 1n << 32n }],
])('plausibility of a stat: %s', (_case, possible, impossible) => {
  const bounds = { maxLength: 10, maxEpoch: 7, lastAcl: 2 ** 24 }
  const views = [possible, impossible].map(stored)
  expect(views.map((view) => plausibleStat(view, view.byteLength - AFTER_DATA_BYTES, bounds))).toEqual([true, false])
})

test('computes the end of a znode', () => {
  for (const data of [null, '', 'abc']) expect(nodeEnd(stored({ data }), 0, 2, 3)).toBe(stored({ data }).byteLength)
  const view = stored({ data: 'abcd' })
  expect(nodeEnd(view, 0, 2, 3)).toBeUndefined()
  view.setInt32(6, -2)
  expect(nodeEnd(view, 0, 2, 3)).toBeUndefined()
})
