/* Compares the ports of a configuration with the sockets of the server's host. It binds and contacts no port. */

import { listeningPorts } from '../../../../config/listening-ports.ts'
import { effectiveOf, memberId } from '../../../../config/member.ts'
import { runningServer } from '../../../../datadir/running-server.ts'
import { socketTable } from '../../../../datadir/server-process.ts'
import { extractedArchiveOf } from '../../../../support/extracted-archives.ts'
import type { DoctorOptions } from '../doctor.ts'
import type { Examination } from '../examine.ts'
import { type AccessOptions, isConfiguredHere } from './judge-access.ts'
import { listenerOf, remoteListeners, withLocalAddress } from './listeners.ts'
import { judgePorts, type PortEvidence, type PortVerdict, uncheckedPorts } from './ports.ts'

const UNSET_ID = -1n

// The reasons for which the ports are not checked.
const RUNNING = 'the server is running'
const ELSEWHERE = "this may not be the server's host"
const HIDDEN = 'the host does not show its sockets'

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
  return examineRemotePorts(subject, remote, running, signal)
}

async function examineRemotePorts(
  subject: Omit<PortEvidence, 'listeners'>,
  remote: NonNullable<AccessOptions['remote']>,
  running: DoctorOptions['running'],
  signal: AbortSignal,
): Promise<PortVerdict> {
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

/**
 * Withdraws the verdict if the client port may be held by the examined server itself. Its process can be hidden, and
 * its own ports must not be reported as conflicts.
 */
function uncheckedIfOwnServer(verdict: PortVerdict, mayBeOwn: (port: number) => boolean): PortVerdict {
  const clientPort = verdict.ports.checked.find(({ kind }) => kind === 'client' || kind === 'secure client')
  if (!clientPort?.inUse || !mayBeOwn(clientPort.port)) return verdict
  return uncheckedPorts(`port ${clientPort.port} is in use, possibly by this server`)
}
