/*
 * Pulsar's brokers, their leader and the owners of bundles. All are ephemeral JSON.    Pulsar: LeaderBroker, OwnershipCache
 *
 *   loadbalance/brokers/HOST:PORT
 *   loadbalance/leader, or loadbalance/extension/leader with the extensible load manager
 *   namespace/TENANT/NAMESPACE/RANGE; the extensible load manager keeps the owners in a topic instead
 */

import type { Count } from '../../support/json-types.ts'
import { type Age, ageOf, type Context, readIfPresent } from '../application.ts'
import { jsonFormat, stringOrNull } from '../format.ts'
import type { TreeNode } from '../node.ts'
import { type Bundle, findBundleNodes, listAndCheckBundles } from './bundles.ts'
import { createBrokerLookup, parseUrlAuthority, type Registration, readRegistrations } from './registrations.ts'

export interface Broker extends Age {
  /** @description The host and the web service port. */
  readonly id: string
  readonly serviceUrl: string | null
  readonly version: string | null
  readonly session: bigint | null
  /** @description The number of bundles that it owns. Null if the owners are not in ZooKeeper or are unreadable. */
  readonly bundles: Count | null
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

/** Before Pulsar 3.2, the value has only the broker's URL. */
export const LEADER = jsonFormat<string>('the JSON of the leader broker', (json) => {
  return stringOrNull(json.brokerId) ?? parseUrlAuthority(json.serviceUrl)
})

export async function readCoordination(root: TreeNode, context: Context): Promise<Coordination> {
  const { path } = root
  const loadBalanceNode = root.child('loadbalance')
  const brokersNode = loadBalanceNode?.child('brokers')
  const extension = loadBalanceNode?.child('extension')
  const leaderNode = extension?.child('leader') ?? loadBalanceNode?.child('leader')
  const [registrations, electedId, ownerships] = await Promise.all([
    readRegistrations(brokersNode?.sortedChildren() ?? [], context),
    readIfPresent(context, leaderNode, LEADER),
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

  const bundles = listAndCheckBundles(root, ownerships, { findBrokerId, areBrokersKnown, isExtensible }, context)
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
