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
    .flatMap((to): Link[] => {
      const link = (port: Link['port'], host: string, number: number): Link => ({
        from,
        to: to.name,
        port,
        host,
        number,
      })
      const client =
        to.client === null || (self !== undefined && isPublished(to))
          ? []
          : [link('client', to.client.host, to.client.port)]
      const observers = self?.role === 'observer' && to.role === 'observer'
      const masterPort = self?.observerMasterPort
      const learnerLink = (host: string, quorumPort: number): Link[] => {
        if (to.role === 'observer' || masterPort === null) return []
        return [masterPort === undefined ? link('quorum', host, quorumPort) : link('observer-master', host, masterPort)]
      }
      return [
        ...client,
        ...to.peers.flatMap(({ host, quorumPort, electionPort }) => [
          ...learnerLink(host, quorumPort),
          ...(observers || electionPort === null ? [] : [link('election', host, electionPort)]),
        ]),
      ]
    })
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
