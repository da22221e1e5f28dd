/* The flags that select the offline input of a command. */
import * as Flags from '@oclif/core/flags'
import type { PointInTime } from '../../support/point-in-time.ts'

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
