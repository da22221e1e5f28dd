/*
 * Filters records. Header fields and the paths of ordinary records are compared in place. Other records are decoded.
 */

import { textOf } from '../../support/utf8-text.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import { afterSized, bodyEnd, multiEnd, UNUSUAL } from './body-extent.ts'
import { txnAt } from './decode.ts'
import { FIELD, isFailedMulti, isRecordType, OP, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from './ops.ts'
import type { RecordBatch } from './scan.ts'
import type { Text, TxnBody } from './types.ts'

export { textOf }

/** All specified conditions must match. Bounds are inclusive. */
export interface TxnFilter {
  readonly fromZxid?: bigint | undefined
  readonly toZxid?: bigint | undefined
  readonly sinceMs?: number | undefined
  readonly untilMs?: number | undefined
  /** Matches if any path does, including those in a multi and those that a closeSession removes. */
  readonly path?: ((path: string) => boolean) | undefined
  /** Op codes. Null matches all unknown types. */
  readonly types?: ReadonlySet<number | null> | undefined
  readonly session?: bigint | undefined
  /** Failed requests only: error records, and multis with a failed operation. */
  readonly errors?: boolean | undefined
  /** The minimum size of the complete record. */
  readonly minBytes?: number | undefined
}

/** Returns a predicate for a record of a batch. */
export function recordFilter(filter: TxnFilter): (batch: RecordBatch, row: number) => boolean {
  const { types, minBytes } = filter
  const session = filter.session === undefined ? undefined : BigInt.asIntN(64, filter.session)
  return (batch, row) => {
    const { view, table } = batch
    // The table has two words per record: its position and the length of its payload.
    const at = table[2 * row]!
    if (minBytes !== undefined && table[2 * row + 1]! + RECORD_OVERHEAD < minBytes) return false
    const type = view.getInt32(at + FIELD.type)
    if (types !== undefined && !types.has(isRecordType(type) ? type : null)) return false
    if (session !== undefined && view.getBigInt64(at + FIELD.session) !== session) return false
    return matchesZxid(filter, view, at) && matchesTime(filter, view, at) && matchesBody(filter, batch, row, type)
  }
}

function matchesZxid({ fromZxid, toZxid }: TxnFilter, view: DataView, at: number): boolean {
  if (fromZxid === undefined && toZxid === undefined) return true
  const zxid = view.getBigInt64(at + FIELD.zxid)
  if (fromZxid !== undefined && zxid < fromZxid) return false
  return toZxid === undefined || zxid <= toZxid
}

function matchesTime({ sinceMs, untilMs }: TxnFilter, view: DataView, at: number): boolean {
  if (sinceMs === undefined && untilMs === undefined) return true
  const timeMs = Number(view.getBigInt64(at + FIELD.timeMs))
  if (sinceMs !== undefined && timeMs < sinceMs) return false
  return untilMs === undefined || timeMs <= untilMs
}

function matchesBody({ path: matchesPath, errors }: TxnFilter, batch: RecordBatch, row: number, type: number): boolean {
  // An error record matches `errors` by its type alone. A multi has to be decoded, and no other type can match.
  const mustBeFailedMulti = errors && type !== OP.error
  if (mustBeFailedMulti && type !== OP.multi) return false
  if (mustBeFailedMulti && !isFailedMulti(txnAt(batch, row).body)) return false
  return matchesPath === undefined || hasPath(batch, row, type, matchesPath)
}

/** Whether any of the record's `pathsOf` matches. */
function hasPath(batch: RecordBatch, row: number, type: number, matches: (path: string) => boolean): boolean {
  const { view, table } = batch
  const bodyAt = table[2 * row]! + FIELD.body
  const end = table[2 * row]! + RECORD_HEAD_BYTES + table[2 * row + 1]!
  const opsEnd = type === OP.multi ? multiEnd(view, bodyAt, end) : bodyEnd(view, type, bodyAt, end)
  // A check is valid only inside a multi.
  if (opsEnd === UNUSUAL || type === OP.check) {
    return pathsOf(txnAt(batch, row).body).some((path) => path !== null && matches(textOf(path)))
  }
  if (type !== OP.multi) return type !== OP.error && matches(pathAt(batch, bodyAt))
  // A multi is a count, followed by the type, the length and the body of each operation.
  for (let at = bodyAt + INT_BYTES; at < opsEnd; at = afterSized(view, at + INT_BYTES, end)) {
    if (view.getInt32(at) !== OP.error && matches(pathAt(batch, at + 2 * INT_BYTES))) return true
  }
  return false
}

/** The path with which an ordinary body starts. */
function pathAt({ bytes, view }: RecordBatch, bodyAt: number): string {
  const from = bodyAt + INT_BYTES
  return textOf(bytes, from, from + view.getInt32(bodyAt))
}

/** Every path that a transaction refers to. */
export function pathsOf(body: TxnBody): readonly Text[] {
  if (body.kind === 'multi') return (body.ops ?? []).flatMap((op) => pathsOf(op.body))
  if (body.kind === 'closeSession') return body.paths ?? []
  return 'path' in body ? [body.path] : []
}

/** The paths that a transaction writes. A check in a multi only compares a version. */
export function writtenPaths(body: TxnBody): readonly Text[] {
  return writesOf(body).flatMap(pathsOf)
}

/** The main path of a transaction. For a multi, this is the path of the first write with the largest value. */
export function mainPath(body: TxnBody): Text {
  const valueBytes = (write: TxnBody): number => ('data' in write ? (write.data?.length ?? 0) : 0)
  const paths = writesOf(body)
    .toSorted((a, b) => valueBytes(b) - valueBytes(a))
    .flatMap(pathsOf)
  return paths.find((path) => path !== null) ?? null
}

export function writesOf(body: TxnBody): readonly TxnBody[] {
  if (body.kind === 'multi') return (body.ops ?? []).flatMap((op) => writesOf(op.body))
  return body.kind === 'check' ? [] : [body]
}
