/* The flags that select offline input: data directories, and the files of members. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { isHostAddress } from '../../support/host-address.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { type Selector, selectorOf } from '../../support/selector.ts'
import type { Resolver } from '../../target/resolver.ts'
import { defaultSource } from '../default-input.ts'
import { configFlag, directoryFlag, REPEATABLE } from './common.ts'

/** Optional, because the configuration file can specify the directory instead. */
export const DATA_DIRECTORY = Args.string({
  description: 'volume, data directory, version-2 directory or zoo.cfg (default: the server of this host)',
})

export const DATA_DIRECTORIES = Args.string({
  description: 'data directory, version-2 directory or zoo.cfg of each member',
})

/** Flags that locate a server's files if dataDir and dataLogDir are separate. */
export const DATA_DIR_FLAGS = {
  config: configFlag({ summary: 'Server configuration file that sets dataDir and dataLogDir.' }),
  'log-dir': directoryFlag({ summary: 'Transaction log directory (dataLogDir), if separate.' }),
}

/** The equivalent flags for commands that take several data directories. */
export const MULTI_DATA_DIR_FLAGS = {
  config: DATA_DIR_FLAGS.config,
  'log-dir': directoryFlag({
    summary: 'Transaction log directory (dataLogDir), if separate. Repeat for each data directory, in the same order.',
    ...REPEATABLE,
  }),
}

/** Flags that name a member's host, for commands that need its files. */
export const ADDRESS = {
  connect: Flags.string({
    char: 'c',
    summary: 'Address of a member: ssh://[USER@]HOST, docker://NAME, podman://NAME or kubectl://[NAMESPACE/]POD.',
    helpValue: '<address>',
    helpGroup: 'MEMBER',
    async parse(input) {
      if (isHostAddress(input)) return input
      const { hostAddressHint } = await import('../../target/selection.ts')
      throw new ZkopsError('usage', "a client port gives no access to a member's files", {
        hint: hostAddressHint(input),
      })
    },
  }),
  sudo: Flags.boolean({
    summary: "Use sudo on this host or on the members' hosts.",
    helpGroup: 'MEMBER',
  }),
  'sudo-password-file': Flags.string({
    summary: 'File whose first line is the password for sudo (default: ZKOPS_SUDO_PASSWORD, then a prompt).',
    helpValue: '<file>',
    helpGroup: 'MEMBER',
  }),
}

const MEMBER_ID = {
  summary: 'Member whose files are read, in place of a path (default: the one in --connect, or the first).',
  helpValue: '<id>',
  helpGroup: 'MEMBER',
  min: 0,
}

/** Flags that read the files of several members in place of paths. */
export const MEMBERS = {
  member: Flags.integer({ ...MEMBER_ID, multiple: true, multipleNonGreedy: true, delimiter: ',' }),
  ...ADDRESS,
  ensemble: Flags.string({
    summary: 'Ensemble of --member (default: ZKOPS_ENSEMBLE, then the default or only ensemble).',
    helpValue: '<name>',
    helpGroup: 'MEMBER',
  }),
  inventory: Flags.string({
    summary: 'Inventory file (default: zkops.yaml in the working directory, a parent directory or ~/.config/zkops).',
    helpValue: '<zkops.yaml>',
    helpGroup: 'MEMBER',
  }),
}

/** The same for one member. */
export const MEMBER = {
  ...MEMBERS,
  member: Flags.integer(MEMBER_ID),
}

export interface MemberFlags extends Selector {
  readonly member?: number | readonly number[] | undefined
}

/** Undefined unless a flag selects members. Without --member, it selects all. */
export function membersOf(flags: MemberFlags, targets: Resolver) {
  const { member, ensemble, inventory, connect } = flags
  const usesInventory = [member, ensemble, inventory].some((flag) => flag !== undefined)
  if (!usesInventory && !isHostAddress(connect)) return undefined
  return { target: targets.lazy(selectorOf(flags)), ids: member === undefined ? undefined : [member].flat() }
}

export interface InputFlags extends MemberFlags {
  readonly at?: PointInTime | undefined
  readonly config?: string | undefined
  readonly 'log-dir'?: string | undefined
  readonly repo?: string | undefined
  readonly 's3-endpoint'?: string | undefined
  readonly identity?: string | undefined
  readonly timeline?: number | undefined
  readonly 'jute-maxbuffer'?: number
}

export function inputOf(flags: InputFlags, targets: Resolver) {
  const { at, config, 'log-dir': logDir, 'jute-maxbuffer': juteMaxbuffer = 0, repo, identity, timeline } = flags
  const repository = { repo, endpoint: flags['s3-endpoint'], identity, timeline }
  // Without --member, --ensemble has the meaning that the command gives it.
  const namesOneMember = typeof flags.member === 'number'
  const member = namesOneMember ? membersOf(flags, targets) : undefined
  return { at, config, logDir, juteMaxbuffer, repository, member, fallback: defaultSource(flags, targets) }
}

type ServersFlags = Omit<InputFlags, 'log-dir'> & { readonly 'log-dir': readonly string[] | undefined }

/** The input of a command that takes the directories of several servers. */
export function multiInputOf(argv: readonly unknown[], flags: ServersFlags, targets: Resolver) {
  const { config, 'log-dir': logDirs, 'jute-maxbuffer': juteMaxbuffer = 0 } = flags
  return { directories: argv as string[], config, logDirs, members: membersOf(flags, targets), juteMaxbuffer }
}
