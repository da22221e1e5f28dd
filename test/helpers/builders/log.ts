import { utimesSync, writeFileSync } from 'node:fs'
import type { ReadBytes } from '../../../src/formats/kernel/kernel.ts'
import { writeLogHeader } from '../../../src/formats/txnlog/header.ts'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import type { AclList, Txn, TxnBody, TxnDigest } from '../../../src/formats/txnlog/types.ts'
import { encodeBody, encodeRecord, encodeTxn } from './encode.ts'

export const text = (value: string): Uint8Array => new Uint8Array(Buffer.from(value))
export const OPEN_ACL: AclList = [{ perms: 31, scheme: text('world'), id: text('anyone') }]

export interface TxnOptions {
  readonly session?: bigint
  readonly cxid?: number
  readonly timeMs?: bigint
  readonly digest?: TxnDigest | null
  readonly trailing?: Uint8Array
}

/** A transaction with default header fields. */
export function txn(zxid: bigint, type: number, body: TxnBody, options: TxnOptions = {}): Txn {
  return {
    header: {
      session: options.session ?? 0x100004bec300000n,
      cxid: options.cxid ?? Number(zxid & 0xffffn),
      zxid,
      timeMs: options.timeMs ?? 1_763_000_000_000n + zxid,
      type,
    },
    body,
    digest: options.digest ?? null,
    trailing: options.trailing ?? new Uint8Array(),
  }
}

export function create(
  zxid: bigint,
  path: string,
  data: string | Uint8Array | null = 'x',
  options: TxnOptions = {},
): Txn {
  const bytes = typeof data === 'string' ? text(data) : data
  return txn(
    zxid,
    OP.create,
    { kind: 'create', path: text(path), data: bytes, acl: OPEN_ACL, ephemeral: false, parentCversion: 1 },
    options,
  )
}

/** Without `paths`, the transaction has the format of 3.5. */
export function closeSession(zxid: bigint, paths?: readonly string[]): Txn {
  return txn(zxid, OP.closeSession, {
    kind: 'closeSession',
    paths: paths?.map(text) ?? null,
    hasBody: paths !== undefined,
  })
}

/** A multi that deletes paths, each with the type that is stored for it. */
export function deletions(zxid: bigint, types: Readonly<Record<string, number>>): Txn {
  const ops = Object.entries(types).map(([path, type]) => {
    const body = { kind: 'delete', path: text(path) } as const
    return { type, body, data: encodeBody(body) }
  })
  return txn(zxid, OP.multi, { kind: 'multi', ops })
}

export const record = (one: Txn): Uint8Array => encodeRecord(encodeTxn(one))

/** An intact log with a header, the records and `padding` zero bytes. */
export function log(txns: readonly Txn[], padding = 0): Buffer {
  return Buffer.concat([writeLogHeader(), ...txns.map(record), new Uint8Array(padding)])
}

/** Returns `count` creates from zxid `first` on. Each creates /n/ZXID. */
export function creates(count: number, first = 1n, dataBytes = 20): Txn[] {
  return Array.from({ length: count }, (_, i) =>
    create(first + BigInt(i), `/n/${first + BigInt(i)}`, 'd'.repeat(dataBytes)),
  )
}

/** Writes a file with an old modification time, so that readers do not wait for it to grow. */
export function writeOldFile(file: string, bytes: Uint8Array): void {
  writeFileSync(file, bytes)
  utimesSync(file, 0, 0)
}

/** Returns a reader that yields these bytes as a file would. */
export function readBytes(bytes: Uint8Array): ReadBytes {
  let at = 0
  return (into) => {
    const chunk = bytes.subarray(at, at + into.length)
    into.set(chunk)
    at += chunk.length
    return chunk.length
  }
}

/** Returns the length of a log up to 40 bytes after its last record. */
export function usedBytes(bytes: Buffer): number {
  let at = 16
  while (at + 12 < bytes.length && bytes.readInt32BE(at + 8) > 0) at += bytes.readInt32BE(at + 8) + 13
  return Math.min(bytes.length, at + 40)
}
