/* The collections of a Solr cluster, from their own state.json or from the shared clusterstate.json of Solr 8 and older. */

import type { Context } from '../application.ts'
import { compareText } from '../node.ts'
import { type Cluster, NO_STATE, UNKNOWN_STATE } from './activity.ts'
import { readCollection, type SolrCollection } from './collection.ts'
import { checkAliases } from './collection-checks.ts'
import { STATE } from './formats.ts'
import { descendant, readDescendant } from './layout.ts'

/** Null if the list of collections is unreadable. */
export async function readCollections(
  baseCluster: Cluster,
  context: Context,
): Promise<readonly SolrCollection[] | null> {
  const { root, requests } = baseCluster
  const collectionsNode = descendant(root, 'collections')
  if (collectionsNode === null) return null
  if (collectionsNode === undefined) {
    const message = `${root.below('collections')} does not exist, so the state of all collections is lost`
    context.report.add('solr.no-state', 'error', message, { path: root.path })
  }

  const legacyStateFile = descendant(root, 'clusterstate.json')
  const legacyStates =
    legacyStateFile?.dataBytes === 0 ? undefined : await readDescendant(legacyStateFile, STATE, context)
  const isLegacyUnknown = legacyStates === null
  const names = new Set([...(collectionsNode?.childNames() ?? []), ...(legacyStates?.keys() ?? [])])

  // Aliases may refer to a collection that a request is still creating.
  const expectedNames = new Set([...names, ...requests.flatMap(({ collection }) => collection ?? [])])
  const areAllNamesKnown = !isLegacyUnknown && collectionsNode !== undefined
  const aliases = areAllNamesKnown ? await checkAliases(root, expectedNames, context) : null
  const cluster = { ...baseCluster, names: aliases === null ? null : new Set([...expectedNames, ...aliases]) }

  const pendingCollections = [...names].sort(compareText).map(async (name) => {
    const directory = collectionsNode?.child(name)
    const stateFile = directory === undefined ? undefined : descendant(directory, 'state.json')
    // Solr prefers the entry in clusterstate.json while a collection has both.
    if (legacyStates?.has(name)) return readCollection(name, directory, legacyStates.get(name), cluster, context)
    if (stateFile === undefined) {
      // The state may be in a clusterstate.json that could not be read.
      const state = isLegacyUnknown ? UNKNOWN_STATE : NO_STATE
      return readCollection(name, directory, state, cluster, context)
    }
    const format = { name: STATE.name, parse: (bytes: Uint8Array) => STATE.parse(bytes)?.get(name) ?? null }
    const storedState = await readDescendant(stateFile, format, context)
    // On a live server, the collection can be deleted after its znodes were listed.
    return storedState === NO_STATE ? [] : readCollection(name, directory, storedState, cluster, context)
  })
  return (await Promise.all(pendingCollections)).flat()
}
