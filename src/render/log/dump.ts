import type { DumpBatch, DumpEnd } from '../../operations/log/dump.ts'
import { type CsvOptions, csvField, csvRow } from '../common/csv.ts'
import { escapeJsonControls, plainJsonLine } from '../common/json.ts'
import { isoSecond, type LineForm, lineWriter, type WriteBytes } from './fast-lines.ts'
import { type TxnJsonOptions, txnJson } from './txn-json.ts'
import { type TxnTextOptions, txnTextForm } from './txn-text.ts'
import { toolkitRenderer } from './txn-toolkit.ts'
import { kernelJsonStyle } from './value-text.ts'

const COLUMNS = [
  'file',
  'offset',
  'bytes',
  'zxid',
  'time',
  'session',
  'cxid',
  'type',
  'path',
  'version',
  'ephemeral',
  'ttlMs',
  'parentCversion',
  'timeoutMs',
  'code',
  'name',
  'data',
  'dataBytes',
  'acl',
  'paths',
  'ops',
  'op',
  'digest',
] as const

/**
 * Transactions as CSV (RFC 4180): a header row, then one row per record. Lists (acl, ops, paths) are JSON in one field.
 * Data is text if it is UTF-8, or else base64 with the prefix `base64:`. The `decoded` column exists only on request.
 */
export function txnCsvForm(options: TxnJsonOptions & CsvOptions & { readonly decoded?: boolean }): LineForm & {
  readonly header: string
} {
  const columns = COLUMNS.flatMap((column) => (column === 'data' && options.decoded ? ['data', 'decoded'] : [column]))
  return {
    format: options.rawCsv ? 'rawCsv' : 'csv',
    header: `${columns.join(',')}\r\n`,
    data: options.data ? 1 : 0,
    second: isoSecond,
    prefix: (file) => `${csvField(file, options)},`,
    textStyle: kernelJsonStyle,
    line: (batch, row) => csvRow(columns, txnJson(batch, row, options), options),
  }
}

export type DumpFormat = 'text' | 'jsonl' | 'csv' | 'toolkit'

export interface DumpRenderOptions extends TxnTextOptions, CsvOptions {
  readonly format: DumpFormat
  /** Whether the batches include a decoder. */
  readonly decoded?: boolean
}

export interface DumpRenderer {
  records(batch: DumpBatch): void
  end?(part: DumpEnd): void
}

export function dumpRenderer(options: DumpRenderOptions, write: WriteBytes): DumpRenderer {
  const redacts = options.data && !options.showSecrets
  const writer = (form: LineForm): DumpRenderer['records'] => lineWriter(form, write, redacts)
  switch (options.format) {
    case 'text':
      return { records: writer(txnTextForm(options)) }
    case 'jsonl':
      return { records: writer(jsonLines(options)) }
    case 'csv': {
      const form = txnCsvForm(options)
      write(form.header)
      return { records: writer(form) }
    }
    case 'toolkit':
      return toolkitRenderer(write, options)
  }
}

function jsonLines(options: DumpRenderOptions): LineForm {
  return {
    format: 'jsonl',
    data: options.data ? 1 : 0,
    second: isoSecond,
    prefix: (file) => `{"file":${escapeJsonControls(JSON.stringify(file))},"offset":`,
    textStyle: kernelJsonStyle,
    line: (batch, row) => plainJsonLine(txnJson(batch, row, options)),
  }
}
