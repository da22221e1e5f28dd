/* Compares the ports of a configuration with the sockets of the server's host. It binds and contacts no port. */

import { lookup } from 'node:dns/promises'
import { BlockList, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { type ListeningPort, listeningPorts } from '../../../config/listening-ports.ts'
import { effectiveOf, memberId } from '../../../config/member.ts'
import { hostKind } from '../../../config/topology.ts'
import { isAnotherServer, runningServer } from '../../../datadir/running-server.ts'
import { type Socket, serverCommand, socketOwnerPid, socketTable } from '../../../datadir/server-process.ts'
import { readSockets } from '../../../ensemble/network/script.ts'
import { containerOf } from '../../../net/platform/container.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { runScript } from '../../../net/remote/script.ts'
import { extractedArchiveOf } from '../../../support/extracted-archives.ts'
import { unbracketed } from '../../../support/host-port.ts'
import { textOrEmptySync } from '../../../support/text-or-empty.ts'
import { type AccessOptions, isConfiguredHere } from './access.ts'
import type { DoctorOptions, Examination } from './doctor.ts'
import { judgePorts, type Listener, type PortEvidence, type PortVerdict, uncheckedPorts } from './ports.ts'

const UNSET_ID = -1n

// The reasons for which the ports are not checked.
const RUNNING = 'the server is running'
const ELSEWHERE = "this may not be the server's host"
const HIDDEN = 'the host does not show its sockets'

/** The kernel lists listening sockets (state 0A) first, so sed stops at the first socket in another state. */
const LIST_SOCKETS = `[ -r /proc/self/net/tcp ] || exit 0
for table in tcp tcp6; do sed -n "1d; / 0A /!q; p" "/proc/self/net/$table"; done |
while read -r _ own peer _; do section socket "$own" "$peer"; done
section complete`

export async function examinePorts(
  examination: Examination,
  { remote, running, signal }: AccessOptions & Pick<DoctorOptions, 'running' | 'signal'>,
): Promise<PortVerdict> {
  const { serverPaths, settings } = examination
  const { config, role, properties } = serverPaths
  if (config === null) return uncheckedPorts('no zoo.cfg was found')
  const { member } = config
  const isMember = role === 'quorum'
  const entry = isMember ? member.ensemble.servers.get(memberId(member) ?? UNSET_ID) : undefined
  if (isMember && entry === undefined) return uncheckedPorts('the server.N entry of this member is unknown')

  // The AdminServer can also be configured with system properties, such as -Dzookeeper.admin.serverPort.
  const lookUp = (key: string): string | null => {
    const systemProperty = key.startsWith('admin.') ? properties.get(`zookeeper.${key}`) : undefined
    return systemProperty ?? effectiveOf(member, key, settings.release)
  }
  const wantedPorts = listeningPorts(lookUp, entry, settings.release)
  const subject = { isMember, config: member.file, wanted: wantedPorts }
  if (remote === undefined) return examineLocalPorts(subject, examination, running)

  const { process, state } = remote.survey
  if (process !== undefined || running?.evidence.answer) return uncheckedPorts(RUNNING)
  const listeners = await remoteListeners(remote.server, signal)
  if (listeners === undefined) return uncheckedPorts(HIDDEN)
  const mayRunUnseen = state !== 'absent'
  return uncheckedIfOwnServer(judgePorts({ ...subject, listeners }), () => mayRunUnseen)
}

async function examineLocalPorts(
  subject: Omit<PortEvidence, 'listeners'>,
  examination: Examination,
  running: DoctorOptions['running'],
): Promise<PortVerdict> {
  const { wanted: wantedPorts } = subject
  const { serverPaths } = examination
  const { dataDir } = serverPaths
  if (!isConfiguredHere(serverPaths) || extractedArchiveOf(dataDir) !== undefined) return uncheckedPorts(ELSEWHERE)
  const server = await runningServer(dataDir)
  // An open port does not prove that this server runs: it may be the very conflict that is being looked for.
  const isProvenRunning = server !== undefined && server.evidence !== 'port'
  if (running !== undefined || isProvenRunning) return uncheckedPorts(RUNNING)

  const localPorts = await Promise.all(wantedPorts.map(withLocalAddress))
  const foreignPort = wantedPorts.find((_, i) => localPorts[i] === undefined)
  if (foreignPort !== undefined) return uncheckedPorts(`${foreignPort.host} is not an address of this host`)
  const sockets = (await socketTable())?.filter(({ port }) =>
    wantedPorts.some((wantedPort) => wantedPort.port === port),
  )
  if (sockets === undefined) return uncheckedPorts(HIDDEN)
  const listeners = await Promise.all(sockets.map((socket) => listenerOf(socket, examination)))
  const verdict = judgePorts({
    ...subject,
    wanted: localPorts.filter((wantedPort) => wantedPort !== undefined),
    listeners,
  })
  return uncheckedIfOwnServer(verdict, (takenPort) =>
    listeners.some(({ port, mayBeOwn }) => mayBeOwn && port === takenPort),
  )
}

/** Undefined if the host does not show them. A stopped container has no sockets that its next start would meet. */
async function remoteListeners(server: Executor, signal: AbortSignal): Promise<readonly Listener[] | undefined> {
  if (containerOf(server) !== undefined) return undefined
  const { sections } = await runScript(server, LIST_SOCKETS, { signal })
  const isComplete = sections.some(({ kind }) => kind === 'complete')
  return isComplete ? readSockets(sections).map(({ local }) => local) : undefined
}

/**
 * Withdraws the verdict if the client port may be held by the examined server itself. Its process can be hidden, and
 * its own ports must not be reported as conflicts.
 */
function uncheckedIfOwnServer(verdict: PortVerdict, mayBeOwn: (port: number) => boolean): PortVerdict {
  const clientPort = verdict.ports.checked.find(({ kind }) => kind === 'client' || kind === 'secure client')
  if (!clientPort?.inUse || !mayBeOwn(clientPort.port)) return verdict
  return uncheckedPorts(`port ${clientPort.port} is in use, possibly by this server`)
}

/** Replaces a name with its address. Undefined if that is not an address of this machine. */
async function withLocalAddress(wantedPort: ListeningPort): Promise<ListeningPort | undefined> {
  if (hostKind(wantedPort.host) === 'wildcard') return wantedPort
  const family = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4')
  // BlockList serves only as a set that compares addresses regardless of their notation.
  const addresses = new BlockList()
  addresses.addSubnet('127.0.0.0', 8)
  for (const { address } of Object.values(networkInterfaces()).flatMap((all) => all ?? [])) {
    addresses.addAddress(address, family(address))
  }
  // Java prefers IPv4.
  const resolution = await lookup(unbracketed(wantedPort.host), { verbatim: false }).catch(() => undefined)
  return resolution && addresses.check(resolution.address, family(resolution.address))
    ? { ...wantedPort, host: resolution.address }
    : undefined
}

/** A server in another PID namespace is not visible, but its sockets have its user. */
async function listenerOf(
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
