/* Transactions of every type that a server can read, with the values that servers rarely write. */

import { OP } from '../../../src/formats/txnlog/ops.ts'
import type { AclList, SubTxn, Txn, TxnBody } from '../../../src/formats/txnlog/types.ts'
import { seeded } from '../fixtures/fixtures.ts'
import { encodeBody } from './encode.ts'
import { OPEN_ACL, text, txn } from './log.ts'

export function unusualTxns(seed: number, count: number): Txn[] {
  const random = seeded(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const oneOf = <T>(...values: T[]): T => values[below(values.length)]!
  const some = <T>(most: number, make: () => T): T[] => Array.from({ length: below(most + 1) }, make)
  const int = (): number => oneOf(0, -1, 2 ** 31 - 1, -(2 ** 31), below(1000))
  const long = (): bigint => BigInt.asIntN(64, (BigInt(int()) << 32n) + BigInt(int()))
  const bytes = (most: number): Uint8Array => Uint8Array.from(some(most, () => below(256)))
  const path = (): Uint8Array | null =>
    oneOf(text(`/a/${below(1e6)}`), text(`/${'b'.repeat(below(200))}`), text('/größe/😀'), bytes(9), null)
  const data = (): Uint8Array | null => oneOf(null, text(''), text('{"a":1}'), bytes(300))
  const acl = (): AclList =>
    oneOf(
      OPEN_ACL,
      OPEN_ACL,
      null,
      some(3, () => ({ perms: below(40), scheme: oneOf(text('ip'), null), id: path() })),
    )
  const node = () => ({ path: path(), data: data(), acl: acl(), parentCversion: int() })
  const operation = (): [number, TxnBody] =>
    oneOf<() => [number, TxnBody]>(
      () => [oneOf(OP.create, OP.create2), { kind: 'create', ...node(), ephemeral: random() < 0.5 }],
      () => [OP.createContainer, { kind: 'createContainer', ...node() }],
      () => [OP.createTTL, { kind: 'createTTL', ...node(), ttlMs: BigInt(below(2 ** 40)) }],
      () => [oneOf(OP.delete, OP.deleteContainer), { kind: 'delete', path: path() }],
      () => [oneOf(OP.setData, OP.reconfig), { kind: 'setData', path: path(), data: data(), version: int() }],
      () => [OP.setACL, { kind: 'setACL', path: path(), acl: acl(), version: int() }],
      () => [OP.error, { kind: 'error', code: oneOf(0, -101, int()) }],
    )()
  /** The buffer of an operation may be cut short, too long or null. */
  const subTxn = (): SubTxn => {
    const check: [number, TxnBody] = [OP.check, { kind: 'check', path: path(), version: int() }]
    const [type, body] = random() < 0.1 ? check : operation()
    const whole = encodeBody(body).slice()
    const damaged = oneOf(whole.subarray(0, below(whole.length)), Buffer.concat([whole, bytes(5)]), null)
    return { type, body, data: random() < 0.15 ? damaged : whole }
  }
  const record = (): [number, TxnBody] => {
    const roll = random()
    if (roll < 0.25) return [OP.multi, { kind: 'multi', ops: some(4, subTxn) }]
    if (roll < 0.3) return [OP.createSession, { kind: 'createSession', timeoutMs: int() }]
    if (roll < 0.4) return [OP.closeSession, { kind: 'closeSession', paths: some(4, path), hasBody: true }]
    return operation()
  }
  return Array.from({ length: count }, (_, i) =>
    txn(BigInt(i + 1), ...record(), {
      session: long(),
      cxid: int(),
      digest: oneOf(null, { version: 2, value: long() }),
      trailing: oneOf(text(''), text(''), bytes(5)),
    }),
  )
}
