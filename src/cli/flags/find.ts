import * as Flags from '@oclif/core/flags'
import { isZoneless } from '../../support/ambiguity.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isoTime } from '../../support/time.ts'
import { ExitCode } from '../exit-codes.ts'
import { type FlagValues, SELECTION, size, textOrJsonl } from './common.ts'
import { kindFlag, NODE_SELECTION, PATH_PATTERN } from './snapshot.ts'
import { TIME_ZONE, time } from './time.ts'

/** The search criteria and output flags of the find commands. */
export const FIND = <const K extends string>(kinds: readonly K[]) => ({
  format: textOrJsonl(),
  long: Flags.boolean({
    char: 'l',
    summary: 'Also show type, size, child count, version, modification time and owner.',
  }),
  match: PATH_PATTERN,
  kind: kindFlag(kinds),
  owner: NODE_SELECTION.owner,
  acl: NODE_SELECTION.acl,
  'min-bytes': size({ summary: 'Minimum value size.', ...SELECTION }),
  'max-bytes': size({ summary: 'Maximum value size.', ...SELECTION }),
  'older-than': time({ summary: 'Latest modification time, or minimum age.', ...SELECTION }),
  'newer-than': time({ summary: 'Earliest modification time, or maximum age.', ...SELECTION }),
  ...TIME_ZONE,
  data: Flags.string({ summary: 'Regular expression that the value must match.', helpValue: '<regexp>', ...SELECTION }),
  limit: NODE_SELECTION.limit,
})

/** The flags of grep. They are no filters of "znode rm", whose users would take -i for a prompt. */
export const GREP = {
  'ignore-case': Flags.boolean({ char: 'i', summary: 'Ignore case in --data.', dependsOn: ['data'], ...SELECTION }),
  quiet: Flags.boolean({ char: 'q', summary: 'Print no matches, and exit with 1 if there is none.' }),
}

/** The exit code of --quiet. As in grep, an incomplete search without a match is an error. */
export function quietExitCode({ isFound, isComplete }: Record<'isFound' | 'isComplete', boolean>): number {
  if (isFound) return ExitCode.Ok
  return isComplete ? ExitCode.Findings : ExitCode.Input
}

type FindFlags = Omit<FlagValues<ReturnType<typeof FIND>>, 'format' | 'long' | 'time-zone'> & {
  readonly 'ignore-case'?: boolean
}

/** Converts the flags to search criteria. Throws `usage` for contradictory bounds. */
export function criteriaOf<K extends string>(flags: FindFlags, rootPath: string) {
  const { match: path, kind, owner, acl, data, limit } = flags
  const { 'min-bytes': minBytes, 'max-bytes': maxBytes, 'older-than': older, 'newer-than': newer } = flags
  if (minBytes !== undefined && maxBytes !== undefined && minBytes > maxBytes) {
    throw new ZkopsError('usage', `no znode can match: --min-bytes ${minBytes} exceeds --max-bytes ${maxBytes}`)
  }
  if (older !== undefined && newer !== undefined && newer.timeMs > older.timeMs) {
    const cause = `--newer-than ${isoTime(newer.timeMs)} is after --older-than ${isoTime(older.timeMs)}`
    throw new ZkopsError('usage', `no znode can match: ${cause}`)
  }
  return {
    below: rootPath,
    path,
    kind: kind as readonly K[] | undefined,
    acl,
    data,
    ignoreCase: flags['ignore-case'],
    limit,
    owner: owner?.value,
    ownerHexReading: owner?.hexReading,
    minBytes,
    maxBytes,
    olderThan: older && new Date(older.timeMs),
    newerThan: newer && new Date(newer.timeMs),
    localTimes: [older, newer].some(isZoneless) ? { olderMs: older?.localMs, newerMs: newer?.localMs } : undefined,
  }
}
