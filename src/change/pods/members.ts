/* Finds the StatefulSets of an ensemble, and the member in each of their pods. */
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { containerOf } from '../../net/platform/container.ts'
import { findPodSet, type PodSet, type SetPod, setNameOf } from '../../net/platform/pod-set.ts'
import type { ServerWork } from '../install/servers.ts'

export interface PodWork extends Pick<ServerWork, 'target' | 'signal' | 'progress'> {
  readonly waitMs: number | undefined
}

export interface MemberSet extends PodSet {
  /** By the names of their pods. */
  readonly servers: ReadonlyMap<string, InventoryServer>
}

/** The sets that run any of these members. Throws `usage` and `stopped.command`. */
export async function memberSets(ids: readonly number[], { target, signal }: PodWork): Promise<readonly MemberSet[]> {
  const pods = target.servers.flatMap((server) => {
    const container = containerOf(server)
    if (!container) return []
    const setName = setNameOf(container)
    if (!setName) return []
    // The arguments of kubectl distinguish sets of the same name in different namespaces or clusters.
    return [{ server, container, key: container.command(setName).args.join(' ') }]
  })
  const sets: MemberSet[] = []
  for (const group of Map.groupBy(pods, ({ key }) => key).values()) {
    const selectedPod = group.find(({ server }) => ids.includes(server.id))
    if (selectedPod === undefined) continue
    const set = await findPodSet(selectedPod.container, signal)
    if (set) sets.push({ ...set, servers: new Map(group.map(({ container, server }) => [container.name, server])) })
  }
  return sets
}

export const podsOf = ({ pods, servers }: MemberSet, ids: readonly number[]): readonly SetPod[] =>
  pods.filter(({ name }) => ids.some((id) => id === servers.get(name)?.id))

export const podsText = (names: readonly string[]): string => `pod${names.length === 1 ? '' : 's'} ${names.join(', ')}`
