/* Decides which server of a host is meant. Pure. */

import { NEEDS_ROOT } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type HostAddress, hostAddressText, type ServerSelector, serverSelectorOf } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { clientPortsOf, withClientPort } from './client-port.ts'
import { formOneEnsemble } from './confirm-peer.ts'
import type { Sighted } from './member-id.ts'
import { neighboursOf } from './neighbours.ts'
import {
  distinctServers,
  type FoundServer,
  type HostReport,
  isSandbox,
  outsideContainers,
  withoutBinDetour,
} from './report.ts'

/** A server whose directories have the wrong owner still counts if a service has its zoo.cfg. */
function isLookalike({ cannotWriteData, realConfig }: FoundServer, { servers }: HostReport): boolean {
  const isInstalled = servers.some((other) => other.origin === 'service' && other.realConfig === realConfig)
  return cannotWriteData === true && !isInstalled
}

/** Whether the search for installations is needless. Only it can judge a lookalike, or find the unit of a stopped server. */
export function isSettledByProcesses(report: HostReport, selector: ServerSelector): boolean {
  const candidates = selectedIn(report, selector)
  const hasDoubtfulProcess = outsideContainers(report).some(({ cannotWriteData }) => cannotWriteData)
  const mayHaveDisabledServer = selector.config === undefined && report.hasStoppedUnit
  const allRun = candidates.length > 0 && candidates.every(({ process }) => process !== undefined)
  return allRun && !hasDoubtfulProcess && !mayHaveDisabledServer
}

/**
 * The servers that may be meant: the one with the given zoo.cfg, or else those that run and those that should. An
 * operator comes to a host when a server is down, so running is no reason to prefer another. If none runs, nothing shows
 * which installation was in use, so all that may have been are candidates.
 */
export function candidatesIn(report: HostReport, config?: string): readonly FoundServer[] {
  if (config !== undefined) return candidatesWithConfig(outsideContainers(report), config)
  const evidentServers = evidentServersIn(report)
  const servers = [...evidentServers, ...neighboursOf(evidentServers, report).certain]
  return servers.length > 0 ? servers : unusedServersIn(report)
}

/** Files alone may be those that a container mounts. */
export const runsOnHost = ({ process, origin }: FoundServer): boolean => process !== undefined || origin === 'service'

/** The configurations that may belong to a further stopped server. They are never chosen, but the user is told. */
function possibleNeighbours(report: HostReport, address: HostAddress): readonly string[] {
  const { config, clientPort } = serverSelectorOf(address)
  if (config !== undefined || clientPort !== undefined) return []
  const candidates = candidatesIn(report)
  return candidates.length === 0 ? [] : neighboursOf(candidates, report).possible.map((server) => server.config)
}

/** The servers with a disabled unit that the address may mean too, besides the `candidates`. */
function disabledNeighbours(
  report: HostReport,
  address: HostAddress,
): Record<'candidates' | 'disabled', readonly FoundServer[]> {
  const { config, clientPort } = serverSelectorOf(address)
  const candidates = selectedIn(report, { config, clientPort })
  if (config !== undefined || candidates.length === 0) return { candidates, disabled: [] }
  const portReport = clientPort === undefined ? report : withClientPort(report, clientPort)
  return { candidates, disabled: neighboursOf(candidates, portReport).disabled }
}

/** The error for a command that changes a server or its znodes, if a disabled neighbour may be meant. Others go on. */
export function changeAmbiguity(report: HostReport, address: HostAddress): ZkopsError | undefined {
  const { candidates, disabled } = disabledNeighbours(report, address)
  return disabled.length === 0 ? undefined : severalServers([...candidates, ...disabled], report, address)
}

/** The servers that a process or a unit proves. If none runs, those in the usual places that may have been used. */
function evidentServersIn(report: HostReport): readonly FoundServer[] {
  const hostServers = outsideContainers(report)
  const runningServers = hostServers.filter(
    (server) => server.process !== undefined && !isSandbox(server) && !isLookalike(server, report),
  )
  if (runningServers.length === 0) return installedServersIn(report).filter(mayHaveBeenUsed)

  const expectedServers = hostServers.filter((server) => shouldRun(server, report))
  const downServers = distinctServers([...runningServers, ...expectedServers]).filter(({ process }) => !process)
  return [...runningServers, ...downServers]
}

/** The candidates for an address. A server with another client port than the selected one is never among them. */
export function selectedIn(report: HostReport, { config, clientPort }: ServerSelector): readonly FoundServer[] {
  if (clientPort === undefined) return candidatesIn(report, config)
  const portReport = withClientPort(report, clientPort)
  const candidates = candidatesIn(portReport, config)
  // The port shows that a server was in use, even if its data is gone.
  return candidates.length > 0 ? candidates : neighboursOf([], portReport).possible
}

/** Whether the server has an enabled or failed unit, and has data that may be unreadable or unmounted. */
function shouldRun({ config, data, unread }: FoundServer, { downUnits }: HostReport): boolean {
  const mayHaveData = data !== 'none' || unread?.status === 'denied'
  return mayHaveData && downUnits.some((unit) => unit.config === config)
}

/** The same file may have been found several times, also through links. Its first entry stands for all. */
function candidatesWithConfig(servers: readonly FoundServer[], config: string): readonly FoundServer[] {
  const realPath = servers.find((server) => server.config === withoutBinDetour(config))?.realConfig
  const firstEntry = servers.find(({ realConfig }) => realConfig === realPath)
  return firstEntry === undefined ? [] : [firstEntry]
}

function installedServersIn(report: HostReport): readonly FoundServer[] {
  const isInstalled = ({ origin, unread }: FoundServer): boolean =>
    origin !== 'process' && origin !== 'nearby' && unread?.status !== 'missing'
  return distinctServers(outsideContainers(report).filter(isInstalled))
}

function unusedServersIn(report: HostReport): readonly FoundServer[] {
  // If a server runs in a container here, an unused zoo.cfg on the host is not what the user means.
  if (report.servers.some(({ container }) => container !== undefined)) return []
  // Kafka and Pulsar bring a configuration of another name to hosts that never run ZooKeeper.
  return installedServersIn(report).filter(({ config }) => config.endsWith('.cfg'))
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

/** Continues the description of the chosen server. Empty if no other is possible. */
export function neighbourNote(report: HostReport, address: HostAddress): string {
  const configs = possibleNeighbours(report, address)
  const notes = disabledNeighbours(report, address).disabled.map(
    ({ config }) => `; ${config} belongs to another server, whose unit is disabled`,
  )
  if (configs.length > 0) notes.push(`; ${configs.join(' and ')} may belong to a stopped server`)
  return notes.join('')
}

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
  const { config } = serverSelectorOf(address)
  const candidates = selectedIn(report, serverSelectorOf(address))
  if (candidates.length === 1) return { server: candidates[0] }
  if (candidates.length > 1) {
    const ambiguity = severalServers(candidates, report, address)
    if (!formOneEnsemble(candidates, report)) throw ambiguity
    // The same member is chosen whichever of them run, so that every command reads the same server list.
    return { server: candidates.toSorted((a, b) => a.myid! - b.myid!)[0], ambiguity }
  }

  const containers = [...new Set(report.servers.flatMap(({ container }) => container ?? []))]
  const hasOwnServer = candidatesIn(report).length > 0
  if (containers.length === 0 || config !== undefined || hasOwnServer) return { server: undefined }
  throw onlyInContainers(containers, report, address)
}

/** The host has no server of its own. */
export class OnlyInContainersError extends ZkopsError {}

/** Through ssh, this is reached only if the login cannot list the containers, or if they are pods. */
function onlyInContainers(containers: readonly string[], { isRoot }: HostReport, address: HostAddress): ZkopsError {
  const message = `ZooKeeper runs only in a container ${placeOf(address)}`
  const arePods = containers.every((container) => container.startsWith('kubectl:'))
  if (address.scheme === 'ssh' && !arePods) {
    const hint = isRoot ? 'If that container is rootless, log in as its user, without --sudo.' : NEEDS_ROOT
    return new ZkopsError('usage', `${message}, which this login cannot enter`, { hint })
  }
  const flags = containers.map((container) => `--connect ${container}`).join(' or ')
  return new OnlyInContainersError('usage', message, { hint: `Pass ${flags}.` })
}

function severalServers(servers: readonly FoundServer[], report: HostReport, address: HostAddress): ZkopsError {
  const lines = servers.map((server) => {
    const { config, myid, process } = server
    const state = process === undefined ? 'stopped' : `process ${process.pid}`
    const selected = hostAddressText({ ...address, config } as HostAddress)
    const flag = config === '' ? '--sudo, to see its zoo.cfg' : `--connect ${quoted(selected)}`
    const id = myid === undefined ? [] : [`server ${myid}`]
    const ports = clientPortsOf({ server, report }).map((port) => `port ${port}`)
    return `  ${flag}  (${[...id, state, ...ports].join(', ')})`
  })
  if (servers.some(({ process }) => process === undefined)) {
    lines.push('If a stopped server is no longer in use, rename its zoo.cfg to zoo.cfg.retired.')
  }
  const orConfig = address.scheme === 'local' ? ', or its zoo.cfg with --config' : ''
  return new ZkopsError('usage', `there are ${servers.length} servers ${placeOf(address)}`, {
    hint: [`Pass one of these${orConfig}:`, ...lines].join('\n'),
    hasExample: true,
  })
}

export function unreadError({ unread, process }: FoundServer, address: HostAddress): ZkopsError {
  const { path, status } = unread!
  const subject = `${path || `the zoo.cfg of process ${process?.pid}`} ${placeOf(address)}`
  const hint = 'Pass the data directory, or the client port with --connect HOST:PORT.'
  if (status === 'missing') return new ZkopsError('input.missing', `${subject} does not exist`, { file: path, hint })
  return new ZkopsError('input.unreadable', `cannot read ${subject}: permission denied`, { file: path, hint })
}
