/* The result of inspecting a Kafka cluster. */

import type { Count, Int } from '../../support/json-types.ts'
import type { Age } from '../application.ts'
import type { Migration } from './migration.ts'
import type { TopicLists } from './topics.ts'

export interface Broker extends Age {
  readonly id: Int
  readonly endpoints: readonly string[]
  readonly rack: string | null
  readonly session: bigint | null
  /** @description The broker epoch, which is the czxid of its registration. */
  readonly epoch: bigint | null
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
