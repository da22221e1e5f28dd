/* The options of `recover plan` and `recover apply`. */

import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { MemberSelection } from '../../input/open.ts'
import type { MembersOptions } from './members.ts'

export interface RecoverOptions extends MembersOptions, ReadOptions {
  /** The survivors' data directories. */
  readonly directories: readonly string[]
  readonly config: string | undefined
  readonly logDirs: readonly string[] | undefined
  /** The value of --truth: the survivor to recover from, in place of the automatic choice. */
  readonly truth: string | undefined
  readonly output: string
  readonly epoch: number | undefined
  readonly sessions: 'keep' | 'drop'
  readonly zookeeper: string | undefined
  readonly acceptLoss: boolean
  /** The survivors that are read through their `exec`. */
  readonly members?: MemberSelection | undefined
  /** The survivors in `members` may still run, because the plan stops them. */
  readonly stopsSurvivors?: boolean
}

export type RecoverRequest = Omit<RecoverOptions, 'output'> & { readonly output: string | undefined }
