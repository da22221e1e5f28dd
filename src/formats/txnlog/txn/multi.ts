/*
 * multi => count:int Txn*       -1: null                            MultiTxn, Txn; 3.4+
 *   Txn => type:int data:buffer
 *
 * In a failed multi, the failing operation has type -1 and its error code, and later ones have type -1 and code -2. A
 * member with a slower disk may store type -1 with the original body, which exceeds 4 bytes, for all operations.
 */

import { attemptUnless } from '../../../support/errors.ts'
import { FormatError } from '../../errors.ts'
import { type JuteReader, juteReader } from '../../jute/reader.ts'
import { OP } from '../ops.ts'
import type { MultiTxn, TxnBody } from '../types.ts'

export type ReadBody = (type: number, input: JuteReader) => TxnBody

export function readMulti(input: JuteReader, readBody: ReadBody): MultiTxn {
  const count = input.count()
  if (count === null) return { kind: 'multi', ops: null }
  const ops = Array.from({ length: count }, () => {
    const type = input.int()
    const data = input.buffer()
    return { type, data, body: subBody(type, data, readBody) }
  })
  return { kind: 'multi', ops }
}

function subBody(type: number, data: Uint8Array | null, readBody: ReadBody): TxnBody {
  const bytes = data ?? new Uint8Array()
  const raw = { kind: 'unknown', bytes } as const
  // A failed operation with its original body cannot be decoded, and multis cannot be nested.
  if ((type === OP.error && bytes.length !== 4) || type === OP.multi) return raw
  return attemptUnless(FormatError, () => readBody(type, juteReader(bytes))) ?? raw
}
