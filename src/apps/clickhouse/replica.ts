/* Reads one replica of a table, and computes the metrics that system.replicas reports. */

import { hostPort } from '../../support/host-port.ts'
import type { Count } from '../../support/json-types.ts'
import { dateOf, parseValue } from '../application.ts'
import type { Format } from '../format.ts'
import type { TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import { bytesOf, type Value } from '../values.ts'
import { addressIn, FLAG, MUTATION_POINTER, NO_MUTATION, POINTER, VERSION } from './formats.ts'
import { isHeld, pickReplica } from './layout.ts'

/** @description A field is null if its znode is missing, unreadable or unparsable. */
export interface Replica {
  readonly name: string
  /** @description False if its server is down or the table is read-only there. */
  readonly active: boolean | null
  /** @description A lost replica must copy the state of another before it works again. */
  readonly lost: boolean | null
  /** @description The znodes that a half-dropped replica lacks. */
  readonly missing: readonly string[]
  readonly session: bigint | null
  readonly activeSince: Date | null
  /** @description The host and native port. Read only for a replica that is not active. */
  readonly address: string | null
  readonly logPointer: Count | null
  /** @description The log entries that it has not yet copied to its queue. */
  readonly lag: Count | null
  /** @description The age of the oldest of those entries. */
  readonly lagMs: Count | null
  readonly queueSize: Count | null
  /** @description The age of the oldest entry of the queue. */
  readonly queueAgeMs: Count | null
  readonly parts: Count | null
}

export interface QueueEntry {
  readonly name: string
  readonly ageMs: number
  readonly operation: 'merge' | 'mutate' | null
}

export interface ReplicaFacts {
  readonly replica: Replica
  readonly queue: TreeNode | undefined
  readonly parts: TreeNode | undefined
  readonly neverActive: boolean
  /** The last finished mutation; null if that is unknown. */
  readonly mutationPointer: number | null
  /** Null if it is unknown. Early releases do not record it. */
  readonly metadataVersion: number | null
  /** The oldest entries of the queue. They are read only if one of them, or a mutation, may be overdue. */
  readonly entries: readonly QueueEntry[]
}

export interface Logs {
  readonly root: TreeNode
  /** Null if the log is missing or unreadable. */
  readonly log: readonly number[] | null
  readonly mutations: readonly number[]
}

const REQUIRED_CHILDREN = ['host', 'log_pointer', 'queue', 'parts'] as const

/** A replica before its values are read. */
export interface ReplicaLayout {
  readonly node: TreeNode
  readonly children: ReturnType<typeof pickReplica>
  /** The values that `parseReplica` needs. */
  readonly paths: readonly string[]
}

export function replicaAt(node: TreeNode, hasMutations: boolean): ReplicaLayout {
  const children = pickReplica(node)
  const paths = [node.below('log_pointer'), node.below('is_lost')]
  if (hasMutations) paths.push(node.below('mutation_pointer'))
  if (children.metadata_version !== undefined) paths.push(node.below('metadata_version'))
  if (!node.unreadable && !isHeld(children.is_active)) paths.push(node.below('host'))
  return { node, children, paths }
}

/** The age fields of the result are null until `withAges` fills them in. */
export function parseReplica(
  layout: ReplicaLayout,
  rawValues: readonly Value[],
  logs: Logs,
  report: Report,
): ReplicaFacts {
  const { node, children } = layout
  const { is_active: activeMarker, queue, parts } = children
  const active = node.unreadable ? null : isHeld(activeMarker)
  const { logPointer, lost, mutationPointer, metadataVersion } = parseState(layout, rawValues, logs, report)
  // `replicaAt` lists the host last, and only for an inactive replica.
  const hostBytes = active === false ? bytesOf(rawValues.at(-1)) : null
  const address = addressIn(hostBytes)
  const missing: string[] = active === null ? [] : REQUIRED_CHILDREN.filter((name) => children[name] === undefined)
  if (children.metadata_version !== undefined && children.metadata === undefined) missing.push('metadata')

  const replica: Replica = {
    name: node.name,
    active,
    lost,
    missing,
    session: activeMarker?.session ?? null,
    activeSince: active ? dateOf(activeMarker?.znode?.stat.ctime) : null,
    address: address === null ? null : hostPort(address),
    logPointer,
    lag: countUnreadEntries(logs.log, logPointer),
    lagMs: null,
    queueSize: childCountIfReadable(queue),
    queueAgeMs: null,
    parts: childCountIfReadable(parts),
  }
  // The `host` znode is empty until the replica first becomes active.
  return { replica, queue, parts, neverActive: hostBytes?.length === 0, mutationPointer, metadataVersion, entries: [] }
}

/** `logPointer` is the number of the next entry that the replica will read. */
function countUnreadEntries(log: Logs['log'], logPointer: number | null): number | null {
  if (log === null || logPointer === null) return null
  const newestEntry = log.at(-1)
  return newestEntry === undefined ? 0 : Math.max(0, newestEntry + 1 - logPointer)
}

type StoredState = Pick<Replica, 'logPointer' | 'lost'> & Pick<ReplicaFacts, 'mutationPointer' | 'metadataVersion'>

/** Parses the values in the order in which `replicaAt` lists their paths. */
function parseState(
  { children, paths }: ReplicaLayout,
  rawValues: readonly Value[],
  logs: Logs,
  report: Report,
): StoredState {
  let nextIndex = 0
  const parseNext = <T>(format: Format<T>): T | null | undefined => {
    const index = nextIndex++
    return parseValue(report, paths[index]!, rawValues[index]!, format)
  }

  // A value is undefined if its znode is missing, and null if it is unreadable or unparsable. A missing `is_lost` or
  // `mutation_pointer` has a default, whereas null remains "unknown".
  const logPointer = parseNext(POINTER)
  const lost = parseNext(FLAG)
  const mutationPointer = logs.mutations.length > 0 ? parseNext(MUTATION_POINTER) : null
  const metadataVersion = children.metadata_version === undefined ? null : parseNext(VERSION)
  return {
    logPointer: logPointer ?? null,
    lost: lost === undefined ? false : lost,
    mutationPointer: mutationPointer === undefined ? NO_MUTATION : mutationPointer,
    metadataVersion: metadataVersion ?? null,
  }
}

function childCountIfReadable(directory: TreeNode | undefined): number | null {
  return directory === undefined || directory.unreadable ? null : directory.childCount
}
