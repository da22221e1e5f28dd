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

const RUNNING = 'the server is running'
const ELSEWHERE = "this may not be the server's host"
const HIDDEN = 'the host does not show its sockets'

/** The kernel lists listening sockets first. */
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
  const entry = isMember ? member.ensemble.servers.get(memberId(member) ?? -1n) : undefined
  if (isMember && entry === undefined) return uncheckedPorts('the server.N entry of this member is unknown')
  const lookUp = (key: string): string | null =>
    (key.startsWith('admin.') ? properties.get(`zookeeper.${key}`) : undefined) ??
    effectiveOf(member, key, settings.release)
  const wanted = listeningPorts(lookUp, entry, settings.release)
  const subject = { isMember, config: member.file, wanted }
  if (remote === undefined) return examineLocalPorts(subject, examination, running)

  const { process, state } = remote.survey
  if (process !== undefined || running?.evidence.answer) return uncheckedPorts(RUNNING)
  const listeners = await remoteListeners(remote.server, signal)
  if (listeners === undefined) return uncheckedPorts(HIDDEN)
  return unlessOwn(judgePorts({ ...subject, listeners }), () => state !== 'absent')
}

async function examineLocalPorts(
  subject: Omit<PortEvidence, 'listeners'>,
  examination: Examination,
  running: DoctorOptions['running'],
): Promise<PortVerdict> {
  const { wanted } = subject
  const { serverPaths } = examination
  const { dataDir } = serverPaths
  if (!isConfiguredHere(serverPaths) || extractedArchiveOf(dataDir) !== undefined) return uncheckedPorts(ELSEWHERE)
  const server = await runningServer(dataDir)
  if (running !== undefined || (server !== undefined && server.evidence !== 'port')) return uncheckedPorts(RUNNING)

  const local = await Promise.all(wanted.map(withLocalAddress))
  const foreign = wanted.find((_, i) => local[i] === undefined)
  if (foreign !== undefined) return uncheckedPorts(`${foreign.host} is not an address of this host`)
  const sockets = (await socketTable())?.filter(({ port }) => wanted.some((own) => own.port === port))
  if (sockets === undefined) return uncheckedPorts(HIDDEN)
  const listeners = await Promise.all(sockets.map((socket) => listenerOf(socket, examination)))
  const verdict = judgePorts({ ...subject, wanted: local.filter((own) => own !== undefined), listeners })
  return unlessOwn(verdict, (taken) => listeners.some(({ port, mayBeOwn }) => mayBeOwn && port === taken))
}

/** Undefined if the host does not show them. A stopped container has no sockets that its next start would meet. */
async function remoteListeners(server: Executor, signal: AbortSignal): Promise<readonly Listener[] | undefined> {
  if (containerOf(server) !== undefined) return undefined
  const { sections } = await runScript(server, LIST_SOCKETS, { signal })
  const isComplete = sections.some(({ kind }) => kind === 'complete')
  return isComplete ? readSockets(sections).map(({ local }) => local) : undefined
}

/** A server whose process is hidden still has its client port open. */
function unlessOwn(verdict: PortVerdict, mayBeOwn: (port: number) => boolean): PortVerdict {
  const clientPort = verdict.ports.checked.find(({ kind }) => kind === 'client' || kind === 'secure client')
  if (!clientPort?.inUse || !mayBeOwn(clientPort.port)) return verdict
  return uncheckedPorts(`port ${clientPort.port} is in use, possibly by this server`)
}

/** Replaces a name with its address. Undefined if that is not an address of this machine. */
async function withLocalAddress(own: ListeningPort): Promise<ListeningPort | undefined> {
  if (hostKind(own.host) === 'wildcard') return own
  const family = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4')
  const addresses = new BlockList()
  addresses.addSubnet('127.0.0.0', 8)
  for (const { address } of Object.values(networkInterfaces()).flatMap((all) => all ?? [])) {
    addresses.addAddress(address, family(address))
  }
  // Java prefers IPv4.
  const found = await lookup(unbracketed(own.host), { verbatim: false }).catch(() => undefined)
  return found && addresses.check(found.address, family(found.address)) ? { ...own, host: found.address } : undefined
}

/** A server in another PID namespace is not visible, but its sockets have its user. */
async function listenerOf(
  { address, inode, uid }: Socket,
  { serverPaths, result }: Examination,
): Promise<Listener & { readonly mayBeOwn: boolean }> {
  const { local } = readSockets([{ kind: 'socket', detail: `${address} ${address}` }])[0]!
  const pid = socketOwnerPid(inode)
  if (pid === undefined) {
    const { value: serverUid, status } = result.evidence.user
    return { ...local, owner: `a process of uid ${uid}`, mayBeOwn: status === 'unknown' || serverUid === uid }
  }
  const mayBeOwn = (await serverCommand(pid)) !== undefined && !(await isAnotherServer(inode, serverPaths.dataDir))
  return { ...local, owner: `process ${pid} (${textOrEmptySync(`/proc/${pid}/comm`).trim()})`, mayBeOwn }
}
