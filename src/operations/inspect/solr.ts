import { Report } from '../../apps/report.ts'
import type { SolrCluster } from '../../apps/solr/cluster.ts'
import type { Finding } from '../../support/finding.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import { type InspectionResult, type InspectOptions, inspectKind } from './inspect.ts'

/** Checking a collection requires its cluster, so a root inside `collections` filters the enclosing cluster. */
export async function inspectSolr(options: InspectOptions): Promise<InspectionResult<SolrCluster>> {
  const { root = '' } = options
  const [, clusterPath] = /^(.*)\/collections(?:\/[^/]+)?$/.exec(root) ?? []
  if (clusterPath === undefined) return inspectKind('solr', options)
  const cluster = clusterPath || '/'
  const includes = (path: string): boolean => path === cluster || isWithin(path, root)
  const { input: originalInput } = options
  const input =
    'tree' in originalInput && originalInput.history
      ? { ...originalInput, history: { ...originalInput.history, includes } }
      : originalInput
  const result = await inspectKind('solr', { ...options, input, root: cluster })
  const entries = result.entries.flatMap((entry) => {
    const collections = entry.collections?.filter(({ path }) => includes(path)) ?? null
    const isShown = entry.path === cluster ? collections?.length !== 0 : includes(entry.path)
    return isShown ? [{ ...entry, collections }] : []
  })
  // An unreadable znode outside the collections, such as live_nodes, also affects the selected collection.
  const isRelevant = ({ code, path = root }: Finding): boolean =>
    includes(path) ||
    isWithin(root, path) ||
    !(code.startsWith('solr.') || isWithin(path, childPath(cluster, 'collections')))
  const report = new Report()
  if (entries.length === 0 && result.entries.some(({ path }) => path === cluster)) {
    report.add('inspect.no-root', 'info', `the Solr cluster at ${cluster} has no collection at ${root}`, { path: root })
  }
  return { ...result, root, entries, findings: [...result.findings.filter(isRelevant), ...report.findings()] }
}
