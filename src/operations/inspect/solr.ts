/* Inspects Solr clusters, or selected collections of one cluster. */

import { Report } from '../../apps/report.ts'
import type { SolrCluster } from '../../apps/solr/cluster.ts'
import type { Finding } from '../../support/finding.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import { type InspectInput, type InspectionResult, type InspectOptions, inspectKind } from './inspect.ts'

/** Matches CLUSTER/collections and CLUSTER/collections/NAME. */
const COLLECTIONS_PATH = /^(.*)\/collections(?:\/[^/]+)?$/

/**
 * A collection can only be checked with its cluster. If the root is `collections` or one collection, the enclosing
 * cluster is therefore inspected, and the result is narrowed to the root.
 */
export async function inspectSolr(options: InspectOptions): Promise<InspectionResult<SolrCluster>> {
  const { root = '' } = options
  const [, clusterPrefix] = COLLECTIONS_PATH.exec(root) ?? []
  if (clusterPrefix === undefined) return inspectKind('solr', options)
  // The prefix is empty for a cluster at the top of the tree.
  const clusterPath = clusterPrefix || '/'
  const isSelected = (path: string): boolean => path === clusterPath || isWithin(path, root)

  const input = withHistoryFilter(options.input, isSelected)
  const result = await inspectKind('solr', { ...options, input, root: clusterPath })
  const entries = result.entries.flatMap((entry) => {
    const collections = entry.collections?.filter(({ path }) => isSelected(path)) ?? null
    // The cluster is hidden if none of its collections is selected. It stays if it has no list of them (null).
    const isShown = entry.path === clusterPath ? collections?.length !== 0 : isSelected(entry.path)
    return isShown ? [{ ...entry, collections }] : []
  })

  const isRelevant = ({ code, path = root }: Finding): boolean => {
    if (isSelected(path) || isWithin(root, path)) return true
    if (code.startsWith('solr.')) return false
    // An unreadable znode outside the collections, such as live_nodes, also affects the selected collection.
    return !isWithin(path, childPath(clusterPath, 'collections'))
  }
  const report = new Report()
  if (entries.length === 0 && result.entries.some(({ path }) => path === clusterPath)) {
    report.add('inspect.no-root', 'info', `the Solr cluster at ${clusterPath} has no collection at ${root}`, {
      path: root,
    })
  }
  return { ...result, root, entries, findings: [...result.findings.filter(isRelevant), ...report.findings()] }
}

function withHistoryFilter(input: InspectInput, isSelected: (path: string) => boolean): InspectInput {
  if ('tree' in input && input.history) return { ...input, history: { ...input.history, includes: isSelected } }
  return input
}
