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

  // The record at which the server stops may itself be intact, with only its framing damaged.
  if (proof !== null && end.kind === 'records') {
    const last = hidden?.lastZxid ?? proof.zxid
    return { first: proof.zxid, last, records: 1 + (hidden?.count ?? 0), offset: end.offset, end: endOfNonZero }
  }
  if (hidden === null) return null
  return {
    first: hidden.firstZxid,
    last: hidden.lastZxid,
    records: hidden.count,
    offset: hidden.offset,
    end: endOfNonZero,
  }
}
