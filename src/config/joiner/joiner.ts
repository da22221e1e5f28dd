/*
 * Creates the files of a new member from those of an existing one. A joiner must list all current members and itself
 * so that it finds the leader, and it must not be able to form an ensemble of its own:
 *
 *   a voter     lists the current members and itself as a participant. Voters join one at a time, because several
 *               empty servers that list each other could outvote the servers that have the data.
 *   observers   list the current members and all joining observers. Any number can join at once.
 *
 * In 3.6 and later, db.autocreate=false (without an `initialize` file) also stops an empty joiner from voting.
 */

import type { Finding } from '../../support/finding.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { isSecretName } from '../../support/secrets.ts'
import { isEntryKey, normalizeHost, readEnsemble, type ServerLine } from '../ensemble.ts'
import { formatEntry } from '../java/properties.ts'
import { flagAssignment, flagFileName } from '../jvm-env.ts'
import { keySpec } from '../keys/table.ts'
import { type Member, memberId, type Setting, settingOf } from '../member.ts'
import { fullLine, type NewMember, withoutPlainPort } from '../profiles/members.ts'
import { isSince, type Release } from '../release.ts'
import { rewriteProperties } from '../rewrite.ts'
import { hostKind, isAdminOptIn } from '../topology.ts'
import { joinerFinding } from './findings.ts'

const BIND_KEYS = ['admin.serverAddress', 'secureClientPortAddress', 'metricsProvider.httpHost']

/** A wildcard or localhost address can be bound on every machine. */
const isPortable = (host: string): boolean =>
  hostKind(host) === 'wildcard' || ['', 'localhost', '127.0.0.1', normalizeHost('::1')].includes(normalizeHost(host))

/** Returns the server entry of the source member, or all entries if its id is unknown. */
function sourceEntries(base: Member): readonly ServerLine[] {
  const own = base.ensemble.servers.get(memberId(base) ?? -1n)
  return own === undefined ? [...base.ensemble.servers.values()] : [own]
}

const peerHosts = (base: Member): readonly string[] =>
  sourceEntries(base).flatMap(({ addresses }) => addresses.map(({ host }) => normalizeHost(host)))

const clientHost = (base: Member): string | undefined =>
  settingOf(base, 'clientPortAddress')?.value ?? sourceEntries(base)[0]?.client?.host

const plainPort = (base: Member): string | undefined =>
  settingOf(base, 'clientPort')?.value ?? sourceEntries(base)[0]?.client?.port.toString()

const hasTlsPort = (base: Member): boolean =>
  (settingOf(base, 'secureClientPort') ?? sourceEntries(base)[0]?.secureClient) != null

export const isTlsOnly = (base: Member): boolean => hasTlsPort(base) && plainPort(base) === undefined

/** An inventory has a plaintext port by default, so its entry keeps one only if `base` has one too. */
export const listedEntry = (entry: string, base: Member): string =>
  isTlsOnly(base) || (hasTlsPort(base) && !entry.includes(';')) ? withoutPlainPort(entry) : entry

export function plainPortFindings(base: Member, { id, client }: ServerLine): readonly Finding[] {
  if (client === null || !isTlsOnly(base)) return []
  const message = `server ${id} opens the plaintext port ${client.port}, but ${base.file} accepts only TLS`
  return [joinerFinding('joiner.plain-port', 'warning', message, { evidence: { port: client.port } })]
}

/** Returns the bind addresses that must change for the server with this entry, by key. */
function reboundSettings(base: Member, { addresses, client }: ServerLine): ReadonlyMap<string, string> {
  const peer = addresses[0]!.host
  const rebound = new Map<string, string>()
  if (memberId(base) !== null && peerHosts(base).includes(normalizeHost(peer))) return rebound
  for (const key of BIND_KEYS) {
    const old = settingOf(base, key)?.value
    if (old === undefined || isPortable(old)) continue
    const onClientNetwork =
      client !== null && !isPortable(client.host) && normalizeHost(old) === normalizeHost(clientHost(base) ?? '')
    const host = unbracketed(onClientNetwork ? client.host : peer)
    if (normalizeHost(host) !== normalizeHost(old)) rebound.set(key, host)
  }
  return rebound
}

export interface CopiedText {
  readonly path: string
  readonly text: string
}

/** Reports each rewritten address, and each other setting, JVM flag or copied file that still names the source's host. */
export function hostFindings(base: Member, line: ServerLine, files: readonly CopiedText[] = []): readonly Finding[] {
  const sourceHosts = [...peerHosts(base), normalizeHost(clientHost(base) ?? '')].filter((host) => !isPortable(host))
  const rewritten = [...reboundSettings(base, line)].map(([key, to]) => {
    const from = settingOf(base, key)!.value
    const message = `server ${line.id} gets ${key}=${to} instead of ${from}`
    // An address that no entry names may be on a separate network, where the new host's address is unknown.
    const severity = sourceHosts.includes(normalizeHost(from)) ? 'info' : 'warning'
    return joinerFinding('joiner.address-rewritten', severity, message, { evidence: { key, from, to } })
  })
  const otherHosts = sourceHosts.filter((host) => host !== normalizeHost(line.addresses[0]!.host))
  const hostIn = (text: string): string | undefined => {
    const words = text.toLowerCase().split(/[^\w.-]+/)
    return otherHosts.find((host) => words.some((word) => word === host || word.startsWith(`${host}.`)))
  }
  const settings = [...base.settings.values(), ...base.flags.values()].filter(({ key }) => {
    const name = key.replace(/^zookeeper\./, '')
    const replaced =
      BIND_KEYS.includes(name) || /^(server\.|clientPortAddress$|dynamicConfigFile$|data(Log)?Dir$)/.test(name)
    return !replaced && !isSecretName(key)
  })
  // A flag is reported under its own name, and a comment has no effect.
  const texts = files.map(({ path, text }) => {
    const rest = [...base.flags.values()].reduce(
      (left, { key, value }) => left.replaceAll(`-D${key}=${value}`, ''),
      text,
    )
    return { key: path, value: rest.replace(/^\s*#.*/gm, '') }
  })
  const copied = [...settings, ...texts].flatMap(({ key, value }) => {
    const host = hostIn(value)
    if (host === undefined) return []
    const message = `${key} names the host ${host} and is copied unchanged to server ${line.id}`
    return [joinerFinding('joiner.source-host', 'warning', message, { evidence: { key, host } })]
  })
  return [...rewritten, ...copied, ...plainPortFindings(base, line)]
}

export type Joiner = Pick<NewMember, 'id' | 'line' | 'value'>

export interface JoinerPaths {
  /** The directory in which zoo.cfg will be installed. */
  readonly confDir: string
  /** The name under which it will be installed (default: zoo.cfg). */
  readonly configName?: string | undefined
  /** Undefined keeps the value of the existing members. */
  readonly dataDir: string | undefined
  readonly logDir: string | undefined
  readonly adminPort: number | undefined
  readonly securePort?: number | undefined
}

export interface JoinerInputs {
  /** The member whose configuration is copied. */
  readonly base: Member
  /** The server, group and weight entries of the current members. */
  readonly present: readonly Setting[]
  /** All servers that join together. */
  readonly joiners: readonly Joiner[]
  readonly paths: JoinerPaths
  readonly release: Release
  /** The member's launcher and logging files. */
  readonly companions: readonly JoinerFile[]
  /** Selects the file that holds the membership (default: the dynamic file). */
  readonly layout?: 'static' | 'dynamic'
  /** The launcher may not read the files beside zoo.cfg, so db.autocreate is set in zoo.cfg. */
  readonly hasOtherLauncher?: boolean
}

export interface JoinerFile {
  readonly name: 'zoo.cfg' | 'zoo.cfg.dynamic' | 'myid' | (typeof COMPANION_NAMES)[number]
  readonly bytes: Uint8Array
  /** It has values that other users could not read on the member. */
  readonly isPrivate?: boolean
}

/** The files next to zoo.cfg that a new member needs too. */
export const COMPANION_NAMES = [
  'zookeeper-env.sh',
  'java.env',
  'environment',
  'logback.xml',
  'log4j.properties',
] as const
export const DYNAMIC_NAME = 'zoo.cfg.dynamic'
const AUTOCREATE = 'zookeeper.db.autocreate'

export function joinerFiles(joiner: Joiner, inputs: JoinerInputs): readonly JoinerFile[] {
  const { present, joiners, layout } = inputs
  const lines = [...present, ...joiners.map(({ id, value }) => ({ key: `server.${id}`, value }))]
  const members = lines.map(({ key, value }) => `${formatEntry(key, value)}\n`).join('')
  const isStatic = layout === 'static'
  return [
    { name: 'zoo.cfg', bytes: zooCfg(joiner, inputs, isStatic ? lines : []) },
    ...(isStatic ? [] : [{ name: DYNAMIC_NAME, bytes: Buffer.from(members, 'latin1') } as const]),
    { name: 'myid', bytes: Buffer.from(`${joiner.id}\n`) },
    ...companionFiles(inputs),
  ]
}

/** Server entries come from `ensemble`, where wildcard hosts may have been resolved. */
export function membershipLines({ settings, dynamic, ensemble }: Member): readonly Setting[] {
  const entries = new Map([...ensemble.servers.values()].map(({ setting }) => [setting.key, setting]))
  return [...settings.values(), ...(dynamic?.settings ?? [])]
    .filter(({ key }) => isEntryKey(key))
    .map((setting) => entries.get(setting.key) ?? setting)
}

/** Copies the base's zoo.cfg except for per-member settings, keeping comments and order. `lines` are static entries. */
function zooCfg({ line }: Joiner, inputs: JoinerInputs, lines: readonly Pick<Setting, 'key' | 'value'>[]): Uint8Array {
  const { base, paths, release, hasOtherLauncher } = inputs
  // The server entry specifies the client address and the role.
  const isPerMemberKey = (key: string) =>
    ['clientPort', 'clientPortAddress', 'peerType'].includes(key) || isEntryKey(key)
  const edits = new Map<string, string | null>(reboundSettings(base, line))
  for (const key of base.settings.keys()) if (isPerMemberKey(key)) edits.set(key, null)
  if (line.role === 'observer') edits.set('peerType', 'observer')
  edits.set('dynamicConfigFile', lines.length === 0 ? `${paths.confDir}/${DYNAMIC_NAME}` : null)
  for (const { key, value } of lines) edits.set(key, release.minor === 4 ? value.split(';', 1)[0]! : value)
  if (release.minor === 4 && line.client !== null) {
    const { host, port } = line.client
    edits.set('clientPort', String(port))
    if (hostKind(host) !== 'wildcard') edits.set('clientPortAddress', host)
  }
  // Otherwise, a participant that lists no other member would run standalone.
  else {
    edits.set('standaloneEnabled', 'false')
  }
  const securePort = line.secureClient?.port ?? paths.securePort
  if (securePort && base.settings.has('secureClientPort')) edits.set('secureClientPort', String(securePort))
  if (paths.dataDir !== undefined) edits.set('dataDir', paths.dataDir)
  if (paths.logDir !== undefined) edits.set('dataLogDir', paths.logDir)
  if (paths.adminPort !== undefined) edits.set('admin.serverPort', String(paths.adminPort))
  if (paths.adminPort !== undefined && isAdminOptIn(release) && settingOf(base, 'admin.enableServer') === undefined) {
    edits.set('admin.enableServer', 'true')
  }
  if (hasOtherLauncher && mayVoteEmpty(inputs)) edits.set('db.autocreate', 'false')
  return rewriteProperties(base.properties, edits)
}

function mayVoteEmpty({ base, release }: JoinerInputs): boolean {
  return base.flags.get(AUTOCREATE)?.value !== 'false' && isSince(release, keySpec('db.autocreate')!.since)
}

function companionFiles(inputs: JoinerInputs): readonly JoinerFile[] {
  const { base, companions, hasOtherLauncher } = inputs
  if (hasOtherLauncher || !mayVoteEmpty(inputs)) return companions
  const name = flagFileName(base.jvm)
  const old = companions.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  const newline = old.length === 0 || old.at(-1) === 0x0a ? '' : '\n'
  const flag = `${newline}# Keep this server from voting until it has data.\n${flagAssignment(base.jvm, `-D${AUTOCREATE}=false`)}\n`
  return [{ name, bytes: Buffer.concat([old, Buffer.from(flag)]) }, ...companions.filter((file) => file.name !== name)]
}

/** Gives the `ID=HOST` entries without ports those that all members have. Entries that share a host need their own. */
export function withMembersPorts(entries: readonly string[], { ensemble }: Member): readonly string[] {
  const addresses = [...ensemble.servers.values()].flatMap((line) => line.addresses)
  const [ports, ...others] = new Set(addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`))
  const hosts = new Set(entries.map((entry) => entry.split('=')[1]))
  if (ports === undefined || others.length > 0 || hosts.size < entries.length) return entries
  return entries.map((entry) => entry.replace(/=(\[[^\]]*\]|[^:;|[]+)(?=;|$)/, `=$1:${ports}`))
}

/** Completes an entry with the client addresses of `base`. `offset` separates the ports of members on one host. */
export function completeJoiner(id: bigint, given: string, base: Member, offset?: number): Joiner | undefined {
  const [peers, plain, secure] = given.split(';')
  const host = joinerOf(id, fullLine(given))?.line.addresses[0]?.host
  if (host === undefined || (plain === '' && !secure && !hasTlsPort(base))) return undefined
  const address = (port: number, bound: string = ''): string =>
    isPortable(bound) ? String(port + (offset ?? 0)) : hostPort({ host, port: port + (offset ?? 0) })
  const usual = offset === undefined ? address(Number(plainPort(base) ?? 2181), clientHost(base)) : address(2181)
  const client = plain ?? (isTlsOnly(base) ? '' : usual)
  const tls = sourceEntries(base)[0]?.secureClient
  return joinerOf(id, fullLine([peers, client, secure ?? (tls && address(tls.port, tls.host))].join(';'), offset))
}

/** Returns undefined if the entry is invalid or incomplete. */
function joinerOf(id: bigint, value: string): Joiner | undefined {
  const line = readEnsemble([{ key: `server.${id}`, value, file: '--server', line: 0 }]).servers.get(id)
  const isComplete = line?.addresses.length && line.addresses.every(({ electionPort }) => electionPort !== null)
  return isComplete ? { id, line, value } : undefined
}
