/*
 * A zoo.cfg may list its own server as 0.0.0.0. On any other machine, a connection to that address would reach the wrong
 * host, so the entry is replaced before a command uses it.
 */

import { isAbsolute, join } from 'node:path'
import { readBytes } from '../../config/files/server-view.ts'
import { clientAddresses, type Target, type TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import { isListening } from '../../net/listening.ts'
import { observeMember } from '../../net/observe/member.ts'
import { withOwnLists } from '../../net/observe/roster.ts'
import { accessOf } from '../access.ts'
import { memberAddressesOf, targetName } from '../observe-target.ts'

const THIS_MACHINE = '127.0.0.1'

/** Up to two probes precede the command's own queries, so each gets only a part of the timeout. */
const PROBE_TIMEOUT_DIVISOR = 3

const isWildcard = ({ host }: { readonly host: string }): boolean => hostKind(host) === 'wildcard'

/**
 * Replaces each wildcard host with one that reaches the server. If none is found, the server's client and admin ports
 * are removed, so that nothing connects to it. `isLocal` says that the file's server runs on this machine.
 */
export async function withOwnHost(target: Target, isLocal: boolean): Promise<Target> {
  const isOneMachine = target.servers.every((server) => isWildcard(server) || isLocalHost(server.host))
  const servers = await Promise.all(
    target.servers.map(async (server): Promise<TargetServer> => {
      if (!isWildcard(server)) return server
      const host = isOneMachine ? THIS_MACHINE : await findHost(server, target, isLocal)
      const clientHost = server.clientHost === server.host ? host : server.clientHost
      if (clientHost !== undefined) return { ...server, host: host ?? server.host, clientHost }
      return { ...server, ports: { ...server.ports, client: null, secure: null, admin: null } }
    }),
  )
  const connect = clientAddresses(servers, target.tls !== null)
  return { ...target, name: targetName(target), servers, connect: connect.length > 0 ? connect : target.connect }
}

/**
 * Returns the host at which the server can be reached, or undefined if it is unknown. Loopback is preferred for a local
 * server, because the name that the other members use can be a NAT address, which its own host may not reach.
 */
async function findHost(server: TargetServer, target: Target, isLocal: boolean): Promise<string | undefined> {
  const dataOwner = readLocalDataOwner(server)
  if (isLocal && dataOwner !== 'other') return THIS_MACHINE
  if (dataOwner !== 'own') return askPeersForHost(server, target)

  // This machine has the server's data, so the peers' name is used only if the server listens there and not here.
  const port = server.ports.client ?? server.ports.secure
  const listens = async (host: string): Promise<boolean> =>
    port !== null && (await isListening(host, port, target.timeoutMs / PROBE_TIMEOUT_DIVISOR, null)) === true
  if (await listens(THIS_MACHINE)) return THIS_MACHINE
  const reportedHost = await askPeersForHost(server, target)
  return reportedHost !== undefined && (await listens(reportedHost)) ? reportedHost : THIS_MACHINE
}

/**
 * Reads myid in the server's dataDir on this machine: `own` if it has the server's id or cannot be read, `other` if it
 * has another id, and `none` if it is missing.
 */
function readLocalDataOwner({ id, dataDir }: TargetServer): 'own' | 'other' | 'none' {
  const myid = dataDir !== null && isAbsolute(dataDir) ? readBytes(join(dataDir, 'myid')) : 'missing'
  if (myid === 'missing') return 'none'
  const isUnreadable = typeof myid === 'string'
  if (isUnreadable) return 'own'
  return Number(Buffer.from(myid).toString()) === id ? 'own' : 'other'
}

/** The host in the server list of the first other member that reports one. */
async function askPeersForHost({ id }: TargetServer, target: Target): Promise<string | undefined> {
  const cancellation = new AbortController()
  const options = { ...(await accessOf(target)), signal: cancellation.signal }
  // `peerHost` marks a loopback address that several members share, which does not identify a peer.
  const reports = memberAddressesOf(target)
    .filter((address) => address.id !== id && !isWildcard(address) && address.peerHost === undefined)
    .map(async (address) => {
      const [member] = await withOwnLists([await observeMember(address, options)], options)
      const entry = member!.answer?.membership?.servers.get(BigInt(id))?.addresses[0]
      // A rejection makes Promise.any wait for the next member.
      return entry === undefined || isWildcard(entry) ? Promise.reject() : entry.host
    })
  return Promise.any(reports)
    .catch(() => undefined)
    .finally(() => cancellation.abort())
}
