/*
 * Selects the ports to test from each host.
 *
 *   client            from every host
 *   election          in both directions between voters, and between observers and voters, but not between observers.
 *                     Only the connection that the higher id opened is kept, so each side must reach the other.
 *   quorum            of every voter, from every other member. Only the leader listens, but any voter may become it.
 *   observer-master   of every voter, instead of its quorum port, from an observer that has observerMasterPort
 */
import { isIP } from 'node:net'
import { hostKind } from '../../../config/topology.ts'
import type { Link, NetworkMember } from '../../../ensemble/network/model.ts'
import { unbracketed } from '../../../support/host-port.ts'

export function linksFrom(from: string, members: readonly NetworkMember[]): readonly Link[] {
  const self = members.find(({ name }) => name === from)
  return members
    .filter(({ name }) => name !== from)
    .flatMap((to) => portsToTest(self, to).map((port) => ({ from, to: to.name, ...port })))
}

type TestedPort = Pick<Link, 'port' | 'host' | 'number'>

/** `self` is undefined for this machine. */
function portsToTest(self: NetworkMember | undefined, to: NetworkMember): readonly TestedPort[] {
  const ports: TestedPort[] = []
  if (to.client !== null && (self === undefined || !isPublished(to))) {
    ports.push({ port: 'client', host: to.client.host, number: to.client.port })
  }

  const areBothObservers = self?.role === 'observer' && to.role === 'observer'
  for (const { host, quorumPort, electionPort } of to.peers) {
    if (to.role !== 'observer') ports.push(...learnerPorts(self, host, quorumPort))
    if (!areBothObservers && electionPort !== null) ports.push({ port: 'election', host, number: electionPort })
  }
  return ports
}

/** The port on which `self` would follow a voter. Empty if it uses an observer master whose port is unknown. */
function learnerPorts(self: NetworkMember | undefined, host: string, quorumPort: number): readonly TestedPort[] {
  const masterPort = self?.observerMasterPort
  if (masterPort === undefined) return [{ port: 'quorum', host, number: quorumPort }]
  return masterPort === null ? [] : [{ port: 'observer-master', host, number: masterPort }]
}

/** A port that is published on this machine's loopback interface is not reachable from the other members. */
const isPublished = ({ client, peers }: NetworkMember): boolean =>
  hostKind(client!.host) === 'loopback' && peers.some(({ host }) => hostKind(host) !== 'loopback')

/** The members' host names, excluding literal IP addresses. */
export function namesIn(members: readonly NetworkMember[]): readonly string[] {
  const hosts = members.flatMap(({ client, peers }) => [
    ...(client === null ? [] : [client.host]),
    ...peers.map(({ host }) => host),
  ])
  return [...new Set(hosts)].filter((host) => isIP(unbracketed(host)) === 0).sort()
}
