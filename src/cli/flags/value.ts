import * as Flags from '@oclif/core/flags'
import type { FlagValues } from './common.ts'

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

/** Converts the flags to the renderers' options for values. */
export function valueOptions(flags: FlagValues<ReturnType<typeof valueFlags>> & { readonly 'raw-csv'?: boolean }) {
  return {
    data: !flags['no-data'],
    showSecrets: flags['show-secrets'],
    dataWidth: flags['data-width'],
    rawCsv: flags['raw-csv'],
  }
}
