import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {
  COMMA_SEPARATED,
  directoryFlag,
  formatFlag,
  juteMaxbuffer,
  pathPattern,
  SELECTION,
  sessionId,
  size,
  zxid,
} from './common.ts'
import { DATA_DIR_FLAGS, MEMBER } from './input.ts'
import { TIME_ZONE, time } from './time.ts'
import { DECODE, PARQUET_OUTPUT, RAW_CSV, valueFlags } from './value.ts'

/** The argument of all commands that read logs. */
export const LOG_INPUTS_ARG = Args.string({
  description: 'log files, log directories, data directories, a zoo.cfg, or - for standard input',
})

/** The output directory of commands that write logs. */
export const output = directoryFlag({
  summary: 'Output directory. Must be new or empty, and outside the directories that a server reads.',
  required: true,
})

/** Flags that select a range of zxids or times. */
export const WINDOW = {
  'from-zxid': zxid({ summary: 'First zxid, inclusive.', ...SELECTION }),
  'to-zxid': zxid({ summary: 'Last zxid, inclusive.', ...SELECTION }),
  since: time({ summary: 'Start time: ISO 8601, a Unix time, or an age such as 2h.', ...SELECTION }),
  until: time({ summary: 'End time, inclusive.', ...SELECTION }),
  ...TIME_ZONE,
}

/** The default --limit for a list in a JSON document, which is held in memory. */
export const DEFAULT_JSON_LIMIT = 100_000

/** Flags shared by `log history` and `log session`. */
export const LOG_HISTORY_FLAGS = {
  format: formatFlag(['jsonl', 'csv'], 'Output format; --json prints a single document instead.'),
  ...RAW_CSV,
  ...WINDOW,
  limit: Flags.integer({
    summary: `Maximum number of entries to print (default: all, or ${DEFAULT_JSON_LIMIT} with --json).`,
    min: 0,
  }),
  ...valueFlags(72),
  'jute-maxbuffer': juteMaxbuffer,
}

/** Flags that filter a stream of transactions. */
export const TXN_SELECTION = {
  path: pathPattern({
    summary:
      'Path pattern: * matches within a component, ** across components. Also matches inside multi and closeSession.',
    ...SELECTION,
  }),
  type: Flags.string({
    summary: 'Transaction types, such as create,setData,multi,unknown. Repeatable.',
    ...COMMA_SEPARATED,
    ...SELECTION,
  }),
  session: sessionId({ summary: 'Session id to select.', ...SELECTION }),
  errors: Flags.boolean({ summary: 'Select only failed requests.', ...SELECTION }),
}

/** Flags that control how the data of transactions is printed. */
export const TXN_DATA = {
  decode: { ...DECODE, exclusive: ['no-data', 'decode-with'] },
  'decode-with': Flags.string({
    summary:
      'Shell command that decodes a value. It reads the value from stdin, gets ZKOPS_PATH, ZKOPS_ZXID and ZKOPS_TYPE, and must print text or JSON within 10s.',
    helpValue: '<command>',
    exclusive: ['no-data'],
  }),
  ...valueFlags(40),
  ...RAW_CSV,
}

export const LOG_DUMP = {
  format: formatFlag(
    ['jsonl', 'csv', 'toolkit', 'parquet'],
    'Output format; toolkit matches TxnLogToolkit 3.9, except for redacted secrets.',
  ),
  ...PARQUET_OUTPUT,
  ...WINDOW,
  ...TXN_SELECTION,
  'min-bytes': size({ summary: 'Minimum record size.', ...SELECTION }),
  limit: Flags.integer({ summary: 'Maximum number of transactions to print.', min: 0, ...SELECTION }),
  ...TXN_DATA,
  ...DATA_DIR_FLAGS,
  ...MEMBER,
  'jute-maxbuffer': juteMaxbuffer,
}
