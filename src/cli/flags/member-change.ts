/* The flags with which an offline change acts on a member through its `exec`. */

import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { isHostAddress, requireLocalPaths } from '../../support/host-address.ts'
import type { Resolver } from '../../target/resolver.ts'
import { COMMA_SEPARATED, duration, type FlagValues } from './common.ts'
import { HOLD } from './hold.ts'
import { ADDRESS } from './input.ts'
import { LIVE, liveOptions } from './live.ts'

const { connect: _connect, sudo: _sudo, config: _config, ...TARGET } = LIVE

export const MEMBER_TARGET = {
  ...TARGET,
  ...ADDRESS,
  member: Flags.integer({
    summary: 'Member to change, in place of a path.',
    helpValue: '<id>',
    min: 0,
  }),
}

/** For the changes that stop and start the member. */
export const MEMBER_CHANGE = {
  ...MEMBER_TARGET,
  'no-start': Flags.boolean({ summary: 'Leave the member stopped.' }),
  wait: duration({
    summary:
      'Timeout for each command, and then for the member to rejoin (default: initLimit plus the time to load the data plus one minute).',
  }),
  accept: Flags.string({
    summary: 'Risk to accept.',
    options: [
      'downtime',
      'older-data',
      'user',
      'jvm-flags',
      'config.rejected',
      'config.jvm-flag-invalid',
      'unverified-executor',
      'wrong-ensemble',
    ],
    helpValue: '<risk>',
    ...COMMA_SEPARATED,
  }),
}

type Paths = readonly (string | undefined)[]
type MemberFlags = FlagValues<typeof MEMBER_TARGET> & Partial<FlagValues<typeof MEMBER_CHANGE & typeof HOLD>>

/** Throws `usage` for a flag that has no effect without a member. `localFlags` also apply to local files. */
function requireNoMemberFlags(flags: MemberFlags, paths: Paths, localFlags: object = {}): void {
  if (!('connect' in localFlags)) requireLocalPaths(flags, paths)
  // A change to local files may be checked against an ensemble too.
  const memberFlags = { ...flags, accept: flags.accept?.find((risk) => risk !== 'wrong-ensemble') }
  const strayFlag = Object.keys({ ...MEMBER_CHANGE, ...HOLD }).find(
    (name) => !(name in localFlags) && memberFlags[name as keyof MemberFlags] !== undefined,
  )
  if (strayFlag !== undefined) throw new ZkopsError('usage', `--${strayFlag} requires --member`)
}

/** Like `memberRequest`, for work on a member's files that needs no client port. */
export function memberFilesRequest(flags: MemberFlags, paths: Paths, targets: Resolver, localFlags?: object) {
  if (flags.member === undefined) {
    requireNoMemberFlags(flags, paths, localFlags)
    return undefined
  }
  const otherTargets = [...paths, isHostAddress(flags.connect) ? undefined : flags.connect]
  const otherTarget = otherTargets.find((location) => location !== undefined)
  if (otherTarget !== undefined) {
    throw new ZkopsError('usage', `cannot use both --member and "${otherTarget}": pass one of them`)
  }
  const live = targets.lazy({ ...liveOptions({ ...flags, config: undefined }), reaches: 'hosts' })
  return { id: flags.member, live, starts: !flags['no-start'], waitMs: flags.wait, accept: flags.accept ?? [] }
}

/** Undefined without --member. Throws `usage` if one of the `paths`, which select local files, is passed too. */
export async function memberRequest(flags: MemberFlags, paths: Paths, targets: Resolver, localFlags?: object) {
  const request = memberFilesRequest(flags, paths, targets, localFlags)
  return request && { ...request, live: await request.live.live() }
}
