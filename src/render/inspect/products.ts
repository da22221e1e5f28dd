/* The text views of Kafka, HBase, HDFS and YARN. */

import type { ElectorState } from '../../apps/hadoop.ts'
import { type HbaseCluster, serverText } from '../../apps/hbase.ts'
import type { Nameservice } from '../../apps/hdfs.ts'
import { partitionName } from '../../apps/kafka/checks.ts'
import type { KafkaCluster } from '../../apps/kafka/cluster.ts'
import type { Migration } from '../../apps/kafka/migration.ts'
import type { YarnCluster } from '../../apps/yarn.ts'
import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import { countText } from '../common/amounts.ts'
import {
  ageText,
  blockView,
  firstRows,
  joined,
  listRow,
  type Rows,
  sessionText,
  sinceText,
  timeText,
  type View,
} from './common.ts'

/** Stands in for the name of a role's holder. A start time shows that there is a holder whose name is unknown. */
function holderPlaceholder(since: Date | null): string {
  return since === null ? 'none' : 'unknown'
}

function migrationText({ state, metadataOffset, updated }: Migration): string {
  if (state === 'pre-migration') return 'not started'
  return metadataOffset === null ? state : `${state}, metadata offset ${metadataOffset} at ${timeText(updated)}`
}

export const KAFKA_VIEW: View<KafkaCluster> = blockView('Kafka clusters', (cluster) => {
  const { clusterId, controller, controllerEpoch, controllerSince, brokers, topics } = cluster
  const partitionCount = topics.reduce((sum, topic) => sum + topic.partitions.length, 0)
  const controllerName = controller ?? holderPlaceholder(controllerSince)
  return {
    title: `Kafka cluster ${clusterId ?? 'without a known id'}`,
    rows: [
      ...listRow('offline', cluster.offline, partitionName),
      ...listRow('under min ISR', cluster.underMinIsr, partitionName),
      ...listRow('under-replicated', cluster.underReplicated, partitionName),
      ...listRow('reassigning', cluster.reassigning, partitionName),
      ...listRow('deleting', cluster.deleting),
      ['controller', `${controllerName}${sinceText(controllerSince)}, epoch ${controllerEpoch ?? 'unknown'}`],
      ...(brokers.length === 0 ? [['brokers', 'none']] : []),
      ...firstRows(brokers, ({ id, endpoints, rack, ageMs }) => [
        `broker ${id}`,
        joined(...endpoints, rack !== null && `rack ${rack}`, ageText(ageMs)),
      ]),
      ['topics', `${countText(topics.length)} with ${plural(partitionCount, 'partition')}`],
      ['KRaft migration', migrationText(cluster.migration)],
    ],
  }
})

export const HBASE_VIEW: View<HbaseCluster> = blockView('HBase clusters', (cluster) => {
  const { clusterId, master, masterSince, meta } = cluster
  const masterName = master === null ? holderPlaceholder(masterSince) : serverText(master)
  return {
    title: `HBase cluster ${clusterId ?? 'without a known id'}, ${plural(cluster.regionServers.length, 'region server')}`,
    rows: [
      ['master', masterName + sinceText(masterSince)],
      ...firstRows(cluster.backupMasters, (server) => ['backup master', serverText(server)]),
      ['hbase:meta', meta === null ? 'unknown' : `${meta.state} on ${serverText(meta.server)}`],
      ...firstRows(cluster.draining, (server) => ['draining', serverText(server)]),
      ...firstRows(cluster.regionServers, (server) => ['region server', serverText(server)]),
      ...firstRows(cluster.replicationPeers, ({ id, state, wals }) => [
        `peer ${id}`,
        `${state ?? 'state unknown'}, ${plural(wals, 'WAL')} queued`,
      ]),
    ],
  }
})

/**
 * The rows of Hadoop's leader election. `elected` is the id in ActiveStandbyElectorLock, and `lastActive` is the id in
 * ActiveBreadCrumb. `active` is null unless the two agree.
 */
function electorRows(active: string | null, state: ElectorState): Rows {
  const { elected, electedSince, session, lastActive, lastActivation } = state
  const isVacant = session === null && elected === null
  const activePlaceholder = isVacant ? 'none' : 'not confirmed'
  const lock = isVacant ? 'none' : `${elected ?? 'unknown'}, ${sessionText(session)}`
  const breadcrumb = lastActive ?? holderPlaceholder(lastActivation)
  return [
    ['active', active ?? activePlaceholder],
    ['lock', lock + sinceText(electedSince)],
    ['breadcrumb', breadcrumb + sinceText(lastActivation)],
  ]
}

export const HDFS_VIEW: View<Nameservice> = blockView('HDFS nameservices', (nameservice) => {
  const { name, active } = nameservice
  const address = active === null ? null : `${active.id} at ${hostPort(active)}, ZKFC port ${active.zkfcPort}`
  return { title: `HDFS nameservice ${name}`, rows: electorRows(address, nameservice) }
})

export const YARN_VIEW: View<YarnCluster> = blockView('YARN clusters', (cluster) => {
  const rows = electorRows(cluster.active?.id ?? null, cluster)
  const hasBreadcrumb = cluster.elector !== 'curator'
  return {
    title: `YARN cluster ${cluster.clusterId}`,
    rows: hasBreadcrumb ? rows : rows.filter(([label]) => label !== 'breadcrumb'),
  }
})
