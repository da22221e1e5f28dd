/* A Kafka cluster in ZooKeeper mode, or in a migration to KRaft. */
import type { Count, Int } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context, dateOf, type Module, readParsed } from '../application.ts'
import { type Coverage, covered, partsOfRoot } from '../coverage.ts'
import type { TreeNode } from '../node.ts'
import { abbreviateList } from '../report.ts'
import { BROKER, CLUSTER_ID, CONTROLLER, type Controller, EPOCH, MIGRATION, type MigrationInfo } from './formats.ts'
import { classifyTopics, readTopics, type StoredTopic, type TopicLists, type TopicPartition } from './topics.ts'

export interface Broker extends Age {
  readonly id: Int
  readonly endpoints: readonly string[]
  readonly rack: string | null
  readonly session: bigint | null
  /** @description The broker epoch, which is the czxid of its registration. */
  readonly epoch: bigint | null
}

export interface Migration {
  /**
   * @description prepared: the metadata is not copied yet. dual-write: a KRaft controller also writes to ZooKeeper.
   * brokers-migrated: no broker is registered in ZooKeeper; the tree does not show whether the migration is finalized.
   * reverted: a ZooKeeper broker is the controller again.
   */
  readonly state: 'pre-migration' | 'prepared' | 'dual-write' | 'brokers-migrated' | 'reverted' | 'unknown'
  readonly kraftControllerId: Int | null
  readonly kraftControllerEpoch: Int | null
  /** @description The last offset of the KRaft metadata log that was written to ZooKeeper. */
  readonly metadataOffset: Int | null
  readonly updated: Date | null
}

export interface KafkaCluster extends TopicLists {
  readonly path: string
  readonly clusterId: string | null
  /** @description A broker id, or the id of a KRaft controller during a migration. */
  readonly controller: Int | null
  readonly controllerEpoch: Count | null
  readonly controllerSince: Date | null
  readonly brokers: readonly Broker[]
  /** @description Topics that wait for deletion. They are in no other list. */
  readonly deleting: readonly string[]
  readonly migration: Migration
}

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
  checkController(root, cluster, { controller, isAlive, storedTopics }, context)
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

function isKraftController(controller: Controller | null | undefined): boolean {
  return controller !== undefined && controller !== null && controller.kraftEpoch !== null
}

/** `migration` and `controller` are undefined if the znode is missing, and null if its value cannot be read. */
function migrationState(
  migration: MigrationInfo | null | undefined,
  controller: Controller | null | undefined,
  hasNoBrokers: boolean,
): Migration['state'] {
  const isKraft = isKraftController(controller)
  if (migration === undefined) return isKraft ? 'prepared' : 'pre-migration'
  if (migration === null) return 'unknown'
  if (migration.metadataOffset === null) return 'prepared'
  if (isKraft) return hasNoBrokers ? 'brokers-migrated' : 'dual-write'
  return controller ? 'reverted' : 'unknown'
}

function checkPartitions(cluster: KafkaCluster, { report }: Context, isAlive: (id: number) => boolean): void {
  const { path, offline, underMinIsr, underReplicated, deleting } = cluster
  const replicas = cluster.topics
    .flatMap(({ partitions }) => partitions ?? [])
    .flatMap((partition) => partition.replicas)
  const missingIds = [...new Set(replicas)].filter((id) => !isAlive(id)).sort((a, b) => a - b)
  const brokers = `${missingIds.length === 1 ? 'broker' : 'brokers'} ${abbreviateList(missingIds.map(String))}`
  const problemLists = [
    ['kafka.offline', 'error', offline, 'offline'],
    ['kafka.under-min-isr', 'warning', underMinIsr, 'below min.insync.replicas'],
    ['kafka.under-replicated', 'warning', underReplicated, 'under-replicated'],
  ] as const
  for (const [code, severity, affected, state] of problemLists) {
    if (affected.length === 0) continue
    const message = `${plural(affected.length, 'partition')} ${affected.length === 1 ? 'is' : 'are'} ${state}`
    const evidence = { partitions: affected.length }
    const remedy = missingIds.length > 0 && code !== 'kafka.offline' ? `Start the missing ${brokers}.` : undefined
    report.add(code, severity, `${message}: ${abbreviateList(affected.map(partitionName))}`, { path, evidence, remedy })
  }
  if (deleting.length > 0) {
    report.add('kafka.deleting', 'info', `topics waiting for deletion: ${abbreviateList(deleting)}`, { path })
  }
}

export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

interface ControllerFacts {
  /** Undefined if there is no controller, and null if its znode cannot be read. */
  readonly controller: Controller | null | undefined
  readonly isAlive: (broker: number) => boolean
  readonly storedTopics: readonly StoredTopic[]
}

function checkController(root: TreeNode, cluster: KafkaCluster, facts: ControllerFacts, { report }: Context): void {
  const { path, controllerEpoch, migration } = cluster
  const { controller, isAlive, storedTopics } = facts
  const reportMismatch = (message: string): void =>
    report.add('kafka.controller-mismatch', 'warning', message, { path })
  if (controller === undefined) {
    const message = 'the cluster has no controller, so its leaders and ISRs may be out of date'
    report.add('kafka.no-controller', 'warning', message, { path })
  } else if (controller !== null && controller.kraftEpoch !== null) {
    const message = `KRaft controller ${controller.id} is in charge (${migration.state}): KRaft brokers are not listed, and the tree may be out of date`
    report.add('kafka.migration', 'info', message, { path })
  } else if (controller !== null) {
    if (!isAlive(controller.id)) reportMismatch(`controller ${controller.id} is not a registered broker`)
    if (root.child('controller')?.session === null) {
      reportMismatch('the controller znode is persistent, which blocks elections')
    }
  }

  // A KRaft controller writes its own epoch into the partition states, so they are compared with `controller_epoch`
  // only in ZooKeeper mode. Without a readable controller, the migration state decides the mode.
  const isZooKeeperMode = controller ? controller.kraftEpoch === null : migration.state === 'pre-migration'
  if (!isZooKeeperMode) return
  const hasNewerEpoch = ({ states }: StoredTopic): boolean =>
    controllerEpoch !== null && states.some((state) => state && state.controllerEpoch > controllerEpoch)
  const topicAhead = storedTopics.find(hasNewerEpoch)
  if (topicAhead !== undefined) {
    reportMismatch(`topic ${topicAhead.name} has a newer controller epoch than ${controllerEpoch}`)
  }
}
