/*
 * What a host or a container says about its servers. Pure. templates/exec/discover.sh prints these sections:
 *
 *   host NAME                  its addresses follow
 *   placement                  the ids, the NSpid line and the control groups of the script, or of a server's process
 *   hidden                     the processes of other users cannot be seen
 *   units                      the output of systemctl show for the units that may be down
 *   unit NAME CONFIG           the configuration that a unit starts
 *   server ORIGIN REALPATH     begins a server, to which the following sections belong
 *   process PID                its arguments follow
 *   KIND STATUS PATH           its config, dynamic or myid file
 *   resolved NAME...           the output of getent ahosts for the members' names
 *   owners                     the output of ls -ldn for a process's dataDir or dataLogDir, and for its version-2
 *   data                       its dataDir has a version-2
 *   unmounted                  it has none, and its volume is not mounted
 *   anchor PID                 the server beside whose zoo.cfg nearby.sh has found it
 */

import { isIP } from 'node:net'
import { posix } from 'node:path'
import { buildMember } from '../../config/files/load.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { type Member, settingsOf } from '../../config/member.ts'
import { flagsOfCommand, systemProperties } from '../../hosts/survey/flags.ts'
import { pidLevels } from '../../hosts/survey/process.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import { unbracketed } from '../../support/host-port.ts'
import { downUnitsIn, showsStoppedUnit } from './down-units.ts'
import { cannotWriteData } from './lookalike.ts'

export type ReportSection = Pick<Section, 'kind' | 'detail' | 'body'>

export interface FoundServer {
  /** What has led to it: its process, a unit or init script, one of the usual places, the address, or nearby.ts. */
  readonly origin: 'process' | 'service' | 'usual' | 'given' | 'nearby'
  /** The pid of the server beside whose zoo.cfg it was found. */
  readonly anchor?: number | undefined
  /** Empty if the process names it relative to a directory that the caller may not see. */
  readonly config: string
  readonly realConfig: string
  readonly process?: { readonly pid: number; readonly uid: number | undefined } | undefined
  /** The user of its process could not write the directories that the configuration names. */
  readonly cannotWriteData?: boolean
  /** The address of its container, if it runs in one below this host. It has a placeholder if the name is unknown. */
  readonly container?: string | undefined
  /** Undefined if `unread` is set. */
  readonly settings: Member | undefined
  readonly unread?: FileReading | undefined
  readonly dataDir: string | undefined
  readonly myid: number | undefined
  readonly data: 'present' | 'none' | 'denied' | 'unmounted'
  /** The addresses that the members' names have on this host. If some have none, the names are the canonical ones. */
  readonly resolved: readonly { readonly name: string; readonly address: string }[]
}

interface FileReading {
  readonly path: string
  readonly status: string
  readonly body: string
}

export interface HostReport {
  readonly hostname: string
  readonly addresses: readonly string[]
  readonly isRoot: boolean
  readonly hidesProcesses: boolean
  /** The units that are enabled or have failed, and do not run. Only the search for stopped servers finds `config`. */
  readonly downUnits: readonly { readonly name: string; readonly config: string | undefined }[]
  /** A unit that may be ZooKeeper's does not run, whether or not it is enabled. */
  readonly hasStoppedUnit: boolean
  /** The configurations of all units, whatever their state. Only the search for stopped servers finds them. */
  readonly unitConfigs: readonly string[]
  /** A configuration appears once for each way in which it was found. */
  readonly servers: readonly FoundServer[]
}

export const outsideContainers = ({ servers }: HostReport): readonly FoundServer[] =>
  servers.filter(({ container }) => container === undefined)

/** Configurations with the same dataDir describe one server. The first is kept, because its copies are listed later. */
export function distinctServers(servers: readonly FoundServer[]): readonly FoundServer[] {
  const byData = Map.groupBy(servers, ({ dataDir, realConfig }) => dataDir ?? realConfig)
  return [...byData.values()].map(([first]) => first!)
}

/** A sandbox is never selected implicitly. Its server runs with the logback.xml beside server.N/zoo.cfg. */
export function isSandbox({ config, settings }: FoundServer): boolean {
  const logging = settings?.flags.get('logback.configurationFile')?.value
  return /\/server\.\d+\/zoo\.cfg$/.test(config) && logging === `${posix.dirname(config)}/logback.xml`
}

const sectionOf = (sections: readonly ReportSection[], wanted: string): ReportSection | undefined =>
  sections.find(({ kind }) => kind === wanted)

export function parseReport(sections: readonly ReportSection[]): HostReport {
  const starts = sections.flatMap(({ kind }, i) => (kind === 'server' ? [i] : []))
  const head = sections.slice(0, starts[0])
  const host = sectionOf(head, 'host')
  const placement = sectionOf(head, 'placement')?.body ?? ''
  const servers = starts.map((start, i) => serverOf(sections.slice(start, starts[i + 1]), placement))
  const unitNames = head.flatMap(({ kind, detail }) => (kind === 'unit' ? (/^\S+\.service/.exec(detail) ?? []) : []))
  return {
    hostname: host?.detail ?? '',
    addresses: host?.body.match(/\S+/g) ?? [],
    isRoot: uidIn(placement) === 0,
    hidesProcesses: sectionOf(head, 'hidden') !== undefined,
    downUnits: downUnitsIn(sectionOf(head, 'units')?.body ?? '').map((name) => ({
      name,
      config: configOfUnit(head, name),
    })),
    hasStoppedUnit: showsStoppedUnit(sectionOf(head, 'units')?.body ?? ''),
    unitConfigs: unitNames.flatMap((name) => configOfUnit(head, name) ?? []),
    servers: [...servers.filter(({ origin }) => origin !== 'nearby'), ...nearbyServers(servers)],
  }
}

/**
 * Drops the nearby files that configure no server, and those beside a process that is not a server of this host. A copy
 * usually has a longer path than its original, and is put after it.
 */
function nearbyServers(servers: readonly FoundServer[]): readonly FoundServer[] {
  const anchors = servers
    .filter((server) => server.container === undefined && !server.cannotWriteData && !isSandbox(server))
    .map(({ process }) => process?.pid)
  return servers
    .filter(({ origin, dataDir, unread }) => origin === 'nearby' && (dataDir !== undefined || unread !== undefined))
    .filter(({ anchor }) => anchor === undefined || anchors.includes(anchor))
    .toSorted((a, b) => a.config.length - b.config.length)
}

function configOfUnit(head: readonly ReportSection[], name: string): string | undefined {
  const unit = head.find(({ kind, detail }) => kind === 'unit' && detail.startsWith(`${name} `))
  return unit === undefined ? undefined : withoutBinDetour(unit.detail.slice(name.length + 1))
}

const MYID_NUMBER = /^\s*\+?(\d{1,15})(\s|$)/

function serverOf(sections: readonly ReportSection[], ownPlacement: string): FoundServer {
  const [, origin, realConfig] = /^(\w+) ?(.*)/.exec(sections[0]!.detail) ?? []
  // A configuration that the script could not even locate counts as unreadable.
  const config = fileOf(sections, 'config') ?? { path: '', status: 'denied', body: '' }
  const dynamic = fileOf(sections, 'dynamic')
  const myid = fileOf(sections, 'myid')
  const process = sectionOf(sections, 'process')
  const placement = sectionOf(sections, 'placement')?.body ?? ''
  const id = MYID_NUMBER.exec(myid?.body ?? '')?.[1]
  const unread = unreadFile(config, dynamic)
  const listings = sections.filter(({ kind }) => kind === 'owners').map(({ body }) => body)
  return {
    origin: origin as FoundServer['origin'],
    anchor: Number(sectionOf(sections, 'anchor')?.detail) || undefined,
    config: withoutBinDetour(config.path),
    realConfig: realConfig || config.path,
    process: process === undefined ? undefined : { pid: Number(process.detail), uid: uidIn(placement) },
    cannotWriteData: cannotWriteData(placement, listings),
    container: process === undefined ? undefined : containerOf(placement, ownPlacement),
    settings: unread === undefined ? settingsFrom(config, dynamic, utf8(process?.body ?? '').split('\n')) : undefined,
    unread,
    dataDir: myid === undefined ? undefined : posix.dirname(myid.path),
    myid: id === undefined ? undefined : Number(id),
    data: id === undefined ? dataState(sections, myid) : 'present',
    resolved: resolvedIn(sectionOf(sections, 'resolved')),
  }
}

/** If myid may not be read, the directory may have data that the script cannot see. */
function dataState(sections: readonly ReportSection[], myid: FileReading | undefined): FoundServer['data'] {
  if (sectionOf(sections, 'data') !== undefined) return 'present'
  if (sectionOf(sections, 'unmounted') !== undefined) return 'unmounted'
  return myid?.status === 'denied' ? 'denied' : 'none'
}

function unreadFile(config: FileReading, dynamic: FileReading | undefined): FileReading | undefined {
  if (config.status !== 'read') return config
  // A missing dynamic file is a fault of the server, which the doctor must be able to examine.
  return dynamic?.status === 'denied' ? dynamic : undefined
}

/** zkServer.sh passes its default configuration as BIN/../conf/zoo.cfg. */
export const withoutBinDetour = (path: string): string => path.replace(/\/bin\/\.\.(?=\/conf\/)/, '')

function fileOf(sections: readonly ReportSection[], kind: string): FileReading | undefined {
  const section = sectionOf(sections, kind)
  const [, status = '', path = ''] = /^(\w+) (.*)/.exec(section?.detail ?? '') ?? []
  return section === undefined ? undefined : { path, status, body: section.body }
}

function settingsFrom(config: FileReading, dynamic: FileReading | undefined, words: readonly string[]): Member {
  const parse = ({ body }: FileReading) => parseProperties(Buffer.from(body, 'latin1'))
  const stored =
    dynamic === undefined ? null : { file: dynamic.path, settings: settingsOf(dynamic.path, parse(dynamic)) }
  const file = config.path
  const properties = [...systemProperties(flagsOfCommand(words))]
  const flags = new Map(properties.map(([key, value]) => [key, { key, value, file, line: 0 }]))
  return { ...buildMember(file, parse(config), null, stored), flags }
}

/** getent prints a canonical name beside the first address of each name that it was given, and nothing for an unknown one. */
function resolvedIn(section: ReportSection | undefined): FoundServer['resolved'] {
  const lines = [...(section?.body ?? '').matchAll(/^(\S+) +STREAM *(\S*)/gm)]
  const canonicalNames = lines.flatMap(([, , canonical]) => canonical || [])
  const givenNames = section?.detail.match(/\S+/g) ?? []
  const names = givenNames.length === canonicalNames.length ? givenNames : canonicalNames
  let index = -1
  return lines.map(([, address, canonical]) => {
    if (canonical) index++
    return { name: names[index] ?? '', address: address! }
  })
}

/** The addresses of a host in a server list, which is a name or an address itself. */
export function addressesFor(host: string, { resolved }: Pick<FoundServer, 'resolved'>): readonly string[] {
  if (isIP(unbracketed(host)) !== 0) return [unbracketed(host)]
  const named = (matches: (name: string) => boolean): readonly string[] =>
    resolved.filter(({ name }) => matches(name.toLowerCase())).map(({ address }) => address)
  const exactMatches = named((name) => name === host.toLowerCase())
  // A canonical name may add a domain.
  return exactMatches.length > 0 ? exactMatches : named((name) => name.startsWith(`${host.toLowerCase()}.`))
}

/** The effective uid, which is the second number of the Uid line. */
function uidIn(placement: string): number | undefined {
  const digits = /^Uid:\s+\d+\s+(\d+)/m.exec(placement)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

const CONTAINER_ID = /\b[0-9a-f]{64}\b/g
const SHORT_ID_LENGTH = 12

/**
 * A process is in a container if its control groups have a container id that those of the script lack, or if it is in a
 * deeper pid namespace. The mount namespace is no sign, because a unit with PrivateTmp has its own too. Capitals in
 * the result are placeholders for the user to fill in.
 */
function containerOf(placement: string, ownPlacement: string): string | undefined {
  const id = placement.match(CONTAINER_ID)?.findLast((candidate) => !ownPlacement.includes(candidate))
  if (id === undefined && pidLevels(placement) <= pidLevels(ownPlacement)) return undefined
  if (id === undefined) return 'docker://NAME'
  if (/kubepods|cri-containerd|crio-/.test(placement)) return 'kubectl://NAMESPACE/POD'
  return `${placement.includes('libpod') ? 'podman' : 'docker'}://${id.slice(0, SHORT_ID_LENGTH)}`
}
