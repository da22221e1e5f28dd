import { Report } from '../../apps/report.ts'
import type { SolrCluster } from '../../apps/solr/cluster.ts'
import type { Finding } from '../../support/finding.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import { type InspectInput, type InspectionResult, type InspectOptions, inspectKind } from './inspect.ts'

/** Matches CLUSTER/collections and CLUSTER/collections/NAME. */
const COLLECTIONS_PATH = /^(.*)\/collections(?:\/[^/]+)?$/

/** Checking a collection requires its cluster, so a root inside `collections` filters the enclosing cluster. */
export async function inspectSolr(options: InspectOptions): Promise<InspectionResult<SolrCluster>> {
  const { root = '' } = options
  const [, clusterPath] = COLLECTIONS_PATH.exec(root) ?? []
  if (clusterPath === undefined) return inspectKind('solr', options)
  const cluster = clusterPath || '/'
  const includes = (path: string): boolean => path === cluster || isWithin(path, root)

  const input = withHistoryFilter(options.input, includes)
  const result = await inspectKind('solr', { ...options, input, root: cluster })
  const entries = result.entries.flatMap((entry) => {
    const collections = entry.collections?.filter(({ path }) => includes(path)) ?? null
    const isShown = entry.path === cluster ? collections?.length !== 0 : includes(entry.path)
    return isShown ? [{ ...entry, collections }] : []
  })

  const isRelevant = ({ code, path = root }: Finding): boolean => {
    if (includes(path) || isWithin(root, path)) return true
    if (code.startsWith('solr.')) return false
    // An unreadable znode outside the collections, such as live_nodes, also affects the selected collection.
    return !isWithin(path, childPath(cluster, 'collections'))
  }
  const report = new Report()
  if (entries.length === 0 && result.entries.some(({ path }) => path === cluster)) {
    report.add('inspect.no-root', 'info', `the Solr cluster at ${cluster} has no collection at ${root}`, { path: root })
  }
  return { ...result, root, entries, findings: [...result.findings.filter(isRelevant), ...report.findings()] }
}

function withHistoryFilter(input: InspectInput, includes: (path: string) => boolean): InspectInput {
  if ('tree' in input && input.history) return { ...input, history: { ...input.history, includes } }
  return input
}
