/* The intact records after the point where a server stops reading a log. */
import type { LogEnd } from '../../formats/txnlog/scan.ts'

export interface IntactRecords {
  readonly first: bigint
  readonly last: bigint
  readonly records: number
  readonly offset: number
  readonly end: number
}

/** Returns null if there are no such records. */
export function intactRecordsAfter(end: LogEnd): IntactRecords | null {
  if (end.kind === 'no-header') return null
  const { hidden, proof, endOfNonZero } = end.rest
  const hasVerifiedRecord = proof !== null && end.kind === 'records'
  if (hidden === null && !hasVerifiedRecord) return null
  const first = hasVerifiedRecord ? proof.zxid : hidden!.firstZxid
  return {
    first,
    last: hidden?.lastZxid ?? first,
    records: (hasVerifiedRecord ? 1 : 0) + (hidden?.count ?? 0),
    offset: hasVerifiedRecord ? end.offset : hidden!.offset,
    end: endOfNonZero,
  }
}
