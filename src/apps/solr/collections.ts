/* The collections of a Solr cluster, from their own state.json or from the shared clusterstate.json of Solr 8 and older. */

import { ascending } from '../../support/bigint.ts'
import { type Context, readIfPresent } from '../application.ts'
import type { Cluster } from './activity.ts'
import { readCollection, type SolrCollection } from './collection.ts'
import { checkAliases } from './collection-checks.ts'
import { STATE } from './formats.ts'
import { descendant, orAbsence } from './layout.ts'

/** Null if the list of collections is unreadable. */
export async function readCollections(
  baseCluster: Cluster,
  context: Context,
): Promise<readonly SolrCollection[] | null> {
  const { root, requests } = baseCluster
  const collections = orAbsence(descendant(root, 'collections'))
  if (collections === 'unreadable') return null
  if (collections === 'missing') {
    const message = `${root.below('collections')} does not exist, so the state of all collections is lost`
    context.report.add('solr.no-state', 'error', message, { path: root.path })
  }
  const directories = new Map(
    collections === 'missing' ? [] : collections.sortedChildren().map((node) => [node.name, node]),
  )

  const legacyFile = descendant(root, 'clusterstate.json')
  const legacy = legacyFile?.dataBytes === 0 ? 'missing' : orAbsence(await readIfPresent(context, legacyFile, STATE))
  const legacyStates = legacy === 'missing' || legacy === 'unreadable' ? new Map<string, never>() : legacy
  const names = new Set([...directories.keys(), ...legacyStates.keys()])

  // Aliases may refer to a collection that a request is still creating.
  const expectedNames = new Set([...names, ...requests.flatMap(({ collection }) => collection ?? [])])
  const areAllNamesKnown = legacy !== 'unreadable' && collections !== 'missing'
  const aliases = areAllNamesKnown ? await checkAliases(root, expectedNames, context) : null
  const cluster = { ...baseCluster, names: aliases === null ? null : new Set([...expectedNames, ...aliases]) }

  const pendingCollections = [...names].sort(ascending).map(async (name) => {
    const directory = directories.get(name)
    // Solr prefers the entry in clusterstate.json while a collection has both.
    if (legacyStates.has(name)) return readCollection(name, directory, legacyStates.get(name)!, cluster, context)
    const stateFile = descendant(directory!, 'state.json')
    if (orAbsence(stateFile) === 'missing') {
      // The state may be in a clusterstate.json that could not be read.
      return readCollection(name, directory, legacy === 'unreadable' ? legacy : 'missing', cluster, context)
    }
    const format = { name: STATE.name, parse: (bytes: Uint8Array) => STATE.parse(bytes)?.get(name) ?? null }
    const state = orAbsence(await readIfPresent(context, stateFile, format))
    // On a live server, the collection can be deleted after its znodes were listed.
    return state === 'missing' ? [] : readCollection(name, directory, state, cluster, context)
  })
  return (await Promise.all(pendingCollections)).flat()
}
