/* Recognizes the znodes whose data version an application uses as state. */

import { sameData } from './model.ts'

export interface VersionRequirement {
  /** Whether the version must match exactly. Otherwise a higher one is acceptable. */
  readonly isExact: boolean
  /** The effect of a wrong version on the application. */
  readonly effect: string
}

/** Each replica stores the version in its `metadata_version`, and makes an ALTER conditional on it. */
const CLICKHOUSE: VersionRequirement = { isExact: true, effect: 'ClickHouse then rejects every ALTER of the table' }
/** Kafka generates a broker id by writing the znode and adding its version to reserved.broker.max.id. */
const KAFKA: VersionRequirement = { isExact: false, effect: 'Kafka then generates broker ids that are in use' }

const TABLE_METADATA = Buffer.from('metadata format version: ')
const REPLICA_METADATA = /\/replicas\/[^/]+\/metadata$/

/** Undefined unless a known application depends on the data version of this znode. */
export function versionRequirement(path: string, data: Uint8Array | null | undefined): VersionRequirement | undefined {
  if (path.endsWith('/brokers/seqid')) return KAFKA
  if (!path.endsWith('/metadata') || REPLICA_METADATA.test(path)) return undefined
  return sameData(data?.subarray(0, TABLE_METADATA.length), TABLE_METADATA) ? CLICKHOUSE : undefined
}
