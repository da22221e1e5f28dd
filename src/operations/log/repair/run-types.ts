/* Where the valid records of a log are, and which of them need repair. */

import type { RepairedRecord } from '../../../formats/txnlog/survey.ts'

/** A record whose payload is verified but whose framing needs repair. */
export interface FramingRepair
  extends Pick<RepairedRecord, 'offset' | 'storedBytes' | 'head' | 'payloadBytes' | 'wrong'> {
  readonly zxid: bigint
}

/** The file offset of a record, and the size of its payload in bytes. */
export interface RecordLocation {
  readonly offset: number
  readonly payloadBytes: number
}

/** Adjacent records with consecutive zxids, between the file offsets `from` and `to` (exclusive). */
export interface Run {
  readonly from: number
  readonly to: number
  readonly records: number
  readonly first: RecordLocation
  readonly last: RecordLocation
  readonly firstZxid: bigint
  readonly lastZxid: bigint
  readonly repairs: readonly FramingRepair[]
}
