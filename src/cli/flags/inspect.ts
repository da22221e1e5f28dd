import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { isHostAddress } from '../../support/host-address.ts'
import type { Resolver } from '../../target/resolver.ts'
import { BACKUP_SOURCE } from './backup.ts'
import { configFlag, type FlagValues, znodePath } from './common.ts'
import { inputOf, MEMBER } from './input.ts'
import { heavyFlag, liveContext, liveOptions, ZNODE_FLAGS } from './live.ts'
import { time } from './time.ts'
import { TREE_FILES } from './tree.ts'

export const INSPECT_INPUT_ARG = Args.string({
  description: 'data directory, zoo.cfg, snapshot file, or - for standard input (default: the running ensemble)',
})

export const INSPECT = {
  root: znodePath({ summary: 'Subtree to search for applications (default: /).' }),
  ...ZNODE_FLAGS,
  ...TREE_FILES,
  member: MEMBER.member,
  ...BACKUP_SOURCE,
  config: configFlag({
    summary: 'Configuration file that lists the servers. With DIR or an offline flag, it sets dataDir and dataLogDir.',
    helpGroup: 'CONNECTION',
  }),
}

const DEFAULT_LIMIT = 10_000

export const HISTORY = {
  history: Flags.boolean({ summary: 'Also show the history from the transaction logs, up to --at.' }),
  since: time({
    summary: 'Start of the history: ISO 8601, a Unix time, or an age such as 2h.',
    dependsOn: ['history'],
  }),
  limit: Flags.integer({
    summary: `Maximum number of events, counted from the newest (default: ${DEFAULT_LIMIT}).`,
    min: 0,
    max: 1_000_000,
    dependsOn: ['history'],
  }),
}

export const WATCHES = { heavy: heavyFlag('List watches even if a member has more than 100,000.') }

export type InspectFlags = FlagValues<typeof INSPECT> & Partial<FlagValues<typeof HISTORY & typeof WATCHES>>

/** The other flags of TREE_FILES have a default, or also apply to a running ensemble. */
const OFFLINE_FLAGS = ['history', ...Object.keys({ ...BACKUP_SOURCE, ...TREE_FILES })].filter(
  (name) => !['config', 'jute-maxbuffer', 'time-zone'].includes(name),
)
const LIVE_FLAGS = ['connect', 'ensemble', 'sync', 'heavy']

/** Selects the files or the running ensemble. Throws `usage` if the flags name both. */
export async function inspectInput(
  inputPath: string | undefined,
  flags: InspectFlags,
  targets: Resolver,
  signal: AbortSignal,
) {
  const offlineFlag = flags.member === undefined ? firstPassed(OFFLINE_FLAGS, flags) : 'member'
  if (inputPath === undefined && offlineFlag === undefined) {
    return {
      live: await targets.live(liveOptions(flags)),
      context: liveContext(signal),
      sync: flags.sync,
      heavy: flags.heavy ?? false,
    }
  }

  const liveOnlyFlags = LIVE_FLAGS.filter((name) => !selectsFiles(name, flags))
  const liveFlag = firstPassed(liveOnlyFlags, flags)
  if (liveFlag !== undefined) {
    if (inputPath === undefined) {
      const hint = `Pass a member's data directory, or --ensemble NAME --member ID, instead of --${liveFlag} alone.`
      throw mixedInputError(liveFlag, `--${offlineFlag}`, hint)
    }
    const hint = 'Put a subcommand directly after "inspect", and pass a znode with --root.'
    throw mixedInputError(liveFlag, `the path "${inputPath}"`, hint)
  }

  const history = flags.history ? { since: flags.since, limit: flags.limit ?? DEFAULT_LIMIT } : undefined
  return { tree: { ...inputOf(flags, targets), location: inputPath }, history }
}

function firstPassed(names: readonly string[], flags: InspectFlags): string | undefined {
  return names.find((name) => Boolean(flags[name as keyof InspectFlags]))
}

/** Whether a flag that usually selects servers is used to locate a member's files. */
function selectsFiles(name: string, flags: InspectFlags): boolean {
  if (name === 'ensemble') return flags.member !== undefined
  return name === 'connect' && isHostAddress(flags.connect)
}

function mixedInputError(liveFlag: string, files: string, hint: string): ZkopsError {
  const message = `cannot combine --${liveFlag} with ${files}: one is for servers, the other for files`
  return new ZkopsError('usage', message, { hint })
}
