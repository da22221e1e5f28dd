/* An index combines many small manifests into one, so that readers need few requests. */
import type { Catalog } from './catalog.ts'
import { mergeFacts } from './facts.ts'

const MANIFESTS_PER_INDEX = 128
const MAX_MANIFESTS_PER_INDEX = 8 * MANIFESTS_PER_INDEX

/** Does nothing until there are enough manifests of `kind`, not counting the `skipNewest` latest ones. */
export async function writeIndex(catalog: Catalog, kind: 'archive' | 'create', skipNewest = 0): Promise<void> {
  const small = [...catalog.manifests].filter(([key]) => key.endsWith(`.${kind}.json`))
  const count = Math.min(small.length - skipNewest, MAX_MANIFESTS_PER_INDEX)
  if (count < MANIFESTS_PER_INDEX) return
  const batch = small.sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, count)
  const manifests = batch.map(([, manifest]) => manifest)
  const timelines = new Set(manifests.flatMap(({ states }) => states.map(({ timeline }) => timeline)))
  await catalog.commit('index', {
    snapshots: manifests.flatMap(({ snapshots }) => snapshots),
    logs: manifests.flatMap(({ logs }) => logs),
    links: manifests.flatMap(({ links }) => links),
    states: [...timelines].map((timeline) => catalog.state(timeline)),
    rollbacks: manifests.flatMap(({ rollbacks = [] }) => rollbacks),
    retired: manifests.flatMap(({ retired }) => retired),
    ...mergeFacts(manifests),
    replaces: batch.map(([key]) => key),
  })
}
