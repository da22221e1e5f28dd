/* The new data that a restore or an undo gives to all members, and how it gets there. */

import type { Job } from '../../change/install/job.ts'
import type { Refusal } from '../../support/change.ts'
import type { DataReader } from '../data/data-reader.ts'
import type { MemberSite } from './member-site.ts'
import type { InstalledTree } from './proof.ts'

export interface Replacement extends Pick<Job, 'kind' | 'base' | 'loses' | 'notes' | 'findings'> {
  /** Identifies the new data, so that a later run can recognize the same replacement. */
  readonly key: string
  readonly tree: InstalledTree
  /** The undo id whose files `put` brings back. */
  readonly originals?: string
  /** Set if the members get different data, so that it decides the order of their starts. */
  readonly readData?: DataReader
  readonly refused: Refusal | null
  /** Describes the new data. */
  readonly detail: string
  /** The size of what `stage` sends to each host. */
  readonly stagedBytes?: number
  /** Sends the new data to all hosts. */
  stage?(sites: readonly MemberSite[]): Promise<unknown>
  /** The calls of templates/exec/swap.sh that replace a member's data. */
  put(site: MemberSite): readonly string[]
  /** The calls that follow a complete job. */
  readonly finish?: readonly string[]
  /** The members that are not started. */
  readonly idle?: readonly MemberSite[]
}
