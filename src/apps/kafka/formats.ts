/* The values that Kafka stores in znodes. Unknown fields and versions are accepted.    Kafka: ZkData.scala */
import { hostPort } from '../../support/host-port.ts'
import { isRecord } from '../../support/is-record.ts'
import { type Format, integerOrNull, jsonFormat, stringOrNull, textFormat } from '../format.ts'

function isIdList(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every(Number.isSafeInteger)
}

/** Kafka writes -1 for a number that it has not recorded. */
function nonNegativeOrNull(value: unknown): number | null {
  const number = integerOrNull(value)
  return number === null || number < 0 ? null : number
}

export const EPOCH = textFormat('a decimal number', (text) => (/^\d{1,10}$/.test(text) ? Number(text) : null))

export const CLUSTER_ID = jsonFormat('the JSON of a cluster id', (json) => stringOrNull(json.id))

export interface Controller {
  readonly id: number
  /** Null unless a KRaft controller wrote the znode. */
  readonly kraftEpoch: number | null
}

const CONTROLLER_JSON = jsonFormat<Controller>('the JSON of a controller', (json) => {
  const id = integerOrNull(json.brokerid)
  if (id === null) return null
  return { id, kraftEpoch: nonNegativeOrNull(json.kraftControllerEpoch) }
})

/** Early releases of 0.8 wrote only the broker id, so a plain number (the format of `EPOCH`) is tried before JSON. */
export const CONTROLLER: Format<Controller> = {
  name: CONTROLLER_JSON.name,
  parse(bytes) {
    const id = EPOCH.parse(bytes)
    return id === null ? CONTROLLER_JSON.parse(bytes) : { id, kraftEpoch: null }
  },
}

export interface BrokerInfo {
  readonly endpoints: readonly string[]
  readonly rack: string | null
}

export const BROKER = jsonFormat<BrokerInfo>('the JSON of a broker', ({ endpoints, host, port, rack }) => {
  if (Array.isArray(endpoints) && endpoints.every((endpoint) => typeof endpoint === 'string')) {
    return { endpoints, rack: stringOrNull(rack) }
  }
  if (typeof host !== 'string' || typeof port !== 'number') return null
  return { endpoints: [`PLAINTEXT://${hostPort({ host, port })}`], rack: stringOrNull(rack) }
})

export interface Assignment {
  readonly partition: number
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}

export interface TopicInfo {
  readonly id: string | null
  readonly assignments: readonly Assignment[]
}

export const TOPIC = jsonFormat<TopicInfo>('the JSON of a replica assignment', (json) => {
  if (!isRecord(json.partitions)) return null
  const replicasForPartition = (replicasByPartition: unknown, partitionKey: string): readonly number[] => {
    const list = isRecord(replicasByPartition) ? replicasByPartition[partitionKey] : undefined
    return isIdList(list) ? list : []
  }

  const assignments: Assignment[] = []
  // `Object.entries` lists integer keys in ascending order, so the assignments need no sorting.
  for (const [partitionKey, replicas] of Object.entries(json.partitions)) {
    if (!/^\d{1,9}$/.test(partitionKey) || !isIdList(replicas)) return null
    const adding = replicasForPartition(json.adding_replicas, partitionKey)
    const removing = replicasForPartition(json.removing_replicas, partitionKey)
    assignments.push({ partition: Number(partitionKey), replicas, adding, removing })
  }
  return { id: stringOrNull(json.topic_id), assignments }
})

export interface PartitionState {
  /** Negative if the partition has no leader. */
  readonly leader: number
  readonly isr: readonly number[]
  readonly controllerEpoch: number
}

export const PARTITION_STATE = jsonFormat<PartitionState>('the JSON of a partition state', (json) => {
  const leader = integerOrNull(json.leader)
  if (leader === null || !isIdList(json.isr)) return null
  return { leader, isr: json.isr, controllerEpoch: integerOrNull(json.controller_epoch) ?? 0 }
})

/** Keeps only min.insync.replicas (null if it is not set), because a configuration can contain passwords. */
export const MIN_ISR = jsonFormat<{ readonly minIsr: number | null }>('the JSON of a configuration', ({ config }) => {
  if (!isRecord(config)) return null
  const value = stringOrNull(config['min.insync.replicas'])?.trim() ?? ''
  return { minIsr: /^\d{1,9}$/.test(value) ? Number(value) : null }
})

/** `admin/reassign_partitions`, as `topic/partition`. Releases before 2.4 record a reassignment only there. */
export const REASSIGNMENT = jsonFormat<ReadonlySet<string>>('the JSON of a reassignment', ({ partitions }) => {
  if (!Array.isArray(partitions) || !partitions.every(isRecord)) return null
  return new Set(partitions.map(({ topic, partition }) => `${stringOrNull(topic)}/${integerOrNull(partition)}`))
})

export interface MigrationInfo {
  /** Each field is null until the migration has recorded it. */
  readonly controllerId: number | null
  readonly controllerEpoch: number | null
  readonly metadataOffset: number | null
}

export const MIGRATION = jsonFormat<MigrationInfo>('the JSON of a KRaft migration', (json) => {
  if (integerOrNull(json.kraft_metadata_offset) === null) return null
  return {
    controllerId: nonNegativeOrNull(json.kraft_controller_id),
    controllerEpoch: nonNegativeOrNull(json.kraft_controller_epoch),
    metadataOffset: nonNegativeOrNull(json.kraft_metadata_offset),
  }
})
