/* Finds an ensemble from a kubectl:// address. The peers are pods of the same namespace. */
import { serverOf } from '../../config/inventory/inventory.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { objectIn, runWithin } from '../../net/platform/ask.ts'
import { containerOf } from '../../net/platform/container.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { nullOnFailure, rethrowIfUnexpected, ZkopsError } from '../../support/errors.ts'
import { hostAddressText, type PodAddress } from '../../support/host-address.ts'
import { warn } from '../../support/warn.ts'
import { askNamed, askPeer, executorOf } from './ask.ts'
import { firstLabel } from './member-id.ts'
import { findMembers, type NamedServer, namedServer } from './members.ts'
import type { Discovery, FoundMember, Reach, Search, Way } from './model.ts'

interface StatefulSet {
  readonly spec?: {
    readonly replicas?: number
    readonly serviceName?: string
    readonly ordinals?: { readonly start?: number }
    readonly template?: object
  }
}

const SET_AND_ORDINAL = /^(.+)-(\d+)$/

/** POD.SERVICE with any domain, but not SERVICE.NAMESPACE.svc. */
const NAME_BELOW_SERVICE = /^[^.]+\.[^.]+(?:$|\.(?!svc\b))/

/** The pod of a member: the first label of its name, or else the pod of the same StatefulSet that its id implies. */
export function podFor(peer: Pick<TargetServer, 'id' | 'host'>, knownMember: { id: number; pod: string }): string {
  const label = firstLabel(peer.host)
  const [, setName, ordinal] = SET_AND_ORDINAL.exec(knownMember.pod) ?? []
  // A Service for each pod is often numbered like the ids, so only a name below a headless Service is that of a pod.
  const isPodName = SET_AND_ORDINAL.test(label) && NAME_BELOW_SERVICE.test(peer.host)
  return setName === undefined || isPodName ? label : `${setName}-${Number(ordinal) + peer.id - knownMember.id}`
}

export async function discoverPods(address: PodAddress, search: Search): Promise<Discovery> {
  const members = await readPodServer(address.pod, address, search).then(
    (server) => membersListedBy(server, address, search),
    (failure) => membersFromSiblings(failure, address, search),
  )
  const addressedMember = members.find(({ reach }) => 'way' in reach && reach.way.pod === address.pod)
  if (addressedMember === undefined) {
    throw new ZkopsError('usage', `pod ${address.pod} shows no server, and the other pods do not list it as a member`)
  }
  return { ownId: addressedMember.entry.id, members, via: 'exec', sharedExec: kubectlExec(address, search) }
}

function kubectlExec({ namespace }: PodAddress, { sudo }: Search): string {
  const namespaceFlag = namespace === undefined ? '' : ` -n ${namespace}`
  return `${sudo ? 'sudo -n ' : ''}kubectl${namespaceFlag} exec -i {pod} -- sh -c`
}

/** How to run a script in a pod of the namespace of `address`. */
function wayTo(pod: string, address: PodAddress, search: Search): Way {
  return { name: hostAddressText({ ...address, pod }), exec: kubectlExec(address, search), host: pod, pod }
}

async function readPodServer(pod: string, address: PodAddress, search: Search): Promise<NamedServer> {
  const way = wayTo(pod, address, search)
  return namedServer(address, way, await askNamed(way, search))
}

function membersListedBy(
  listingServer: NamedServer,
  address: PodAddress,
  search: Search,
): Promise<readonly FoundMember[]> {
  return findMembers(listingServer, async (entry): Promise<Reach> => {
    const pod = podFor(entry, { id: listingServer.id!, pod: listingServer.way.host })
    const way = wayTo(pod, address, search)
    const reach = await askPeer(entry.id, way, listingServer.server, search)
    // The StatefulSet vouches for a pod that shows no server, so the pod is assumed to be this member.
    return reach.kind === 'silent' ? { kind: 'assumed', way } : reach
  })
}

/**
 * The named pod may be in a crash loop or lack its zoo.cfg, so this reads the members from another pod of its
 * StatefulSet. If none can be read, they are derived from the StatefulSet. Rethrows `failure` if that is not possible.
 */
async function membersFromSiblings(
  failure: unknown,
  address: PodAddress,
  search: Search,
): Promise<readonly FoundMember[]> {
  // The result is not needed: the call only rethrows an interruption or a programming error.
  rethrowIfUnexpected(failure)
  const podSet = await fetchStatefulSet(wayTo(address.pod, address, search), search)
  if (!podSet?.pods.includes(address.pod)) throw failure
  for (const pod of podSet.pods.filter((sibling) => sibling !== address.pod)) {
    const listingServer = await readPodServer(pod, address, search).catch(nullOnFailure)
    if (listingServer !== null) return membersListedBy(listingServer, address, search)
  }

  if (!podSet.mentionsZooKeeper) throw failure
  warn(`no pod beside ${address.pod} shows its zoo.cfg, so the default ports and ids from 1 are assumed.`)
  return podSet.pods.map((pod, i) => ({
    entry: serverOf({ id: i + 1, host: podSet.service ? `${pod}.${podSet.service}` : pod }, {}),
    reach: { kind: 'assumed', way: wayTo(pod, address, search) },
  }))
}

interface PodSet {
  readonly pods: readonly string[]
  readonly service: string | undefined
  readonly mentionsZooKeeper: boolean
}

/** A name or image of ZooKeeper, or its default quorum or election port, in a pod template's JSON. */
const ZOOKEEPER_IN_TEMPLATE = /"(?:name|image)":"[^"]*zookeeper|"containerPort":[23]888/

/** Returns undefined if the pod's name has no ordinal, or if kubectl shows no such StatefulSet. */
async function fetchStatefulSet(way: Way, { timeoutMs, signal }: Search): Promise<PodSet | undefined> {
  const name = SET_AND_ORDINAL.exec(way.host)?.[1]
  if (name === undefined) return undefined
  const command = containerOf(executorOf(way))!.command('get', 'statefulset', name, '-o', 'json')
  const statefulSet: StatefulSet | undefined = objectIn(
    await runWithin({ timeoutMs: execTimeoutMs(timeoutMs), signal })(command),
  )
  if (statefulSet?.spec === undefined) return undefined
  const { replicas = 1, serviceName, ordinals, template } = statefulSet.spec
  return {
    pods: Array.from({ length: replicas }, (_, i) => `${name}-${(ordinals?.start ?? 0) + i}`),
    service: serviceName,
    mentionsZooKeeper: ZOOKEEPER_IN_TEMPLATE.test(JSON.stringify(template)),
  }
}
