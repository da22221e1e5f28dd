/* Infers the stage of a migration to KRaft from the `migration` and `controller` znodes. */

import type { Int } from '../../support/json-types.ts'
import type { Controller, MigrationInfo } from './formats.ts'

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

/** `migration` and `controller` are undefined if the znode is missing, and null if its value cannot be read. */
export function migrationState(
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

export function isKraftController(controller: Controller | null | undefined): boolean {
  return controller !== undefined && controller !== null && controller.kraftEpoch !== null
}

/** Without a readable controller, the migration state decides the mode. */
export function isZooKeeperMode(controller: Controller | null | undefined, migration: Migration): boolean {
  return controller ? controller.kraftEpoch === null : migration.state === 'pre-migration'
}
