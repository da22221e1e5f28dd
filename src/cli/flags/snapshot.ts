import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { COMMA_SEPARATED, formatFlag, inGroup, pathPattern, SELECTION, sessionId, textFlag } from './common.ts'
import { PARQUET_OUTPUT, RAW_CSV, valueFlags } from './value.ts'

/** The argument of all commands that read one snapshot. */
export const SNAPSHOT_INPUT_ARG = Args.string({
  description: 'snapshot, directory of snapshots, data directory, or - for standard input',
})

export const PATH_PATTERN = pathPattern({
  summary: 'Path pattern: * matches within a component, ** across components.',
  ...SELECTION,
})

export const kindFlag = (kinds: readonly string[]) =>
  Flags.string({
    summary: `Kinds to select: ${kinds.join(', ')}. Repeatable.`,
    options: [...kinds],
    helpValue: '<kind>',
    ...COMMA_SEPARATED,
    ...SELECTION,
  })

/** Filters for a dump, in addition to path and kind. */
export const NODE_SELECTION = inGroup('SELECTION', {
  owner: sessionId({ summary: 'Session id that owns the znodes (ephemeralOwner).' }),
  acl: textFlag(
    'Pattern for an ACL entry, as scheme:id or scheme:id:perms; "undefined" selects znodes whose ACL is missing.',
    '<glob>',
  ),
  limit: Flags.integer({ summary: 'Maximum number of znodes to print.', min: 0 }),
})

/** Flags that control how znode values are printed. */
export const NODE_VALUES = valueFlags(40)

export const DUMP_FORMAT = {
  format: formatFlag(['jsonl', 'csv', 'parquet']),
  ...PARQUET_OUTPUT,
  ...RAW_CSV,
}

export const KEEP_SESSIONS = Flags.option({
  summary: 'Whether to keep or drop sessions and their ephemeral znodes.',
  options: ['keep', 'drop'] as const,
  default: 'keep' as const,
})()

export const ACCEPTED_EPOCH = Flags.integer({
  summary: 'acceptedEpoch to write (default: 65536 above the highest in the source).',
  min: 1,
})
