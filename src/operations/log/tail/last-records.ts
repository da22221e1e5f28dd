import { spanTracker } from '../../../datadir/read/log-coverage.ts'
import type { LogBatch, OpenLogs } from '../../../datadir/read/read-logs.ts'
import type { Finding } from '../../../support/finding.ts'
import { type DumpEnd, type DumpLogOptions, selectRecords } from '../dump.ts'

/** Keeps copies of the most recently added records, each as a single-record batch. */
export interface RecordBuffer {
  add(batch: LogBatch): void
  readonly records: readonly LogBatch[]
}

export function createRecordBuffer(maxRecords: number): RecordBuffer {
  const records: LogBatch[] = []
  return {
    records,
    add(batch) {
      const from = Math.max(0, batch.count - maxRecords)
      for (let row = from; row < batch.count; row++) records.push(copyOf(batch, row))
      if (records.length > maxRecords) records.splice(0, records.length - maxRecords)
    },
  }
}

function copyOf(batch: LogBatch, row: number): LogBatch {
  const at = batch.table[2 * row]!
  const length = batch.table[2 * row + 1]!
  const bytes = batch.bytes.slice(at, at + length + 13)
  // The copy is outside the kernel's memory, so the kernel cannot format it.
  const lines = undefined
  const table = Uint32Array.of(0, length)
  return { ...batch, bytes, view: new DataView(bytes.buffer), table, count: 1, base: batch.base + at, lines }
}

export interface LastRecords {
  /** Oldest first. */
  readonly records: readonly LogBatch[]
  readonly ends: readonly DumpEnd[]
  /** Reports the range of the logs if the filter matched nothing. */
  readonly unmatched: readonly Finding[]
}

/** Returns the last `maxRecords` matching records. Logs are read once each, newest first, and only as far back as needed. */
export async function lastRecords(
  open: OpenLogs,
  maxRecords: number,
  { filter }: Pick<DumpLogOptions, 'filter'>,
): Promise<LastRecords> {
  let records: LogBatch[] = []
  const ends: DumpEnd[] = []
  const { track, noMatch } = spanTracker(filter)
  for (let i = open.logs.length - 1; i >= 0 && records.length < maxRecords; i--) {
    const buffer = createRecordBuffer(maxRecords - records.length)
    const parts = track(open.readOne(i, { passUnknown: true }))
    for await (const part of selectRecords(parts, open.logs.at(-1), { filter })) {
      if (part.kind === 'end') ends.unshift(part)
      else buffer.add(part)
    }
    records = [...buffer.records, ...records]
  }
  return { records, ends, unmatched: maxRecords > 0 && records.length === 0 ? noMatch() : [] }
}
