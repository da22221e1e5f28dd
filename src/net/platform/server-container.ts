/* Decides which container of a pod is that of the ZooKeeper server. Pure. */

import { DEFAULT_PORTS } from '../../config/inventory/inventory.ts'
import type { Pod, PodContainer } from './kubernetes-objects.ts'
import { DEFAULT_CONTAINER } from './pod-state.ts'
import { mountsClaim } from './pod-volumes.ts'

const SERVER_PORTS: readonly number[] = Object.values(DEFAULT_PORTS)

/**
 * The containers that may be the server's: one, unless nothing tells them apart. `showingServer` are those in which a
 * server process is visible. That is none if the server crashes or is held, and all if the pod shares its processes.
 */
export function serverContainers(pod: Pod, showingServer: readonly string[]): readonly string[] {
  const signs: readonly ((container: PodContainer) => boolean)[] = [
    ({ name }) => showingServer.includes(name),
    ({ ports = [] }) => ports.some(({ containerPort }) => SERVER_PORTS.includes(containerPort)),
    (container) => mountsClaim(pod, container),
    ({ name }) => name === pod.metadata?.annotations?.[DEFAULT_CONTAINER],
  ]
  let candidates = pod.spec?.containers ?? []
  for (const hasSign of signs) {
    if (candidates.some(hasSign)) candidates = candidates.filter(hasSign)
  }
  return candidates.map(({ name }) => name)
}
