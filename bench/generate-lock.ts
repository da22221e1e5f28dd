import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { OP } from '../src/formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../src/formats/txnlog/types.ts'
import { log, OPEN_ACL } from '../test/helpers/builders/log.ts'
import { TIME_MS } from './generate-tree.ts'

const FIRST_SESSION = 0x100004bec300000n

/** Writes a data directory in which each client, after releasing one Curator lock, joins its wait queue again. */
export function generateLock(directory: string, waiters: number, handovers: number): void {
  const clients = waiters + 1
  const txns: Txn[] = []
  const add = (turn: number, type: number, body: TxnBody): void => {
    const zxid = BigInt(txns.length + 1)
    const header = { session: FIRST_SESSION + BigInt(turn % clients), cxid: turn, zxid, timeMs: TIME_MS + zxid, type }
    txns.push({ header, body, digest: null, trailing: new Uint8Array() })
  }
  const create = (turn: number, path: Buffer, ephemeral: boolean): void => {
    const data = Buffer.from(`client-${turn % clients}`)
    add(turn, OP.create, { kind: 'create', path, data, acl: OPEN_ACL, ephemeral, parentCversion: turn + 1 })
  }
  const contender = (turn: number): Buffer =>
    Buffer.from(`/lock/_c_${String(turn % clients).padStart(36, '0')}-lock-${String(turn).padStart(10, '0')}`)

  for (let turn = 0; turn < clients; turn++) add(turn, OP.createSession, { kind: 'createSession', timeoutMs: 30_000 })
  create(0, Buffer.from('/lock'), false)
  for (let turn = 0; turn < clients + handovers; turn++) {
    if (turn >= clients) add(turn, OP.delete, { kind: 'delete', path: contender(turn - clients) })
    create(turn, contender(turn), true)
  }
  mkdirSync(join(directory, 'version-2'), { recursive: true })
  writeFileSync(join(directory, 'version-2/log.1'), log(txns))
}
