/*
 * Reads the addresses and the listening sockets of a server's host, for the check of its ports. `mayBeOwn` marks a
 * socket that may belong to the examined server itself, and so proves no conflict.
 */

import { lookup } from 'node:dns/promises'
import { BlockList, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { ListeningPort } from '../../../../config/listening-ports.ts'
import { hostKind } from '../../../../config/topology.ts'
import { isAnotherServer } from '../../../../datadir/process-directories.ts'
import { type Socket, serverCommand, socketOwnerPid } from '../../../../datadir/server-process.ts'
import { readSockets } from '../../../../hosts/survey/socket-scripts.ts'
import { containerOf } from '../../../../net/platform/container.ts'
import type { Executor } from '../../../../net/remote/command.ts'
import { runScript } from '../../../../net/remote/script.ts'
import { unbracketed } from '../../../../support/host-port.ts'
import { textOrEmptySync } from '../../../../support/text-or-empty.ts'
import type { Examination } from '../examine.ts'
import type { Listener } from './ports.ts'

/** The kernel lists listening sockets (state 0A) first, so sed stops at the first socket in another state. */
const LIST_SOCKETS = `[ -r /proc/self/net/tcp ] || exit 0
for table in tcp tcp6; do sed -n "1d; / 0A /!q; p" "/proc/self/net/$table"; done |
while read -r _ own peer _; do section socket "$own" "$peer"; done
section complete`

/** Undefined if the host does not show them. A stopped container has no sockets that its next start would meet. */
export async function remoteListeners(server: Executor, signal: AbortSignal): Promise<readonly Listener[] | undefined> {
  if (containerOf(server) !== undefined) return undefined
  const { sections } = await runScript(server, LIST_SOCKETS, { signal })
  const isComplete = sections.some(({ kind }) => kind === 'complete')
  return isComplete ? readSockets(sections).map(({ local }) => local) : undefined
}

/** Replaces a name with its address. Undefined if that is not an address of this machine. */
export async function withLocalAddress(wantedPort: ListeningPort): Promise<ListeningPort | undefined> {
  if (hostKind(wantedPort.host) === 'wildcard') return wantedPort
  const addresses = localAddresses()
  // Java prefers IPv4.
  const resolution = await lookup(unbracketed(wantedPort.host), { verbatim: false }).catch(() => undefined)
  if (resolution === undefined) return undefined
  const { address } = resolution
  return addresses.check(address, familyOf(address)) ? { ...wantedPort, host: address } : undefined
}

const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4')

function localAddresses(): BlockList {
  // BlockList serves only as a set that compares addresses regardless of their notation.
  const addresses = new BlockList()
  addresses.addSubnet('127.0.0.0', 8)
  for (const { address } of Object.values(networkInterfaces()).flatMap((all) => all ?? [])) {
    addresses.addAddress(address, familyOf(address))
  }
  return addresses
}

/** A server in another PID namespace is not visible, but its sockets have its user. */
export async function listenerOf(
  { address, inode, uid }: Socket,
  { serverPaths, result }: Examination,
): Promise<Listener & { readonly mayBeOwn: boolean }> {
  // The parser expects a local and a peer address, of which only the first is used here.
  const { local } = readSockets([{ kind: 'socket', detail: `${address} ${address}` }])[0]!
  const pid = socketOwnerPid(inode)
  if (pid === undefined) {
    const { value: serverUid, status } = result.evidence.user
    return { ...local, owner: `a process of uid ${uid}`, mayBeOwn: status === 'unknown' || serverUid === uid }
  }
  const mayBeOwn = (await serverCommand(pid)) !== undefined && !(await isAnotherServer(inode, serverPaths.dataDir))
  return { ...local, owner: `process ${pid} (${textOrEmptySync(`/proc/${pid}/comm`).trim()})`, mayBeOwn }
}
