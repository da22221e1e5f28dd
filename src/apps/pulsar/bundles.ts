/*
 * Lists and checks the owners of bundles. A bundle is a hash range of the topics in a namespace. A broker claims it
 * with the ephemeral znode `namespace/TENANT/NAMESPACE/RANGE`.
 */

import { ascending } from '../../support/bigint.ts'
import type { Context } from '../application.ts'
import { stringOrNull } from '../format.ts'
import type { TreeNode } from '../node.ts'
import type { BrokerLookup, Registration } from './registrations.ts'

export interface Bundle {
  /** @description `TENANT/NAMESPACE/RANGE`. */
  readonly name: string
  /** @description The id of the broker, or its URL if it is not registered. */
  readonly owner: string | null
  readonly unloading: boolean
}

const RANGE = /^0x[0-9a-f]{8}_0x[0-9a-f]{8}$/

export function findBundleNodes(directory: TreeNode | undefined): readonly TreeNode[] {
  const collect = (node: TreeNode): TreeNode[] =>
    RANGE.test(node.name) ? [node] : [...node.children()].flatMap(collect)
  return directory === undefined ? [] : collect(directory).sort((a, b) => ascending(a.path, b.path))
}

interface BrokerFacts {
  readonly findBrokerId: BrokerLookup
  readonly areBrokersKnown: boolean
  /** Whether the brokers use the extensible load manager. */
  readonly isExtensible: boolean
}

/** Null if the owners are not in ZooKeeper or are unreadable. */
export function listAndCheckBundles(
  root: TreeNode,
  ownerships: readonly Registration[],
  { findBrokerId, areBrokersKnown, isExtensible }: BrokerFacts,
  context: Context,
): readonly Bundle[] | null {
  const { path } = root
  const ownedBundles = ownerships.map((bundle) =>
    describeAndCheckBundle(root, bundle, findBrokerId(bundle.addresses, bundle.node), areBrokersKnown, context),
  )
  const areOwnersInTopic = isExtensible && ownedBundles.length === 0
  if (areOwnersInTopic) {
    const message = `the bundle owners of Pulsar at ${path} were not checked: the extensible load manager keeps them in a topic`
    context.report.notChecked(path, message, 'Run "pulsar-admin brokers namespaces" for each broker.')
    return null
  }
  return hasUnreadable(root.child('namespace')) ? null : ownedBundles
}

function hasUnreadable(directory: TreeNode | undefined): boolean {
  return directory !== undefined && (directory.unreadable || directory.someChild(hasUnreadable))
}

/** Well above namespaceBundleUnloadingTimeoutMs (default: one minute), after which a broker stops closing topics. */
const MAX_UNLOADING_MS = 5 * 60_000

function describeAndCheckBundle(
  root: TreeNode,
  ownership: Registration,
  brokerId: string | undefined,
  areBrokersKnown: boolean,
  context: Context,
): Bundle {
  const { node, json } = ownership
  const { path } = node
  const name = path.slice(root.below('namespace/').length)
  const owner = brokerId ?? stringOrNull(json?.nativeUrl) ?? stringOrNull(json?.nativeUrlTls)
  const unloading = json?.disabled === true
  // If either time is unknown, this is at most 0, so the unloading is not reported.
  const unchangedMs = (context.nowMs ?? 0) - Number(node.znode?.stat.mtime ?? context.nowMs)
  if (areBrokersKnown && json !== null && brokerId === undefined) {
    const message = `bundle ${name} is owned by ${owner ?? 'a process'}, which is not a registered broker`
    context.report.add('pulsar.unregistered-broker', 'warning', message, { path })
  } else if (unloading && unchangedMs > MAX_UNLOADING_MS) {
    const message = `broker ${owner} has been unloading bundle ${name} for ${Math.floor(unchangedMs / 60_000)} minutes`
    context.report.add('pulsar.bundle-unloading', 'warning', message, { path })
  }
  return { name, owner, unloading }
}
