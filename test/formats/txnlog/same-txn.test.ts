import { expect, test } from 'vitest'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { compareTxns } from '../../../src/formats/txnlog/same-txn.ts'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { encodeTxn } from '../../helpers/builders/encode.ts'
import { closeSession, create, deletions, type TxnOptions, text, txn } from '../../helpers/builders/log.ts'

const one = (options: TxnOptions = {}) => create(1n, '/a', 'x', options)
const digest = (value: bigint, version = 2) => ({ digest: { version, value } })
const compare = (a: Txn, b: Txn) => compareTxns(encodeTxn(a), encodeTxn(b))
const unknown = (bytes: string) => txn(1n, 77, { kind: 'unknown', bytes: text(bytes) })
const failed = deletions(1n, { '/a': OP.delete, '/b': OP.error })

test.each<[string, Txn, Txn, string[]]>([
  ['equal bytes', one(), one(), []],
  ['a digest and none', one(), one(digest(5n)), ['digest']],
  ['digests of two versions', one(digest(5n)), one(digest(6n, 3)), ['digest']],
  ['bytes behind a digest', one(digest(5n)), one({ ...digest(5n), trailing: text('twelve bytes') }), ['trailing']],
  ['a list of ephemerals and none', closeSession(1n), closeSession(1n, ['/a']), ['close-session']],
  ['overwritten types', failed, deletions(1n, { '/a': OP.error, '/b': OP.error }), ['failed-multi']],
  ['a failed multi with bytes behind it', failed, { ...failed, trailing: text('x') }, ['trailing']],
])('the same transaction: %s', (_case, a, b, forms) => {
  expect(compare(a, b)).toEqual({ same: true, forms })
  expect(compare(b, a)).toEqual({ same: true, forms })
})

test.each<[string, Txn, Txn]>([
  ['session: 0x1 and 0xffffffffffffffff', one({ session: 1n }), one({ session: -1n })],
  ['cxid: 1 and 2', one(), one({ cxid: 2 })],
  ['time: 5 ms and 6 ms', one({ timeMs: 5n }), one({ timeMs: 6n })],
  ['type: 1 and -11', one(), closeSession(1n)],
  ['path: /a and /b', one(), create(1n, '/b', 'x', digest(5n))],
  ['data: none and 0 bytes', create(1n, '/a', null), create(1n, '/a', '')],
  ['digest: 0x5 and 0x6', one(digest(5n)), one(digest(6n))],
  ['paths: 1 entries and 2 entries', closeSession(1n, ['/a']), closeSession(1n, ['/a', '/b'])],
  ['ops: 2 entries and 2 entries', failed, deletions(1n, { '/a': OP.delete, '/b': OP.delete })],
  ['ops: 2 entries and 2 entries', failed, deletions(1n, { '/c': OP.delete, '/b': OP.error })],
  ['ops: 2 entries and 2 entries', failed, deletions(1n, { '/a': OP.deleteContainer, '/b': OP.error })],
  ['ops: 2 entries and 1 entries', failed, deletions(1n, { '/a': OP.error })],
  ['bytes: 1 bytes and 13 bytes', unknown('a'), unknown('a\0\0\0\x0212345678')],
])('two transactions: %s', (how, a, b) => {
  const field = how.split(':')[0]
  expect(compare(a, b)).toEqual({ same: false, field, how })
  expect(compare(b, a)).toMatchObject({ same: false, field })
})

test('reports undecodable payloads as a difference in bytes', () => {
  const whole = encodeTxn(one())
  expect(compareTxns(whole, whole.subarray(0, 35))).toMatchObject({ same: false, field: 'bytes' })
})
