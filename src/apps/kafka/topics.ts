/* The topics of a Kafka cluster, and the lists of partitions that kafka-topics reports. */
import type { Count, Int } from '../../support/json-types.ts'
import { type Context, parseValue, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { MIN_ISR, PARTITION_STATE, type PartitionState, REASSIGNMENT, TOPIC, type TopicInfo } from './formats.ts'

export interface Partition {
  readonly partition: Count
  /** @description Null if there is none, if it is not registered, or if the state is unknown. */
  readonly leader: Int | null
  readonly replicas: readonly Int[]
  /** @description Null if the state cannot be read. Such a partition is in none of the lists of problems. */
  readonly isr: readonly Int[] | null
}

export interface Topic {
  readonly name: string
  /** @description Null with an inter-broker protocol before 2.8. */
  readonly id: string | null
  /** @description From the topic or the cluster-wide dynamic default. Null if the tree has neither; 1 is then assumed. */
  readonly minIsr: Count | null
  readonly partitions: readonly Partition[]
}

export interface TopicPartition {
  readonly topic: string
  readonly partition: Count
}

export interface TopicLists {
  readonly topics: readonly Topic[]
  readonly underReplicated: readonly TopicPartition[]
  readonly offline: readonly TopicPartition[]
  readonly underMinIsr: readonly TopicPartition[]
  readonly reassigning: readonly TopicPartition[]
}

export interface StoredTopic extends TopicInfo {
  readonly name: string
  readonly minIsr: number | null
  /** Indexed like the assignment. Undefined if the znode does not exist, and null if it cannot be read. */
  readonly states: readonly (PartitionState | null | undefined)[]
  /** The partitions listed in `admin/reassign_partitions`, as `topic/partition`. */
  readonly requested: ReadonlySet<string>
}

/**
 * Reads the assignment, configuration and partition states of each topic. The paths of the states follow from the
 * assignment, so the `partitions` subtree need not be listed.
 */
export async function readTopics(root: TreeNode, names: readonly string[], context: Context): Promise<StoredTopic[]> {
  const pendingClusterValues = Promise.all([
    readParsed(context, root.below('config/brokers/<default>'), MIN_ISR),
    readParsed(context, root.below('admin/reassign_partitions'), REASSIGNMENT),
  ])
  const readTopic = async (name: string): Promise<readonly StoredTopic[]> => {
    const path = root.below(`brokers/topics/${name}`)
    const [topicInfo, config, [defaults, requested]] = await Promise.all([
      readParsed(context, path, TOPIC),
      readParsed(context, root.below(`config/topics/${name}`), MIN_ISR),
      pendingClusterValues,
    ])
    // A topic whose znode has since been deleted is left out. One that cannot be read (null) has no partitions.
    if (topicInfo === undefined) return []

    const { id, assignments } = topicInfo ?? { id: null, assignments: [] }
    const statePaths = assignments.map(({ partition }) => `${path}/partitions/${partition}/state`)
    const states = new Array<PartitionState | null | undefined>(statePaths.length)
    await context.values.each(statePaths, (value, index) => {
      states[index] = parseValue(context.report, statePaths[index]!, value, PARTITION_STATE)
    })
    const minIsr = config?.minIsr ?? defaults?.minIsr ?? null
    return [{ name, id, assignments, states, minIsr, requested: requested ?? NO_PARTITIONS }]
  }
  // Without topics, nothing else awaits the cluster's values, so they are awaited here too.
  const [topics] = await Promise.all([Promise.all(names.map(readTopic)), pendingClusterValues])
  return topics.flat()
}

const DEFAULT_MIN_ISR = 1
const NO_PARTITIONS: ReadonlySet<string> = new Set()

/** Applies the rules of kafka-topics. As in a metadata response, a broker that is not alive is never a leader. */
export function classifyTopics(storedTopics: readonly StoredTopic[], isAlive: (broker: number) => boolean): TopicLists {
  const lists: PartitionLists = { underReplicated: [], offline: [], underMinIsr: [], reassigning: [] }
  const topics = storedTopics.map((topic): Topic => {
    const partitions = topic.assignments.map((_, index) => classifyPartition(topic, index, isAlive, lists))
    return { name: topic.name, id: topic.id, minIsr: topic.minIsr, partitions }
  })
  return { topics, ...lists }
}

type PartitionLists = Record<Exclude<keyof TopicLists, 'topics'>, TopicPartition[]>

/** Describes a partition, and adds it to each list that applies. */
function classifyPartition(
  storedTopic: StoredTopic,
  index: number,
  isAlive: (broker: number) => boolean,
  lists: PartitionLists,
): Partition {
  const { name: topic, minIsr, assignments, states, requested } = storedTopic
  const { partition, replicas, adding, removing } = assignments[index]!
  const isRequested = requested.size > 0 && requested.has(`${topic}/${partition}`)
  if (adding.length + removing.length > 0 || isRequested) lists.reassigning.push({ topic, partition })

  // An unreadable state (null) allows no conclusion. A missing one (undefined) means no leader and an empty ISR.
  const state = states[index]
  if (state === null) return { partition, leader: null, replicas, isr: null }

  const leader = state !== undefined && state.leader >= 0 && isAlive(state.leader) ? state.leader : null
  const isr = state?.isr ?? []
  if (leader === null) lists.offline.push({ topic, partition })
  if (leader === null || isr.length < (minIsr ?? DEFAULT_MIN_ISR)) lists.underMinIsr.push({ topic, partition })
  // Replicas that a reassignment is still adding are not expected to be in sync.
  if (isr.length < replicas.length - adding.length) lists.underReplicated.push({ topic, partition })
  return { partition, leader, replicas, isr }
}
