import { coverageTracker } from '../../../datadir/read/coverage-tracker.ts'
import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import { copyRecord, type LogBatch, type OpenLogs } from '../../../datadir/read/read-logs.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import type { Finding } from '../../../support/finding.ts'
import { type DumpEnd, type DumpLogOptions, selectRecords } from '../dump.ts'

/** Keeps copies of the most recently added records, each as a single-record batch. */
export function createRecordBuffer(maxRecords: number): { add(batch: LogBatch): void; records: readonly LogBatch[] } {
  const records: LogBatch[] = []
  return {
    records,
    add(batch) {
      const from = Math.max(0, batch.count - maxRecords)
      for (let row = from; row < batch.count; row++) records.push(copyRecord(batch, row))
      if (records.length > maxRecords) records.splice(0, records.length - maxRecords)
    },
  }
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
  logReader: OpenLogs,
  maxRecords: number,
  { filter }: Pick<DumpLogOptions, 'filter'>,
): Promise<LastRecords> {
  let records: LogBatch[] = []
  const ends: DumpEnd[] = []
  const { track, noMatch } = coverageTracker(filter, logReader.snapshots)
  for (let i = logReader.logs.length - 1; i >= 0 && records.length < maxRecords; i--) {
    const buffer = createRecordBuffer(maxRecords - records.length)
    const parts = track(logReader.readOne(i, { passUnknown: true }))
    for await (const part of selectRecords(parts, logReader.logs.at(-1), { filter })) {
      if (part.kind === 'end') ends.unshift(part)
      else buffer.add(part)
    }
    records = [...buffer.records, ...records]
  }
  // A gap before a complete list of records cannot hide a later one.
  const first = records.length === maxRecords ? records[0] : undefined
  const matters = ({ code, zxid }: Finding): boolean =>
    first === undefined || !GAP_CODES.has(code) || zxid! > zxidAt(first, 0)
  const relevantEnds = ends.map((end) => ({ ...end, findings: end.findings.filter(matters) }))
  return { records, ends: relevantEnds, unmatched: maxRecords > 0 && records.length === 0 ? noMatch() : [] }
}
