/* Inspects Solr clusters, or selected collections of one cluster. */

import { Report } from '../../apps/report.ts'
import type { SolrCluster } from '../../apps/solr/cluster.ts'
import type { Finding } from '../../support/finding.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import { type InspectInput, type InspectionResult, type InspectOptions, inspectKind } from './inspect.ts'

/** Matches CLUSTER/collections and CLUSTER/collections/NAME. */
const COLLECTIONS_PATH = /^(.*)\/collections(?:\/[^/]+)?$/

/** The collections at or below `root`, and the cluster that they belong to. */
interface Selection {
  readonly root: string
  readonly clusterPath: string
}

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
  const selection = { root, clusterPath }

  const input = withHistoryFilter(options.input, selection)
  const result = await inspectKind('solr', { ...options, input, root: clusterPath })
  const entries = result.entries.flatMap((cluster) => narrowCluster(cluster, selection) ?? [])
  const findings = result.findings.filter((finding) => isRelevant(finding, selection))
  const clusterExists = result.entries.some(({ path }) => path === clusterPath)
  if (clusterExists && entries.length === 0) findings.push(...noCollectionFindings(selection))
  return { ...result, root, entries, findings }
}

function isSelected(path: string, { root, clusterPath }: Selection): boolean {
  return path === clusterPath || isWithin(path, root)
}

function withHistoryFilter(input: InspectInput, selection: Selection): InspectInput {
  if (!('tree' in input) || !input.history) return input
  return { ...input, history: { ...input.history, includes: (path) => isSelected(path, selection) } }
}

/** Keeps only the selected collections. Returns undefined if the cluster is not to be shown. */
function narrowCluster(cluster: SolrCluster, selection: Selection): SolrCluster | undefined {
  if (!isSelected(cluster.path, selection)) return undefined
  const collections = cluster.collections?.filter(({ path }) => isSelected(path, selection)) ?? null
  const isKnownEmpty = collections !== null && collections.length === 0
  if (cluster.path === selection.clusterPath && isKnownEmpty) return undefined
  return { ...cluster, collections }
}

function isRelevant({ code, path }: Finding, selection: Selection): boolean {
  if (path === undefined || isSelected(path, selection)) return true
  const concernsAncestor = isWithin(selection.root, path)
  if (concernsAncestor) return true
  if (code.startsWith('solr.')) return false
  // An unreadable znode outside the collections, such as live_nodes, also affects the selected collection.
  return !isWithin(path, childPath(selection.clusterPath, 'collections'))
}

function noCollectionFindings({ root, clusterPath }: Selection): readonly Finding[] {
  const report = new Report()
  const message = `the Solr cluster at ${clusterPath} has no collection at ${root}`
  report.add('inspect.no-root', 'info', message, { path: root })
  return report.findings()
}
