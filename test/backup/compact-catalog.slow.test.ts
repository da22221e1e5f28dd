import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Cover } from '../../src/backup/cover.ts'
import { distinct, orderByZxid } from '../../src/backup/entry-order.ts'
import { decodeDocument, EMPTY_MANIFEST, encodeDocument, type LogEntry } from '../../src/backup/format.ts'
import { LogPacker } from '../../src/backup/log-packer.ts'
import { ManifestKeys } from '../../src/backup/manifest-keys.ts'
import { StoredMarks } from '../../src/backup/marks.ts'
import { isPacked } from '../../src/backup/packed-logs.ts'
import { ascending } from '../../src/support/bigint.ts'
import { attempt } from '../../src/support/errors.ts'
import { sha256 } from '../../src/support/sha256.ts'

const SEEDED = { seed: 40, numRuns: 40 }
const START_MS = 1_763_000_000_000

function entry(from: bigint, to: bigint, id = 0): LogEntry {
  const key = `timelines/1/logs/log.${from.toString(16)}.${id.toString(16).padStart(16, 'a')}.${id % 2 === 0 ? 'zst' : 'gz'}`
  const first = { zxid: from, timeMs: START_MS + id, tree: '0123abcd' }
  const last = { zxid: to, timeMs: START_MS + 4000 + id }
  const object = { timeline: 1, key, size: 70, sha256: 'f0'.repeat(32), rawBytes: 900, compared: true as const }
  return { ...object, largest: 80, first, last, minMs: START_MS - 5, maxMs: START_MS + 5000, committed: false }
}

const stored = (log: LogEntry): unknown => decodeDocument<{ log: unknown }>(encodeDocument({ log }), 'manifest').log
const manifestOf = (...logs: LogEntry[]): Buffer => encodeDocument({ ...EMPTY_MANIFEST, logs })
const pack = (packer: LogPacker, log: LogEntry): LogEntry => packer.decode(manifestOf(log), 'manifest').logs[0]!
const logLists = fc
  .array(fc.tuple(fc.bigInt(1n, 60n), fc.bigInt(0n, 6n), fc.nat(2)), { maxLength: 50, size: 'max' })
  .map((spans) => spans.map(([from, more, id]) => entry(from, from + more, id)))

const usual = entry(0x500000001n, 0x5000001f4n)
const { compared: _, ...uncompared } = usual

test.each<[string, LogEntry, boolean]>([
  ['a usual log', usual, true],
  ['an encrypted, committed log', { ...usual, key: `${usual.key}.age`, committed: true }, true],
  ['a log of an earlier release', uncompared, true],
  [
    'a log with hashes',
    { ...usual, first: { ...usual.first, hash: '00ff00ff' }, last: { ...usual.last, hash: 'abcdef01' } },
    true,
  ],
  ['a log in the highest epoch', entry(0xffffffff00000001n, 0xffffffffffffffffn), true],
  ['a log whose clock jumped by a year', { ...usual, minMs: START_MS - 365 * 86_400_000 }, false],
  ['a log with one hash', { ...usual, last: { ...usual.last, hash: 'abcdef01' } }, true],
  ['a field of a later release', { ...usual, later: 1 } as LogEntry, false],
  ['a log above 4 GiB', { ...usual, rawBytes: 2 ** 32 }, false],
  ['a key of another timeline', { ...usual, timeline: 2 }, false],
  ['a key with another zxid', { ...usual, key: entry(7n, 8n).key }, false],
  ['a hash in upper case', { ...usual, sha256: 'F0'.repeat(32) }, false],
  ['a hash that is not ASCII', { ...usual, sha256: 'é0'.repeat(32) }, false],
  ['a longer tree tag', { ...usual, first: { ...usual.first, tree: '0123abcd00' } }, false],
])('packing keeps every field of %s', (_name, log, fits) => {
  const packed = pack(new LogPacker(), log)
  expect(isPacked(packed)).toBe(fits)
  expect(stored(packed)).toEqual(log)
})

test('a packer reads any edited manifest as the JSON parser does, and detects any damaged byte', () => {
  const intact = manifestOf(usual, entry(7n, 8n))
  const body = intact.toString().replace(/,"sha256":"\w+"}\n$/, '')
  const outcome = (decode: () => object): string | undefined => attempt(() => encodeDocument(decode()).toString())
  const packer = new LogPacker()
  for (let at = 0; at < body.length; at++) {
    for (const replacement of ['', '0', 'f9', '-', '"']) {
      const edited = body.slice(0, at) + replacement + body.slice(at + 1)
      const bytes = Buffer.from(`${edited},"sha256":"${sha256(`${edited}}`)}"}\n`)
      expect(
        outcome(() => packer.decode(bytes, 'manifest')),
        edited,
      ).toBe(outcome(() => decodeDocument(bytes, 'manifest')))
    }
    const damaged = Buffer.from(intact).fill(intact[at]! ^ 1, at, at + 1)
    const isLaterVersion = damaged.includes('{"version":3,')
    expect(() => packer.decode(damaged, 'manifest')).toThrow(isLaterVersion ? 'format version 3' : 'is damaged')
  }
})

test('equal logs share a row, and rows stay intact across pages', () => {
  const packer = new LogPacker()
  const logs = Array.from({ length: 2100 }, (_, i) => entry(BigInt(i + 1), BigInt(i + 9), i))
  const packed = packer.decode(manifestOf(...logs), 'manifest').logs
  expect(pack(packer, logs.at(-1)!)).toBe(packed.at(-1))
  expect(pack(packer, { ...logs.at(-1)!, size: 71 }).size).toBe(71)
  expect(packed.map(({ key, last }) => `${key} ${last.zxid}`)).toEqual(
    logs.map(({ key, last }) => `${key} ${last.zxid}`),
  )
})

test('manifest keys are returned as they were added, without the replaced ones', () => {
  const names = Array.from({ length: 300 }, (_, i) => {
    const time = new Date(START_MS + i * 5003).toISOString().replace(/[-:.]/g, '')
    return `manifests/${time}-${(i * 0x1234567).toString(16).padStart(16, i % 2 ? 'f' : '0')}.${i % 7 ? 'archive' : 'create'}.json`
  })
  const keys = new ManifestKeys()
  for (const name of names.slice(1)) keys.add(name)
  for (const name of names.filter((_, i) => i % 3 === 0)) keys.replace(name)
  for (const name of names.slice(1)) keys.add(name)
  expect(keys.current()).toEqual(names.filter((_, i) => i % 3 !== 0))
  expect(names.filter((name) => keys.isReplaced(name))).toEqual(names.filter((_, i) => i > 0 && i % 3 === 0))
})

test('entries are sorted and deduplicated as with arrays and maps', async () => {
  const property = fc.property(logLists, logLists, (one, other) => {
    const logs = [...one, ...other]
    const sorted = [...logs.keys()].sort((a, b) => ascending(logs[a]!.first.zxid, logs[b]!.first.zxid))
    expect([...orderByZxid(logs.length, (i) => logs[i]!.first.zxid)]).toEqual(sorted)
    const byName = new Map(logs.map((log) => [`${log.key} ${log.last.zxid}`, logs.indexOf(log)]))
    expect(distinct([one, other], () => true).map((log) => logs.indexOf(log))).toEqual([...byName.values()])
  })
  await fc.assert(property, SEEDED)
})

test('a cover has every stored transaction exactly once', async () => {
  const zxidsOf = (from: bigint, to: bigint): number[] =>
    Array.from({ length: Number(to - from) + 1 }, (_, i) => Number(from) + i)
  const property = fc.property(logLists, (logs) => {
    const cover = new Cover()
    for (const log of logs.toSorted((a, b) => ascending(a.first.zxid, b.first.zxid))) {
      cover.add(log, log.first.zxid, log.last.zxid)
    }
    const all = new Set(logs.flatMap(({ first, last }) => zxidsOf(first.zxid, last.zxid)))
    expect(cover.end().flatMap(({ fromZxid, toZxid }) => zxidsOf(fromZxid, toZxid))).toEqual(
      [...all].sort((a, b) => a - b),
    )
  })
  await fc.assert(property, SEEDED)
})

test('stored marks have the last mark of each zxid, and find the logs that contain one', async () => {
  const property = fc.property(logLists, fc.bigInt(0n, 70n), (logs, zxid) => {
    const marks = new StoredMarks({ logs, snapshots: [] })
    const byZxid = new Map(logs.flatMap(({ first, last }) => [first, last]).map((mark) => [mark.zxid, mark]))
    const all = [...byZxid.values()].sort((a, b) => ascending(a.zxid, b.zxid))
    expect(marks.at(zxid)).toBe(byZxid.get(zxid))
    expect(marks.between(zxid, zxid + 20n)).toEqual(all.filter((mark) => zxid <= mark.zxid && mark.zxid <= zxid + 20n))
    const covering = logs.filter(({ first, last }) => first.zxid <= zxid && zxid <= last.zxid)
    expect(new Set(marks.logsAt(zxid))).toEqual(new Set(covering))
  })
  await fc.assert(property, SEEDED)
})
