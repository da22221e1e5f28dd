import type { SnapshotDumpPart } from '../../operations/snapshot/dump.ts'
import type { CsvOptions } from '../common/csv.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import type { TxnTextOptions } from '../log/txn-text.ts'
import { csvRenderer } from './dump-csv.ts'
import { jsonRenderer } from './dump-jsonl.ts'
import { textRenderer } from './dump-text.ts'

export interface SnapshotRenderOptions extends TxnTextOptions, CsvOptions {
  readonly format: 'text' | 'jsonl' | 'csv'
  /** Whether the batches include a decoder. */
  readonly decoded: boolean
}

/** Writes parts of a dump; those that are not lines (file, end) are left to the caller. */
export type SnapshotRenderer = (part: SnapshotDumpPart) => void

const RENDERERS = { text: textRenderer, jsonl: jsonRenderer, csv: csvRenderer }

export function snapshotRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  return RENDERERS[options.format](options, write)
}
