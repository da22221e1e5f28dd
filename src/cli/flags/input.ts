/* The flags that select offline input: data directories, and the files of members. */
import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type { PointInTime } from '../../support/point-in-time.ts'
import { configFlag, directoryFlag, REPEATABLE } from './common.ts'

/** Optional, because the configuration file can specify the directory instead. */
export const DATA_DIRECTORY = Args.string({
  description: 'volume, data directory, version-2 directory or zoo.cfg',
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

const ID = {
  summary: "Member whose files are read through the inventory's exec, in place of a path.",
  helpValue: '<id>',
  helpGroup: 'MEMBER',
  min: 0,
}

/** Flags that read the files of several members in place of paths. */
export const MEMBERS = {
  member: Flags.integer({ ...ID, multiple: true, multipleNonGreedy: true, delimiter: ',' }),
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
  member: Flags.integer(ID),
  ensemble: { ...MEMBERS.ensemble, dependsOn: ['member'] },
  inventory: { ...MEMBERS.inventory, dependsOn: ['member'] },
}

export interface MemberFlags {
  readonly member?: number | readonly number[] | undefined
  readonly ensemble?: string | undefined
  readonly inventory?: string | undefined
}

/** Only a flag selects members. ZKOPS_ENSEMBLE alone never makes an offline command contact one. */
export function membersOf({ member, ensemble, inventory }: MemberFlags) {
  if ((member ?? ensemble ?? inventory) === undefined) return undefined
  return { ensemble, inventory, ids: member === undefined ? undefined : [member].flat() }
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

/** Converts the flags to options for `openInput`. */
export function inputOf(flags: InputFlags) {
  const { at, config, 'log-dir': logDir, 'jute-maxbuffer': juteMaxbuffer = 0, repo, identity, timeline } = flags
  const repository = { repo, endpoint: flags['s3-endpoint'], identity, timeline }
  // Without --member, --ensemble has the meaning that the command gives it.
  const member = typeof flags.member === 'number' ? membersOf(flags) : undefined
  return { at, config, logDir, juteMaxbuffer, repository, member }
}

type ServersFlags = Omit<InputFlags, 'log-dir'> & { readonly 'log-dir': readonly string[] | undefined }

/** The input of a command that takes the directories of several servers. */
export function multiInputOf(argv: readonly unknown[], flags: ServersFlags) {
  const { config, 'log-dir': logDirs, 'jute-maxbuffer': juteMaxbuffer = 0 } = flags
  return { directories: argv as string[], config, logDirs, members: membersOf(flags), juteMaxbuffer }
}
