import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { type FlagValues, fileFlag } from './common.ts'

/** For every command that prints znode values. */
export const SECRETS = {
  'show-secrets': Flags.boolean({
    summary: 'Also print the values of known secret znodes, such as Kafka credentials and Hadoop token keys.',
  }),
}

/** `width` is the default of --data-width. */
export const valueFlags = (width: number) => ({
  'no-data': Flags.boolean({ summary: 'Print the size of each value instead of its content. ACLs are not hidden.' }),
  ...SECRETS,
  'data-width': Flags.integer({ summary: 'Maximum characters of a value in text output.', min: 0, default: width }),
})

/** For every command that prints CSV. */
export const RAW_CSV = {
  'raw-csv': Flags.boolean({
    summary: 'Print CSV text exactly, without the apostrophe that stops spreadsheets from evaluating it.',
  }),
}

export function valueOptions(flags: FlagValues<ReturnType<typeof valueFlags>> & { readonly 'raw-csv'?: boolean }) {
  return {
    data: !flags['no-data'],
    showSecrets: flags['show-secrets'],
    dataWidth: flags['data-width'],
    rawCsv: flags['raw-csv'],
  }
}

/** For every command that takes `--format parquet`. */
export const PARQUET_OUTPUT = {
  output: fileFlag({ summary: 'File to write with --format parquet. An earlier export is replaced.' }),
}

/** The file to export to; undefined for other formats. Throws `usage` unless both flags or neither are given. */
export function parquetOutputOf(
  flags: FlagValues<typeof PARQUET_OUTPUT> & { readonly format: string },
): { readonly file: string } | undefined {
  const { format, output } = flags
  if (format === 'parquet' && (!output || output === '-')) {
    throw new ZkopsError('usage', '--format parquet requires --output FILE', {
      hint: 'Pass the name of the file to write, for example --output dump.parquet.',
    })
  }
  if (format !== 'parquet' && output !== undefined) {
    throw new ZkopsError('usage', '--output requires --format parquet', {
      hint: 'Add --format parquet. The other formats are written to stdout, which the shell can redirect to a file.',
    })
  }
  return output === undefined ? undefined : { file: output }
}

export const DECODE = Flags.boolean({
  summary: 'Detect and decode the format of values. JSON and CSV output keep the raw data too.',
  exclusive: ['no-data'],
})
