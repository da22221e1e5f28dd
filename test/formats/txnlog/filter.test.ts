import { expect, test } from 'vitest'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { txnAt } from '../../../src/formats/txnlog/decode.ts'
import { pathsOf, recordFilter, type TxnFilter } from '../../../src/formats/txnlog/filter.ts'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { scanLog } from '../../../src/formats/txnlog/scan.ts'
import { encodeBody } from '../../helpers/builders/encode.ts'
import { closeSession, create, deletions, log, readBytes, record, txn } from '../../helpers/builders/log.ts'
import { seeded } from '../../helpers/fixtures/fixtures.ts'

const LARGE = create(2n, '/b', 'x'.repeat(200), { session: -2n })
const LOG = log([
  create(1n, '/a'),
  LARGE,
  txn(3n, OP.error, { kind: 'error', code: -101 }),
  deletions(4n, { '/a': OP.delete, '/b': OP.delete }),
  deletions(5n, { '/c': OP.delete, '/d': OP.error }),
  closeSession(6n, ['/e', '/b']),
  closeSession(7n),
])
const ZERO_MS = Number(create(0n, '/').header.timeMs)

test.each<[string, TxnFilter, number[]]>([
  ['nothing', {}, [1, 2, 3, 4, 5, 6, 7]],
  ['from a zxid', { fromZxid: 6n }, [6, 7]],
  ['up to a zxid', { toZxid: 2n }, [1, 2]],
  ['since', { sinceMs: ZERO_MS + 6 }, [6, 7]],
  ['until', { untilMs: ZERO_MS + 2 }, [1, 2]],
  ['a path, wherever it stands', { path: (path) => path === '/b' }, [2, 4, 6]],
  ['types', { types: new Set([OP.error, OP.create, null]) }, [1, 2, 3]],
  ['a session of a server above 127', { session: 0xfffffffffffffffen }, [2]],
  ['errors', { errors: true }, [3, 5]],
  ['errors with a path', { errors: true, path: () => true }, [5]],
  ['the size of a record', { minBytes: record(LARGE).length }, [2]],
  ['one byte more', { minBytes: record(LARGE).length + 1 }, []],
])('%s', async (_case, filter, zxids) => {
  const passes = recordFilter(filter)
  const all: boolean[] = []
  for await (const batch of scanLog(createKernel(), readBytes(LOG), { limit: 1000 })) {
    for (let i = 0; i < batch.count; i++) all.push(passes(batch, i))
  }
  expect(all).toEqual([1, 2, 3, 4, 5, 6, 7].map((zxid) => zxids.includes(zxid)))
})

test('the path filter sees the paths that the decoder finds, also in damaged bodies', async () => {
  const random = seeded(136)
  const below = (count: number) => Math.floor(random() * count)
  const samples = [
    create(1n, '/größe/😀'),
    txn(1n, OP.setData, { kind: 'setData', path: Uint8Array.of(0x2f, 0xc3), data: null, version: 1 }),
    txn(1n, OP.delete, { kind: 'delete', path: null }),
    txn(1n, OP.check, { kind: 'check', path: Uint8Array.of(0x2f), version: 1 }),
    txn(1n, OP.error, { kind: 'error', code: 0 }),
    deletions(1n, { '/a': OP.delete, '/ä': OP.deleteContainer }),
    deletions(1n, { '/c': OP.error, '/d': OP.delete, '/e': 77 }),
    closeSession(1n, ['/e', '/b']),
  ]
  const kernel = createKernel()
  let pathCount = 0
  for (let round = 0; round < 400; round++) {
    const { header, body } = samples[round % samples.length]!
    const bytes = encodeBody(body).slice()
    for (let damage = below(3); damage > 0; damage--) bytes[below(bytes.length)] = [0, 1, 2, 13, 0xff][below(5)]!
    const input = readBytes(log([txn(1n, header.type, { kind: 'unknown', bytes })]))
    for await (const batch of scanLog(kernel, input, { limit: 1000, passUnknown: true })) {
      const seen: string[] = []
      recordFilter({ path: (path) => seen.push(path) < 0 })(batch, 0)
      const decoded = pathsOf(txnAt(batch, 0).body).flatMap((path) => (path ? Buffer.from(path).toString() : []))
      expect(seen).toEqual(decoded)
      pathCount += seen.length
    }
  }
  expect(pathCount).toBeGreaterThan(200)
})
