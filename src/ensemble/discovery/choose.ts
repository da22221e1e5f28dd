/* Decides which server of a host is meant, and which member it is. Pure. */

import { posix } from 'node:path'
import { hostKind } from '../../config/topology.ts'
import { ZkopsError } from '../../support/errors.ts'
import { groupBy } from '../../support/group.ts'
import { type HostAddress, hostAddressText } from '../../support/host-address.ts'
import { unbracketed } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'
import type { FoundServer, HostReport } from './report.ts'

/** A server, with the report of its host. */
export interface Sighted {
  readonly server: FoundServer
  readonly report: HostReport
}

/** A sandbox is never selected implicitly. Its server runs with the logback.xml beside server.N/zoo.cfg. */
function isSandbox({ config, settings }: FoundServer): boolean {
  const logging = settings?.flags.get('logback.configurationFile')?.value
  return /\/server\.\d+\/zoo\.cfg$/.test(config) && logging === `${posix.dirname(config)}/logback.xml`
}

export const outsideContainers = ({ servers }: HostReport): readonly FoundServer[] =>
  servers.filter(({ container }) => container === undefined)

export const configOf = (address: HostAddress): string | undefined => ('config' in address ? address.config : undefined)

/**
 * The servers that may be meant: those that run, or else those that have a service or data, or else those with a
 * zoo.cfg. Kafka and Pulsar bring a configuration of another name to hosts that never run ZooKeeper.
 */
export function candidatesIn(report: HostReport, config?: string): readonly FoundServer[] {
  const hostServers = outsideContainers(report)
  if (config !== undefined) {
    // The same file may have been found several times, also through links. Its first entry stands for all.
    const realPath = hostServers.find((server) => server.config === config)?.realConfig
    return hostServers.filter(({ realConfig }) => realConfig === realPath).slice(0, 1)
  }

  const runningServers = hostServers.filter((server) => server.process !== undefined && !isSandbox(server))
  if (runningServers.length > 0) return runningServers

  const installedServers = hostServers.filter(
    ({ process, unread }) => process === undefined && unread?.status !== 'missing',
  )
  // A service's configuration comes before its copies in the usual places.
  const byData = groupBy(installedServers, ({ dataDir, realConfig }) => dataDir ?? realConfig)
  const stoppedServers = [...byData.values()].map(([first]) => first!)
  const usedServers = stoppedServers.filter(
    ({ origin, data, unread }) => origin === 'service' || data !== 'none' || unread,
  )
  // If a server runs in a container here, an unused zoo.cfg on the host is not what the user means.
  const hasContainers = hostServers.length < report.servers.length
  if (usedServers.length > 0 || hasContainers) return usedServers
  return stoppedServers.filter((server) => server.config.endsWith('.cfg'))
}

export const placeOf = (address: HostAddress): string =>
  address.scheme === 'local' ? 'on this host' : `at ${hostAddressText(address)}`

/** Undefined if the host shows no server at all. Throws `usage` for several, or if it has only those of containers. */
export function chooseServer(report: HostReport, address: HostAddress): FoundServer | undefined {
  const config = configOf(address)
  const candidates = candidatesIn(report, config)
  if (candidates.length > 1) throw severalServers(candidates, address)
  if (candidates.length === 1) return candidates[0]

  const containers = [...new Set(report.servers.flatMap(({ container }) => container ?? []))]
  if (containers.length === 0 || config !== undefined) return undefined
  const flags = containers.map((container) => `--connect ${container}`).join(' or ')
  const remote = address.scheme === 'ssh' ? ` For Docker, also set DOCKER_HOST=${hostAddressText(address)}.` : ''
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

const STANDALONE_ID = 1

export const firstLabel = (host: string): string => host.split('.')[0]!.toLowerCase()

/** The number in myid. If that file is lost or hidden, it is the id of the only entry that names the server's host. */
export function memberIdOf({ server, report }: Sighted): number | undefined {
  if (server.myid !== undefined || server.settings === undefined) return server.myid
  const entries = [...server.settings.ensemble.servers.values()]
  if (entries.length <= 1) return Number(entries[0]?.id ?? STANDALONE_ID)
  const ownNames = server.resolved.filter(({ address }) => report.addresses.includes(address)).map(({ name }) => name)
  const isOwn = (host: string): boolean =>
    hostKind(host) === 'wildcard' ||
    [...report.addresses, ...ownNames].includes(unbracketed(host)) ||
    firstLabel(host) === firstLabel(report.hostname)
  const ownEntries = entries.filter(({ addresses }) => addresses.some(({ host }) => isOwn(host)))
  return ownEntries.length === 1 ? Number(ownEntries[0]!.id) : undefined
}
