import { expect, test } from 'vitest'
import { aclTable, CLOSED_ACL, OPEN_ACL } from '../../../src/formats/snapshot/acls.ts'
import { sameAcls } from '../../../src/formats/snapshot/same-acl.ts'
import type { AclList } from '../../../src/formats/txnlog/types.ts'
import { text } from '../../helpers/builders/log.ts'

const user = (id: string | null) => ({ perms: 1, scheme: text('sasl'), id: id === null ? null : text(id) })
/** References with their lists, and a name for what they grant. */
const LISTS: readonly (readonly [bigint, AclList | undefined, string])[] = [
  [-1n, undefined, 'open'],
  [1n, OPEN_ACL, 'open'],
  [0n, CLOSED_ACL, 'closed'],
  [2n, [user('a'), user('b')], 'two'],
  [2n ** 32n + 1n, [user('b'), user('a')], 'two'],
  [2n ** 26n - 1n, [user('')], 'empty id'],
  [2n ** 32n - 1n, [user(null)], 'null id'],
  [-2n, null, 'null'],
  [3n, [], 'empty'],
  [4n, undefined, 'undefined'],
  [5n, undefined, 'undefined'],
]
const words = (ref: bigint) => [Number(BigInt.asUintN(32, ref >> 32n)), Number(BigInt.asUintN(32, ref))] as const

test('compares every pair of references, regardless of earlier calls', () => {
  const table = aclTable(LISTS.flatMap(([ref, list]) => (list === undefined ? [] : [[ref, list] as const])))
  const same = sameAcls(table, table)
  for (const [a, , grantsA] of [...LISTS, ...LISTS]) {
    for (const [b, , grantsB] of LISTS.flatMap((one) => [one, one])) {
      expect(same(...words(a), ...words(b)), `${a} and ${b}`).toBe(grantsA === grantsB)
    }
  }
})

test('resolves each reference in its own snapshot', () => {
  const same = sameAcls(
    aclTable([[1n, OPEN_ACL]]),
    aclTable([
      [1n, CLOSED_ACL],
      [2n, OPEN_ACL],
    ]),
  )
  expect([same(0, 1, 0, 1), same(0, 1, 0, 2), same(0, 2, 0, 1)]).toEqual([false, true, false])
})
