import type { SolrCluster } from '../../apps/solr/cluster.ts'
import { example } from '../../cli/base-command.ts'
import { InspectCommand } from '../../cli/inspect-command.ts'
import { type Listed, withList } from '../../operations/inspect/inspect.ts'
import { inspectSolr } from '../../operations/inspect/solr.ts'
import { SOLR_VIEW } from '../../render/inspect/solr.ts'

export default class InspectSolr extends InspectCommand {
  static override summary = 'Show the shard leaders, overseer and problems of SolrCloud clusters.'
  static override description =
    "Report shards without a leader and why, replicas that are not active, a missing overseer, stuck elections and stuck queues. Of a large cluster, only the shards with problems are listed. Pass a collection's path with --root to see all of its shards.\n\n--history adds the changes of shard leaders and the overseer, and the nodes and replicas that left and returned.\n\nWithout DIR, the running ensemble is read. Read-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable."
  static override examples = [
    example('Check the clusters in the ensemble of this host.'),
    example('Read them through one address.', '-c zk1'),
    example('Show the leader changes of one collection.', 'version-2 --history --root /solr/collections/books'),
  ]
  static override related = ['inspect', 'log history']

  async run(): Promise<Listed<'clusters', SolrCluster>> {
    const result = await inspectSolr(await this.parseOptions())
    return withList('clusters', this.show(result, SOLR_VIEW))
  }
}
