import { expect, test } from 'vitest'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { recordFilter, type TxnFilter } from '../../../src/formats/txnlog/filter.ts'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { scanLog } from '../../../src/formats/txnlog/scan.ts'
import { closeSession, create, deletions, log, readBytes, record, txn } from '../../helpers/builders/log.ts'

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
