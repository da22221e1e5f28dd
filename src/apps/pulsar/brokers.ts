/*
 * Pulsar's brokers, their leader and the owners of bundles. All are ephemeral JSON.    Pulsar: LeaderBroker, OwnershipCache
 *
 *   loadbalance/brokers/HOST:PORT
 *   loadbalance/leader, or loadbalance/extension/leader with the extensible load manager
 *   namespace/TENANT/NAMESPACE/RANGE; the extensible load manager keeps the owners in a topic instead
 */
import type { Count } from '../../support/json-types.ts'
import {
  type Age,
  ageOf,
  type Context,
  type Format,
  type JsonObject,
  jsonFormat,
  jsonObject,
  parseValue,
  readParsed,
  stringOrNull,
} from '../application.ts'
import { compareText, type TreeNode } from '../node.ts'

export interface Broker extends Age {
  /** @description The host and the web service port. */
  readonly id: string
  readonly serviceUrl: string | null
  readonly version: string | null
  readonly session: bigint | null
  /** @description The number of bundles that it owns. Null if the owners are not in ZooKeeper or are unreadable. */
  readonly bundles: Count | null
}

export interface Bundle {
  /** @description `TENANT/NAMESPACE/RANGE`. */
  readonly name: string
  /** @description The id of the broker, or its URL if it is not registered. */
  readonly owner: string | null
  readonly unloading: boolean
}

export interface Coordination {
  readonly loadManager: 'modular' | 'extensible' | null
  /** @description Null if the registrations are unreadable. */
  readonly brokers: readonly Broker[] | null
  readonly leader: string | null
  readonly leaderSince: Date | null
  /** @description The bundles that have an owner. Null if the owners are not in ZooKeeper or are unreadable. */
  readonly bundles: readonly Bundle[] | null
}

const REGISTRATION: Format<JsonObject> = { name: 'the JSON of a Pulsar broker', parse: jsonObject }

/** Before Pulsar 3.2, the value has only the broker's URL. */
export const LEADER = jsonFormat<string>('the JSON of the leader broker', (json) => {
  return stringOrNull(json.brokerId) ?? authority(json.serviceUrl)
})

function authority(url: unknown): string | null {
  return /^[\w+]+:\/\/([^/]+)/.exec(stringOrNull(url) ?? '')?.[1] ?? null
}

/** A broker, with the addresses by which other znodes may refer to it. */
interface Registration {
  readonly node: TreeNode
  readonly json: JsonObject | null
  readonly addresses: readonly (string | null)[]
}

export async function readCoordination(root: TreeNode, context: Context): Promise<Coordination> {
  const { path } = root
  const balance = root.child('loadbalance')
  const directory = balance?.child('brokers')
  const extension = balance?.child('extension')
  const leaders = [extension?.child('leader'), balance?.child('leader')].filter((node) => node !== undefined)
  const [registered, elected, owned] = await Promise.all([
    readRegistered(directory?.sortedChildren() ?? [], context),
    leaders[0] && readParsed(context, leaders[0].path, LEADER),
    readRegistered(bundlesIn(root.child('namespace')), context),
  ])
  const isKnown = !balance?.unreadable && !directory?.unreadable
  const brokerOf = brokerLookup(registered)
  const isExtensible =
    extension?.has('leader') || registered.some(({ json }) => /Extensible/.test(String(json?.loadManagerClassName)))
  const registeredLeader = elected ? brokerOf([elected], leaders[0]!) : undefined
  const leader = elected ? (registeredLeader ?? elected) : null
  if (isKnown) {
    const isVacant = leaders.length === 0 && !extension?.unreadable
    checkLeadership(path, registered, { isVacant, elected, registeredLeader }, context)
  }

  const ownedBundles = owned.map((bundle) =>
    bundleOf(root, bundle, brokerOf(bundle.addresses, bundle.node), isKnown, context),
  )
  const areOwnersInTopic = isExtensible && ownedBundles.length === 0
  if (areOwnersInTopic) {
    const message = `the bundle owners of Pulsar at ${path} were not checked: the extensible load manager keeps them in a topic`
    context.report.notChecked(path, message, 'Run "pulsar-admin brokers namespaces" for each broker.')
  }
  const bundles = areOwnersInTopic || hasUnreadable(root.child('namespace')) ? null : ownedBundles
  const brokers = registered.map(({ node, json }) => ({
    id: node.name,
    serviceUrl: stringOrNull(json?.pulsarServiceUrl) ?? stringOrNull(json?.pulsarServiceUrlTls),
    version: stringOrNull(json?.brokerVersionString) ?? stringOrNull(json?.brokerVersion),
    session: node.session,
    ...ageOf(node, context),
    bundles: bundles?.filter(({ owner }) => owner === node.name).length ?? null,
  }))
  return {
    loadManager: loadManagerOf(isExtensible, registered),
    brokers: isKnown ? brokers : null,
    leader,
    leaderSince: ageOf(leaders[0], context).since,
    bundles,
  }
}

interface Leadership {
  readonly isVacant: boolean
  /** The id or address in the leader znode. */
  readonly elected: string | null | undefined
  readonly registeredLeader: string | undefined
}

function checkLeadership(
  path: string,
  brokers: readonly Registration[],
  { isVacant, elected, registeredLeader }: Leadership,
  context: Context,
): void {
  if (brokers.length === 0) {
    context.report.add('pulsar.no-brokers', 'error', `Pulsar at ${path} has no running broker`, { path })
  } else if (isVacant) {
    context.report.add('pulsar.no-leader', 'warning', `Pulsar at ${path} has no leader broker`, { path })
  } else if (elected && registeredLeader === undefined) {
    const message = `the leader ${elected} of Pulsar at ${path} is not a registered broker`
    context.report.add('pulsar.unregistered-broker', 'warning', message, { path })
  }
}

function loadManagerOf(isExtensible: boolean, brokers: readonly Registration[]): Coordination['loadManager'] {
  if (isExtensible) return 'extensible'
  return brokers.length > 0 ? 'modular' : null
}

const URL_FIELDS = ['webServiceUrl', 'httpUrl', 'pulsarServiceUrl', 'nativeUrl'].flatMap((name) => [name, `${name}Tls`])

async function readRegistered(
  nodes: readonly TreeNode[],
  { values, report }: Context,
): Promise<readonly Registration[]> {
  const found = await values.all(nodes.map(({ path }) => path))
  return nodes.flatMap((node, i) => {
    const json = parseValue(report, node.path, found[i]!, REGISTRATION)
    return json === undefined ? [] : [{ node, json, addresses: URL_FIELDS.map((field) => authority(json?.[field])) }]
  })
}

/** Finds a broker by one of its addresses, or by its session if its registration cannot be parsed. */
function brokerLookup(
  brokers: readonly Registration[],
): (addresses: Registration['addresses'], node: TreeNode) => string | undefined {
  const ids = new Map<string | bigint | null, string>()
  for (const { node, addresses } of brokers) {
    for (const key of [...addresses, node.name, node.session]) ids.set(key, node.name)
  }
  ids.delete(null)
  return (addresses, { session }) => [...addresses, session].map((key) => ids.get(key)).find((id) => id !== undefined)
}

const RANGE = /^0x[0-9a-f]{8}_0x[0-9a-f]{8}$/

function bundlesIn(directory: TreeNode | undefined): readonly TreeNode[] {
  const collect = (node: TreeNode): TreeNode[] =>
    RANGE.test(node.name) ? [node] : [...node.children()].flatMap(collect)
  return directory === undefined ? [] : collect(directory).sort((a, b) => compareText(a.path, b.path))
}

function hasUnreadable(directory: TreeNode | undefined): boolean {
  return directory !== undefined && (directory.unreadable || directory.someChild(hasUnreadable))
}

/** A broker stops closing the topics of a bundle after namespaceBundleUnloadingTimeoutMs, by default one minute. */
const MAX_UNLOADING_MS = 5 * 60_000

function bundleOf(
  root: TreeNode,
  owned: Registration,
  broker: string | undefined,
  isKnown: boolean,
  context: Context,
): Bundle {
  const { node, json } = owned
  const { path } = node
  const name = path.slice(root.below('namespace/').length)
  const owner = broker ?? stringOrNull(json?.nativeUrl) ?? stringOrNull(json?.nativeUrlTls)
  const unloading = json?.disabled === true
  const unchangedMs = (context.nowMs ?? 0) - Number(node.znode?.stat.mtime ?? context.nowMs)
  if (isKnown && json !== null && broker === undefined) {
    const message = `bundle ${name} is owned by ${owner ?? 'a process'}, which is not a registered broker`
    context.report.add('pulsar.unregistered-broker', 'warning', message, { path })
  } else if (unloading && unchangedMs > MAX_UNLOADING_MS) {
    const message = `broker ${owner} has been unloading bundle ${name} for ${Math.floor(unchangedMs / 60_000)} minutes`
    context.report.add('pulsar.bundle-unloading', 'warning', message, { path })
  }
  return { name, owner, unloading }
}
