/* Decides which server of a host is meant, which member it is, and whether another host has one of its peers. Pure. */

import { posix } from 'node:path'
import { type Ensemble, similarity } from '../../config/ensemble.ts'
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

const outsideContainers = ({ servers }: HostReport): readonly FoundServer[] =>
  servers.filter(({ container }) => container === undefined)

export const configOf = (address: HostAddress): string | undefined => ('config' in address ? address.config : undefined)

/**
 * The servers that may be meant: those that run, or else those that have a service or data, or else those with a
 * zoo.cfg. Kafka and Pulsar bring a configuration of another name to hosts that never run ZooKeeper.
 */
export function candidatesIn(report: HostReport, config?: string): readonly FoundServer[] {
  const own = outsideContainers(report)
  if (config !== undefined) {
    const real = own.find((server) => server.config === config)?.realConfig
    return own.filter(({ realConfig }) => realConfig === real).slice(0, 1)
  }
  const running = own.filter((server) => server.process !== undefined && !isSandbox(server))
  if (running.length > 0) return running
  const installed = own.filter(({ process, unread }) => process === undefined && unread?.status !== 'missing')
  // A service's configuration comes before its copies in the usual places.
  const byData = groupBy(installed, ({ dataDir, realConfig }) => dataDir ?? realConfig)
  const stopped = [...byData.values()].map(([first]) => first!)
  const used = stopped.filter(({ origin, data, unread }) => origin === 'service' || data !== 'none' || unread)
  const hasContainers = own.length < report.servers.length
  if (used.length > 0 || hasContainers) return used
  return stopped.filter((server) => server.config.endsWith('.cfg'))
}

export const placeOf = (address: HostAddress): string =>
  address.scheme === 'local' ? 'on this host' : `at ${hostAddressText(address)}`

/** Undefined if the host shows no server at all. Throws `usage` for several, or if it has only those of containers. */
export function chooseServer(report: HostReport, address: HostAddress): FoundServer | undefined {
  const config = configOf(address)
  const candidates = candidatesIn(report, config)
  if (candidates.length > 1) throw severalServers(candidates, address)
  const containers = [...new Set(report.servers.flatMap(({ container }) => container ?? []))]
  if (candidates.length > 0 || containers.length === 0 || config !== undefined) return candidates[0]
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
  const own = entries.filter(({ addresses }) => addresses.some(({ host }) => isOwn(host)))
  return own.length === 1 ? Number(own[0]!.id) : undefined
}

/** Returns the server in `report` that is member `id` of the ensemble of `named`, or else why there is none. */
export function confirmPeer(id: number, report: HostReport, named: FoundServer): FoundServer | string {
  const servers = outsideContainers(report).filter(({ unread }) => unread?.status !== 'missing')
  const objections = servers.map((server) => objectionTo({ server, report }, id, named))
  return servers[objections.indexOf(undefined)] ?? objections[0] ?? 'has no ZooKeeper server'
}

function objectionTo(peer: Sighted, id: number, named: FoundServer): string | undefined {
  const { settings, config, myid } = peer.server
  if (settings === undefined) return `does not let this user read ${config || 'its zoo.cfg'}`
  const found = memberIdOf(peer)
  if (found === undefined) return 'has no readable myid'
  if (found !== id) return `is server ${found}`
  const sharesNetwork = networkVerdict(peer, named)
  // A member that has lost its server list must stay reachable, so that it can be repaired.
  const isMember =
    settings.ensemble.servers.size === 0
      ? myid === id && sharesNetwork === true
      : sharesNetwork !== false && listsAgree(peer.server, named)
  return isMember ? undefined : `is server ${id} of another ensemble`
}

const addressesOf = ({ resolved }: FoundServer): readonly string[] =>
  resolved.map(({ address }) => address).filter((address) => hostKind(address) === 'other')

/** Lists may spell their hosts differently, and each member may have a wildcard for itself. */
function listsAgree(own: FoundServer, other: FoundServer): boolean {
  const hostsOf = (server: FoundServer): string => [...new Set(addressesOf(server))].sort().join()
  const hasSameHosts = hostsOf(own) !== '' && hostsOf(own) === hostsOf(other)
  const byLabel = (list: Ensemble): Ensemble => {
    const label = (host: string): string => (/^[a-z]/i.test(host) ? firstLabel(host) : host)
    const entries = [...list.servers].map(([id, line]) => {
      const addresses = line.addresses.map((address) => ({ ...address, host: hasSameHosts ? '' : label(address.host) }))
      return [id, { ...line, addresses }] as const
    })
    return { ...list, servers: new Map(entries) }
  }
  return similarity(byLabel(own.settings!.ensemble), byLabel(other.settings!.ensemble)) >= 0
}

/** Two ensembles can use the same names in different networks. Undefined if the hosts show no addresses. */
function networkVerdict({ server, report }: Sighted, named: FoundServer): boolean | undefined {
  const expected = addressesOf(named)
  const resolved = addressesOf(server)
  if ([...resolved, ...report.addresses].some((address) => expected.includes(address))) return true
  return expected.length === 0 || resolved.length === 0 ? undefined : false
}
