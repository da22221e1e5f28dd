import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import type { Resolver } from '../../target/resolver.ts'
import { serverIdOf } from '../../target/server-name.ts'
import { COMMA_SEPARATED, duration, type FlagValues } from './common.ts'
import { LIVE, liveOptions } from './live.ts'

const ROLL_GROUP = { helpGroup: 'ROLL' } as const

const RISKS = [
  'unverified-executor',
  'regenerated',
  'unknown-release',
  'blocked-path',
  'java-version',
  'membership',
  'moved-data',
  'data-rejected',
  'disk',
  'config-read-only',
  'quorum-tls',
  'data-differs',
  'downtime',
  'downgrade',
  'login',
  'client-port',
  'user',
  'jvm-flags',
  'untested-start',
  'heap',
  'same-container',
  'secret-readable',
  'boot',
  'wrong-ensemble',
]

/** Flags shared by all commands that start a rolling restart. */
export const ROLL = {
  ...LIVE,
  member: Flags.string({
    summary: 'Ids or hosts of the members to restart (default: all).',
    helpValue: '<ids>',
    multiple: true,
    ...ROLL_GROUP,
  }),
  exec: Flags.string({
    summary:
      'Local shell command that restarts a member, with placeholders such as {id} and {host} (default: from the host or zkops.yaml).',
    helpValue: '<command>',
    aliases: ['restart'],
    ...ROLL_GROUP,
  }),
  settle: duration({ summary: 'Pause between members (default: twice syncLimit).', ...ROLL_GROUP }),
  wait: duration({
    summary:
      'Timeout for each command, and then for the member to rejoin (default: initLimit plus the time to load the data plus one minute; ten more for a reboot).',
    ...ROLL_GROUP,
  }),
  accept: Flags.string({
    summary: `Risk to accept: ${RISKS.join(', ')}, or the code of a lint error.`,
    helpValue: '<risk>',
    ...COMMA_SEPARATED,
    helpGroup: 'CHANGE',
  }),
}

/** For rolling restarts that replace zoo.cfg or the release. */
export const ROLLBACK = {
  rollback: Flags.boolean({
    summary: 'Restore the old files of a member that fails, or the release of an only server (default: true).',
    allowNo: true,
    ...ROLL_GROUP,
  }),
}

/** Throws `usage` for a value that is neither a risk nor a lint code. */
export function acceptedRisks(values: readonly string[] = []): readonly string[] {
  const invalid = values.find((value) => !RISKS.includes(value) && !/^config\.[a-z0-9-]+$/.test(value))
  if (invalid === undefined) return values
  const expected = `${RISKS.join(', ')}, or a lint code such as config.force-sync`
  throw new ZkopsError('usage', `invalid --accept value "${invalid}": expected ${expected}`)
}

type RollFlags = FlagValues<typeof ROLL> & Partial<FlagValues<typeof ROLLBACK>>

/** Converts the flags to options for a rolling restart. Throws `usage` for an unknown member. */
export async function rollOptions(flags: RollFlags, targets: Resolver) {
  const { member, exec, settle, wait } = flags
  const accept = acceptedRisks(flags.accept)
  const live = await targets.live({ ...liveOptions(flags), reaches: 'hosts' })
  return {
    servers: member?.flatMap((list) => list.match(/[^,]+/g) ?? []).map((name) => serverIdOf(name, live.target.servers)),
    exec,
    settleMs: settle,
    waitMs: wait,
    accept,
    rollback: flags.rollback,
    live,
  }
}
