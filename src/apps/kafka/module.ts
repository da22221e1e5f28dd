/* Finds and reads Kafka clusters in ZooKeeper mode, or in a migration to KRaft. */

import { plural } from '../../support/plural.ts'
import { ageOf, type Context, dateOf, type Module, readParsed } from '../application.ts'
import { type Coverage, covered, partsOfRoot } from '../coverage.ts'
import type { TreeNode } from '../node.ts'
import { checkController, checkControllerEpoch, checkPartitions } from './checks.ts'
import type { Broker, KafkaCluster } from './cluster.ts'
import { BROKER, CLUSTER_ID, CONTROLLER, EPOCH, MIGRATION } from './formats.ts'
import { isKraftController, isZooKeeperMode, migrationState } from './migration.ts'
import { classifyTopics, readTopics } from './topics.ts'

/** The children of a cluster's root. */
const PARTS = [
  ...'admin brokers cluster config consumers controller controller_epoch delegation_token feature'.split(' '),
  ...'isr_change_notification latest_producer_id_block log_dir_event_notification migration'.split(' '),
  ...'kafka-acl kafka-acl-changes kafka-acl-extended kafka-acl-extended-changes'.split(' '),
]

const COVERAGE: Coverage = {
  ...covered('brokers cluster controller controller_epoch migration feature latest_producer_id_block'),
  admin: covered('delete_topics reassign_partitions'),
  config: covered('topics brokers changes'),
  'kafka-acl': {},
  'kafka-acl-extended': { prefixed: {} },
  delegation_token: {},
}

export const kafka: Module<KafkaCluster> = {
  find: (survey) =>
    survey
      .parentsOf('brokers')
      .filter(isKafka)
      .map((root) => ({
        ...partsOfRoot('kafka', 'Kafka', root, PARTS, COVERAGE),
        running: (root.child('brokers')!.child('ids')?.znode?.children ?? 0) > 0,
        read: (context) => readCluster(root, context),
      })),
  summarize({ brokers, controller, topics }) {
    const partitions = topics.reduce((sum, topic) => sum + topic.partitions.length, 0)
    const counts = [plural(brokers.length, 'broker'), plural(topics.length, 'topic'), plural(partitions, 'partition')]
    return `${counts.join(', ')}, ${controller === null ? 'no controller' : `controller ${controller}`}`
  },
}

function isKafka(root: TreeNode): boolean {
  const brokers = root.child('brokers')!
  if (!brokers.unreadable && !brokers.has('ids', 'topics')) return false
  if (root.has('controller_epoch') || root.has('config', 'isr_change_notification')) return true
  return brokers.has('seqid') && root.has('config', 'admin')
}

async function readCluster(root: TreeNode, context: Context): Promise<KafkaCluster> {
  const idsNode = root.child('brokers')!.child('ids')
  const topics = root.child('brokers')!.child('topics')
  const deleting = root.child('admin')?.child('delete_topics')?.childNames() ?? []
  const deletingNames = new Set(deleting)
  const topicNames = (topics?.childNames() ?? []).filter((name) => !deletingNames.has(name))
  // `readParsed` returns undefined for a missing znode, and null for a value that is unreadable or unparsable.
  const [clusterId, controller, epoch, migration, brokers, storedTopics] = await Promise.all([
    readParsed(context, root.below('cluster/id'), CLUSTER_ID),
    readParsed(context, root.below('controller'), CONTROLLER),
    readParsed(context, root.below('controller_epoch'), EPOCH),
    readParsed(context, root.below('migration'), MIGRATION),
    readBrokers(idsNode, context),
    readTopics(root, topicNames, context),
  ])
  const registeredIds = new Set(brokers.map(({ id }) => id))
  const isKraft = isKraftController(controller)
  // KRaft brokers do not register in ZooKeeper. If the list of brokers may be incomplete, every broker counts as alive.
  const areAllBrokersKnown = idsNode !== undefined && !idsNode.unreadable && !isKraft
  const isAlive = (id: number): boolean => !areAllBrokersKnown || registeredIds.has(id)
  const hasNoBrokers = idsNode?.unreadable === false && brokers.length === 0

  const cluster: KafkaCluster = {
    path: root.path,
    clusterId: clusterId ?? null,
    controller: controller?.id ?? null,
    controllerEpoch: epoch ?? null,
    controllerSince: ageOf(root.child('controller'), context).since,
    brokers,
    ...classifyTopics(storedTopics, isAlive),
    deleting,
    migration: {
      state: migrationState(migration, controller, hasNoBrokers),
      kraftControllerId: migration?.controllerId ?? null,
      kraftControllerEpoch: migration?.controllerEpoch ?? null,
      metadataOffset: migration?.metadataOffset ?? null,
      updated: dateOf(root.child('migration')?.znode?.stat.mtime),
    },
  }
  checkPartitions(cluster, context, isAlive)
  checkController(root, cluster, { controller, isAlive }, context)
  if (isZooKeeperMode(controller, cluster.migration)) checkControllerEpoch(cluster, storedTopics, context)
  return cluster
}

async function readBrokers(idsNode: TreeNode | undefined, context: Context): Promise<readonly Broker[]> {
  const readBroker = async (node: TreeNode): Promise<readonly Broker[]> => {
    const registration = await readParsed(context, node.path, BROKER)
    // A broker whose znode has since been deleted is left out. One whose value cannot be read (null) is still listed.
    if (registration === undefined) return []
    const { endpoints, rack } = registration ?? { endpoints: [], rack: null }
    const epoch = node.znode?.stat.czxid ?? null
    return [{ id: Number(node.name), endpoints, rack, session: node.session, epoch, ...ageOf(node, context) }]
  }
  const nodes = [...(idsNode?.children() ?? [])].filter(({ name }) => /^\d{1,10}$/.test(name))
  return (await Promise.all(nodes.map(readBroker))).flat().sort((a, b) => a.id - b.id)
}
