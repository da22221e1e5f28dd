/* Decides which server of a host is meant. Pure. */

import { posix } from 'node:path'
import { ZkopsError } from '../../support/errors.ts'
import {
  bareAddress,
  type HostAddress,
  hostAddressText,
  type ServerSelector,
  serverSelectorOf,
} from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { withClientPort } from './client-port.ts'
import { formOneEnsemble } from './confirm-peer.ts'
import type { Sighted } from './member-id.ts'
import { distinctServers, type FoundServer, type HostReport, outsideContainers } from './report.ts'

/** A sandbox is never selected implicitly. Its server runs with the logback.xml beside server.N/zoo.cfg. */
function isSandbox({ config, settings }: FoundServer): boolean {
  const logging = settings?.flags.get('logback.configurationFile')?.value
  return /\/server\.\d+\/zoo\.cfg$/.test(config) && logging === `${posix.dirname(config)}/logback.xml`
}

/** A server whose directories have the wrong owner still counts if a service has its zoo.cfg. */
function isLookalike({ cannotWriteData, realConfig }: FoundServer, { servers }: HostReport): boolean {
  const isInstalled = servers.some((other) => other.origin === 'service' && other.realConfig === realConfig)
  return cannotWriteData === true && !isInstalled
}

/** Whether only the search for installations can tell a server from a lookalike. */
export const hasDoubtfulProcess = (report: HostReport): boolean =>
  outsideContainers(report).some(({ cannotWriteData }) => cannotWriteData)

export const configOf = (address: HostAddress): string | undefined => ('config' in address ? address.config : undefined)

/**
 * The servers that may be meant: the one with the given zoo.cfg, or else those that run and those that should. An
 * operator comes to a host when a server is down, so running is no reason to prefer another. If none runs, nothing shows
 * which installation was in use, so all that may have been are candidates.
 */
export function candidatesIn(report: HostReport, config?: string): readonly FoundServer[] {
  const hostServers = outsideContainers(report)
  if (config !== undefined) return candidatesWithConfig(hostServers, config)
  const runningServers = hostServers.filter(
    (server) => server.process !== undefined && !isSandbox(server) && !isLookalike(server, report),
  )
  if (runningServers.length === 0) return stoppedCandidates(report)

  const expectedServers = hostServers.filter((server) => shouldRun(server, report))
  const downServers = distinctServers([...runningServers, ...expectedServers]).filter(({ process }) => !process)
  return [...runningServers, ...downServers]
}

/** The candidates for an address. A server with another client port than the selected one is never among them. */
export function selectedIn(report: HostReport, { config, clientPort }: ServerSelector): readonly FoundServer[] {
  return candidatesIn(clientPort === undefined ? report : withClientPort(report, clientPort), config)
}

/** Whether the server has an enabled or failed unit, and has data that may be unreadable or unmounted. */
function shouldRun({ config, data, unread }: FoundServer, { downUnits }: HostReport): boolean {
  const mayHaveData = data !== 'none' || unread?.status === 'denied'
  return mayHaveData && downUnits.some((unit) => unit.config === config)
}

/** The same file may have been found several times, also through links. Its first entry stands for all. */
function candidatesWithConfig(servers: readonly FoundServer[], config: string): readonly FoundServer[] {
  const realPath = servers.find((server) => server.config === config)?.realConfig
  const firstEntry = servers.find(({ realConfig }) => realConfig === realPath)
  return firstEntry === undefined ? [] : [firstEntry]
}

function stoppedCandidates(report: HostReport): readonly FoundServer[] {
  const stoppedServers = distinctServers(
    outsideContainers(report).filter(({ process, unread }) => process === undefined && unread?.status !== 'missing'),
  )
  const usedServers = stoppedServers.filter(mayHaveBeenUsed)
  if (usedServers.length > 0) return usedServers

  // If a server runs in a container here, an unused zoo.cfg on the host is not what the user means.
  if (report.servers.some(({ container }) => container !== undefined)) return []
  // Kafka and Pulsar bring a configuration of another name to hosts that never run ZooKeeper.
  return stoppedServers.filter(({ config }) => config.endsWith('.cfg'))
}

/** Whether the server has a service or data, or has unreadable files that may hide its data. */
function mayHaveBeenUsed({ origin, data, unread }: FoundServer): boolean {
  return origin === 'service' || data !== 'none' || unread !== undefined
}

/**
 * Whether later commands need the path of the server's zoo.cfg: if its host has another server, or if only a running
 * process leads to it. Otherwise they look for the file, so that it may move with an upgrade.
 */
export function needsConfigPath({ server, report }: Sighted): boolean {
  const usedServers = outsideContainers(report).filter((other) => other.process !== undefined || other.data !== 'none')
  const hasNeighbour = distinctServers([server, ...usedServers]).length > 1
  const isFoundWhenStopped = report.servers.some(
    ({ origin, realConfig }) => ['service', 'usual'].includes(origin) && realConfig === server.realConfig,
  )
  return hasNeighbour || !isFoundWhenStopped
}

export const placeOf = (address: HostAddress): string =>
  address.scheme === 'local' ? 'on this host' : `at ${hostAddressText(address)}`

export interface Choice {
  /** Undefined if the host shows no server at all. */
  readonly server: FoundServer | undefined
  /**
   * Set if the host has several members of one ensemble. `server` then stands for the ensemble only, and a command that
   * works on one member must throw this error, which lists their addresses.
   */
  readonly ambiguity?: ZkopsError | undefined
}

/** Throws `usage` if the host has servers of several ensembles, or only those of containers. */
export function chooseServer(report: HostReport, address: HostAddress): Choice {
  const config = configOf(address)
  const candidates = selectedIn(report, serverSelectorOf(address))
  if (candidates.length === 1) return { server: candidates[0] }
  if (candidates.length > 1) {
    const ambiguity = severalServers(candidates, address)
    if (!formOneEnsemble(candidates, report)) throw ambiguity
    // The same member is chosen whichever of them run, so that every command reads the same server list.
    return { server: candidates.toSorted((a, b) => a.myid! - b.myid!)[0], ambiguity }
  }

  const containers = [...new Set(report.servers.flatMap(({ container }) => container ?? []))]
  const hasOwnServer = candidatesIn(report).length > 0
  if (containers.length === 0 || config !== undefined || hasOwnServer) return { server: undefined }
  const flags = containers.map((container) => `--connect ${container}`).join(' or ')
  const remote =
    address.scheme === 'ssh' ? ` For Docker, also set DOCKER_HOST=${hostAddressText(bareAddress(address))}.` : ''
  throw new ZkopsError('usage', `ZooKeeper runs only in a container ${placeOf(address)}`, {
    hint: `Pass ${flags}.${remote}`,
  })
}

function severalServers(servers: readonly FoundServer[], address: HostAddress): ZkopsError {
  const lines = servers.map(({ config, myid, process }) => {
    const state = process === undefined ? 'stopped' : `process ${process.pid}`
    const selected = hostAddressText({ ...address, config } as HostAddress)
    const flag = config === '' ? '--sudo, to see its zoo.cfg' : `--connect ${quoted(selected)}`
    return `  ${flag}  (${myid === undefined ? '' : `server ${myid}, `}${state})`
  })
  const orConfig = address.scheme === 'local' ? ', or its zoo.cfg with --config' : ''
  return new ZkopsError('usage', `there are ${servers.length} servers ${placeOf(address)}`, {
    hint: [`Pass one of these${orConfig}:`, ...lines].join('\n'),
  })
}

export function unreadError({ unread, process }: FoundServer, address: HostAddress): ZkopsError {
  const { path, status } = unread!
  const subject = `${path || `the zoo.cfg of process ${process?.pid}`} ${placeOf(address)}`
  const hint = 'Pass the data directory, or the client port with --connect HOST:PORT.'
  if (status === 'missing') return new ZkopsError('input.missing', `${subject} does not exist`, { file: path, hint })
  return new ZkopsError('input.unreadable', `cannot read ${subject}: permission denied`, { file: path, hint })
}
