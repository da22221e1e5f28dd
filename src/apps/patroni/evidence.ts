/* What the checks of a Patroni cluster work with. */

import type { Severity } from '../../support/finding.ts'
import type { TreeNode } from '../node.ts'
import type { PatroniCluster, PatroniMember } from './cluster.ts'
import type { PATRONI_FINDINGS } from './findings.ts'
import type { MemberRecord, Settings, SyncState } from './formats.ts'

export interface ObservedMember {
  readonly member: PatroniMember
  readonly record: MemberRecord | null
  readonly node: TreeNode
}

export interface Evidence {
  readonly cluster: PatroniCluster
  readonly observedMembers: readonly ObservedMember[]
  readonly lock: TreeNode | undefined
  readonly systemId: string | null | undefined
  readonly settings: Settings | null
  readonly sync: SyncState | null | undefined
  readonly statusNode: TreeNode | undefined
}

/** The text is appended to the name of the cluster. */
export type AddFinding = (
  code: keyof typeof PATRONI_FINDINGS,
  severity: Severity,
  text: string,
  remedy?: string,
) => void

export function namesOf(subset: readonly ObservedMember[]): string {
  return subset.map(({ member }) => member.name).join(', ')
}
