/* Reports the problems of a Kafka cluster's partitions and controller. */

import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { abbreviateList } from '../report.ts'
import type { KafkaCluster } from './cluster.ts'
import type { Controller } from './formats.ts'
import type { StoredTopic, TopicPartition } from './topics.ts'

export function checkPartitions(cluster: KafkaCluster, { report }: Context, isAlive: (id: number) => boolean): void {
  const { path, offline, underMinIsr, underReplicated, deleting } = cluster
  const missingIds = findMissingBrokers(cluster, isAlive)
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

/** The ids of the brokers that have a replica and are not alive, in ascending order. */
function findMissingBrokers(cluster: KafkaCluster, isAlive: (id: number) => boolean): number[] {
  const replicas = cluster.topics
    .flatMap(({ partitions }) => partitions ?? [])
    .flatMap((partition) => partition.replicas)
  return [...new Set(replicas)].filter((id) => !isAlive(id)).sort((a, b) => a - b)
}

export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

interface ControllerFacts {
  /** Undefined if there is no controller, and null if its znode cannot be read. */
  readonly controller: Controller | null | undefined
  readonly isAlive: (broker: number) => boolean
}

export function checkController(
  root: TreeNode,
  cluster: KafkaCluster,
  facts: ControllerFacts,
  { report }: Context,
): void {
  const { path, migration } = cluster
  const { controller, isAlive } = facts
  const reportMismatch = (message: string): void =>
    report.add('kafka.controller-mismatch', 'warning', message, { path })

  if (controller === null) return
  if (controller === undefined) {
    const message = 'the cluster has no controller, so its leaders and ISRs may be out of date'
    report.add('kafka.no-controller', 'warning', message, { path })
  } else if (controller.kraftEpoch !== null) {
    const message = `KRaft controller ${controller.id} is in charge (${migration.state}): KRaft brokers are not listed, and the tree may be out of date`
    report.add('kafka.migration', 'info', message, { path })
  } else {
    if (!isAlive(controller.id)) reportMismatch(`controller ${controller.id} is not a registered broker`)
    if (root.child('controller')?.session === null) {
      reportMismatch('the controller znode is persistent, which blocks elections')
    }
  }
}

/** Applies only in ZooKeeper mode, because a KRaft controller writes its own epoch into the partition states. */
export function checkControllerEpoch(
  { path, controllerEpoch }: KafkaCluster,
  storedTopics: readonly StoredTopic[],
  { report }: Context,
): void {
  if (controllerEpoch === null) return
  const hasNewerEpoch = ({ states }: StoredTopic): boolean =>
    states.some((state) => state && state.controllerEpoch > controllerEpoch)
  const topicAhead = storedTopics.find(hasNewerEpoch)
  if (topicAhead === undefined) return
  const message = `topic ${topicAhead.name} has a newer controller epoch than ${controllerEpoch}`
  report.add('kafka.controller-mismatch', 'warning', message, { path })
}
