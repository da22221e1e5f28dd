/*
 * Decides whether two payloads with the same zxid are the same transaction. Members may encode one differently:
 *
 * - With or without a digest, which may be disabled or unsupported (3.5 and older).
 * - A failed multi may have type -1 and the original body for every operation (decode.ts). It is never applied,
 * regardless of the types.
 * - A closeSession with or without its path list (3.6 and later; closeSessionTxn.enabled).
 * - With trailing bytes, which all readers ignore.
 *
 * Different digest values mean that the trees differ. Digests of different versions are not comparable.
 */

import { hex64 } from '../../support/bigint.ts'
import { attemptUnless } from '../../support/errors.ts'
import { FormatError } from '../errors.ts'
import { DIGEST_BYTES, decodeTxn } from './decode.ts'
import { textOf } from './filter.ts'
import { DIGEST_VERSION, isFailedMulti, isRecordType, OP, TXN_TYPE_AT } from './ops.ts'
import type { MultiTxn, Txn, TxnBody } from './types.ts'

/** How two encodings of the same transaction differ. */
export type TxnForm = 'digest' | 'failed-multi' | 'close-session' | 'trailing'

export type TxnComparison =
  | { readonly same: true; readonly forms: readonly TxnForm[] }
  | {
      readonly same: false
      /** The first differing field, as named in `log dump --format jsonl`, or `bytes` if decoding fails. */
      readonly field: string
      /** A description with both values. */
      readonly how: string
    }

/** Compares two payloads that a server would accept. */
export function compareTxns(a: Uint8Array, b: Uint8Array): TxnComparison {
  if (Buffer.compare(a, b) === 0) return { same: true, forms: [] }
  const shorter = a.length < b.length ? a : b
  const longer = shorter === a ? b : a
  if (longer.length === shorter.length + DIGEST_BYTES && differsOnlyByDigest(shorter, longer)) {
    return { same: true, forms: ['digest'] }
  }
  return attemptUnless(FormatError, () => compareDecoded(decodeTxn(a), decodeTxn(b))) ?? differenceIn('bytes', a, b)
}

/** Whether `longer` is `shorter` with a digest appended. This case is recognized without decoding either. */
function differsOnlyByDigest(shorter: Uint8Array, longer: Uint8Array): boolean {
  const view = new DataView(longer.buffer, longer.byteOffset, longer.length)
  return (
    isRecordType(view.getInt32(TXN_TYPE_AT)) &&
    view.getInt32(shorter.length) === DIGEST_VERSION &&
    Buffer.compare(shorter, longer.subarray(0, shorter.length)) === 0
  )
}

function compareDecoded(a: Txn, b: Txn): TxnComparison {
  for (const field of ['session', 'cxid', 'timeMs', 'type'] as const) {
    if (a.header[field] !== b.header[field]) {
      return differenceIn(field === 'timeMs' ? 'time' : field, a.header[field], b.header[field])
    }
  }
  const bodyComparison = compareBodies(a.body, b.body)
  if (!bodyComparison.same) return bodyComparison

  const forms = [...bodyComparison.forms]
  if (a.digest?.version !== b.digest?.version) forms.push('digest')
  else if (a.digest?.value !== b.digest?.value) return differenceIn('digest', a.digest?.value, b.digest?.value)
  if (Buffer.compare(a.trailing, b.trailing) !== 0) forms.push('trailing')
  return { same: true, forms }
}

function compareBodies(left: TxnBody, right: TxnBody): TxnComparison {
  if (left.kind === 'closeSession' && right.kind === 'closeSession' && left.hasBody !== right.hasBody) {
    return { same: true, forms: ['close-session'] }
  }
  if (left.kind === 'multi' && right.kind === 'multi' && isSameFailedMulti(left, right)) {
    return { same: true, forms: isDeepEqual(left, right) ? [] : ['failed-multi'] }
  }
  for (const [field, value] of Object.entries(left)) {
    const otherValue: unknown = Reflect.get(right, field)
    if (!isDeepEqual(value, otherValue)) {
      return differenceIn(left.kind === 'unknown' ? 'bytes' : field, value, otherValue)
    }
  }
  return { same: true, forms: [] }
}

/** Whether both multis failed and have the same operations, ignoring types that were overwritten with -1. */
function isSameFailedMulti(a: MultiTxn, b: MultiTxn): boolean {
  const left = a.ops ?? []
  const right = b.ops ?? []
  return (
    left.length === right.length &&
    isFailedMulti(a) &&
    isFailedMulti(b) &&
    left.every((op, i) => {
      const otherOp = right[i]!
      const typesAgree = op.type === otherOp.type || op.type === OP.error || otherOp.type === OP.error
      return typesAgree && isDeepEqual(op.data, otherOp.data)
    })
  )
}

function isDeepEqual(a: unknown, b: unknown): boolean {
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) === 0
  if (typeof a !== 'object' || typeof b !== 'object') return a === b
  if (a === null || b === null) return a === b
  const keys = Object.keys(a)
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => isDeepEqual((a as Record<string, unknown>)[key], (b as Record<string, unknown>)[key]))
  )
}

function differenceIn(field: string, a: unknown, b: unknown): TxnComparison {
  return { same: false, field, how: `${field}: ${formatValue(field, a)} and ${formatValue(field, b)}` }
}

function formatValue(field: string, value: unknown): string {
  if (value === null || value === undefined) return 'none'
  if (typeof value === 'bigint') return field === 'time' ? `${value} ms` : hex64(value)
  if (value instanceof Uint8Array) return field === 'path' ? textOf(value) : `${value.length} bytes`
  if (Array.isArray(value)) return `${value.length} entries`
  return String(value)
}
