/*
 * Pulsar's brokers, their leader and the owners of bundles. All are ephemeral JSON.    Pulsar: LeaderBroker, OwnershipCache
 *
 *   loadbalance/brokers/HOST:PORT
 *   loadbalance/leader, or loadbalance/extension/leader with the extensible load manager
 *   namespace/TENANT/NAMESPACE/RANGE; the extensible load manager keeps the owners in a topic instead
 */
import type { Count } from '../../support/json-types.ts'
import { type Age, ageOf, type Context, parseValue, readParsed } from '../application.ts'
import { type Format, type JsonObject, jsonFormat, jsonObject, stringOrNull } from '../format.ts'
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
  return stringOrNull(json.brokerId) ?? parseUrlAuthority(json.serviceUrl)
})

function parseUrlAuthority(url: unknown): string | null {
  return /^[\w+]+:\/\/([^/]+)/.exec(stringOrNull(url) ?? '')?.[1] ?? null
}

/** The znode of a broker or of an owned bundle, with the broker addresses in its value. */
interface Registration {
  readonly node: TreeNode
  readonly json: JsonObject | null
  readonly addresses: readonly (string | null)[]
}

export async function readCoordination(root: TreeNode, context: Context): Promise<Coordination> {
  const { path } = root
  const loadBalanceNode = root.child('loadbalance')
  const brokersNode = loadBalanceNode?.child('brokers')
  const extension = loadBalanceNode?.child('extension')
  const leaderNode = extension?.child('leader') ?? loadBalanceNode?.child('leader')
  const [registrations, electedId, ownerships] = await Promise.all([
    readRegistrations(brokersNode?.sortedChildren() ?? [], context),
    leaderNode === undefined ? undefined : readParsed(context, leaderNode.path, LEADER),
    readRegistrations(findBundleNodes(root.child('namespace')), context),
  ])

  const areBrokersKnown = !loadBalanceNode?.unreadable && !brokersNode?.unreadable
  const findBrokerId = createBrokerLookup(registrations)
  const isExtensible =
    extension?.has('leader') || registrations.some(({ json }) => /Extensible/.test(String(json?.loadManagerClassName)))
  // `electedId` is set only if the leader znode exists and could be parsed.
  const registeredLeader = electedId ? findBrokerId([electedId], leaderNode!) : undefined
  const leader = electedId ? (registeredLeader ?? electedId) : null
  if (areBrokersKnown) {
    const isVacant = leaderNode === undefined && !extension?.unreadable
    checkLeadership(path, registrations, { isVacant, electedId, registeredLeader }, context)
  }

  const ownedBundles = ownerships.map((bundle) =>
    describeAndCheckBundle(root, bundle, findBrokerId(bundle.addresses, bundle.node), areBrokersKnown, context),
  )
  const areOwnersInTopic = isExtensible && ownedBundles.length === 0
  if (areOwnersInTopic) {
    const message = `the bundle owners of Pulsar at ${path} were not checked: the extensible load manager keeps them in a topic`
    context.report.notChecked(path, message, 'Run "pulsar-admin brokers namespaces" for each broker.')
  }
  const bundles = areOwnersInTopic || hasUnreadable(root.child('namespace')) ? null : ownedBundles
  const brokers = registrations.map((registration) => describeBroker(registration, bundles, context))
  return {
    loadManager: loadManagerOf(isExtensible, registrations),
    brokers: areBrokersKnown ? brokers : null,
    leader,
    leaderSince: ageOf(leaderNode, context).since,
    bundles,
  }
}

function describeBroker({ node, json }: Registration, bundles: Coordination['bundles'], context: Context): Broker {
  return {
    id: node.name,
    serviceUrl: stringOrNull(json?.pulsarServiceUrl) ?? stringOrNull(json?.pulsarServiceUrlTls),
    version: stringOrNull(json?.brokerVersionString) ?? stringOrNull(json?.brokerVersion),
    session: node.session,
    ...ageOf(node, context),
    bundles: bundles?.filter(({ owner }) => owner === node.name).length ?? null,
  }
}

interface Leadership {
  readonly isVacant: boolean
  /** The id or address in the leader znode. */
  readonly electedId: string | null | undefined
  /** The id of the registered broker that matches the leader znode, if there is one. */
  readonly registeredLeader: string | undefined
}

function checkLeadership(
  path: string,
  brokers: readonly Registration[],
  { isVacant, electedId, registeredLeader }: Leadership,
  context: Context,
): void {
  if (brokers.length === 0) {
    context.report.add('pulsar.no-brokers', 'error', `Pulsar at ${path} has no running broker`, { path })
  } else if (isVacant) {
    context.report.add('pulsar.no-leader', 'warning', `Pulsar at ${path} has no leader broker`, { path })
  } else if (electedId && registeredLeader === undefined) {
    const message = `the leader ${electedId} of Pulsar at ${path} is not a registered broker`
    context.report.add('pulsar.unregistered-broker', 'warning', message, { path })
  }
}

function loadManagerOf(isExtensible: boolean, brokers: readonly Registration[]): Coordination['loadManager'] {
  if (isExtensible) return 'extensible'
  return brokers.length > 0 ? 'modular' : null
}

const URL_FIELDS = ['webServiceUrl', 'httpUrl', 'pulsarServiceUrl', 'nativeUrl'].flatMap((name) => [name, `${name}Tls`])

async function readRegistrations(
  nodes: readonly TreeNode[],
  { values, report }: Context,
): Promise<readonly Registration[]> {
  const rawValues = await values.all(nodes.map(({ path }) => path))
  return nodes.flatMap((node, i) => {
    const json = parseValue(report, node.path, rawValues[i]!, REGISTRATION)
    return json === undefined
      ? []
      : [{ node, json, addresses: URL_FIELDS.map((field) => parseUrlAuthority(json?.[field])) }]
  })
}

/** Finds a broker by one of its addresses, or by its session if its registration cannot be parsed. */
function createBrokerLookup(
  brokers: readonly Registration[],
): (addresses: Registration['addresses'], node: TreeNode) => string | undefined {
  const brokerIdByKey = new Map<string | bigint | null, string>()
  for (const { node, addresses } of brokers) {
    for (const key of [...addresses, node.name, node.session]) brokerIdByKey.set(key, node.name)
  }
  // An absent address or session is null, and must not match any broker.
  brokerIdByKey.delete(null)
  return (addresses, { session }) =>
    [...addresses, session].map((key) => brokerIdByKey.get(key)).find((id) => id !== undefined)
}

const RANGE = /^0x[0-9a-f]{8}_0x[0-9a-f]{8}$/

function findBundleNodes(directory: TreeNode | undefined): readonly TreeNode[] {
  const collect = (node: TreeNode): TreeNode[] =>
    RANGE.test(node.name) ? [node] : [...node.children()].flatMap(collect)
  return directory === undefined ? [] : collect(directory).sort((a, b) => compareText(a.path, b.path))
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
