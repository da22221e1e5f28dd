import { openLogs } from '../../../datadir/read/read-logs.ts'
import type { Finding } from '../../../support/finding.ts'
import { type DumpBatch, type DumpLogOptions, withDecoder } from '../dump.ts'
import { followLogs } from './follow.ts'
import { lastRecords } from './last-records.ts'

export interface TailLogOptions
  extends Pick<DumpLogOptions, 'filter' | 'decode' | 'juteMaxbuffer' | 'signal' | 'progress'> {
  /** A log file, a log directory or a data directory. */
  readonly location: string
  /** The number of trailing records to print. */
  readonly lines: number
  /** Keeps printing new records until the signal aborts. */
  readonly follow: boolean
}

/** Findings that are reported between records. */
export interface TailNote {
  readonly kind: 'note'
  readonly findings: readonly Finding[]
  /** False if a log is damaged. The exit code is then 3. */
  readonly readable: boolean
}

/** Throws `input.*` if the path is missing, or if it has no logs and `follow` is off. */
export async function* tailLogs(options: TailLogOptions): AsyncGenerator<DumpBatch | TailNote> {
  if (options.follow) return yield* followLogs(options)
  const open = await openLogs({ ...options, logPaths: [options.location] })
  const { records, ends, unmatched } = await lastRecords(open, options.lines, options)
  for (const record of records) yield* withDecoder(record, options)
  for (const { findings, readable } of ends) yield { kind: 'note', findings, readable }
  if (unmatched.length > 0) yield { kind: 'note', findings: unmatched, readable: true }
}
