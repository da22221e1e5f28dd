/* What the optional files of config generate --with share: their inputs, addresses, and container settings. */

import { readClientConfig } from '../../../../config/client/files.ts'
import type { Address } from '../../../../config/inventory/connect.ts'
import type { TargetBase } from '../../../../config/inventory/target.ts'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { JVM_BYTES, MIB } from '../../../../config/profiles/sizing.ts'
import type { GeneratedValue, MemberPaths, ValueInputs } from '../../../../config/profiles/values.ts'
import { hostKind } from '../../../../config/topology.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { hostPort } from '../../../../support/host-port.ts'
import { confFileNames, type NewFile } from '../files.ts'
import type { ReadFile } from '../output.ts'
import { type EXTRAS, rendered } from '../templates.ts'

export type Extra = (typeof EXTRAS)[number]

export interface GeneratedMember {
  readonly member: NewMember
  readonly paths: MemberPaths
  readonly confName?: string | undefined
  readonly values: readonly GeneratedValue[]
}

export interface ExtraInputs extends ValueInputs {
  /** The name of the ensemble, which is used in the names of generated resources. */
  readonly name: string
  readonly paths: MemberPaths
  readonly generated: readonly GeneratedMember[]
  /** Reads the files that will be replaced. */
  readonly before: ReadFile
  readonly inventory?: TargetBase | undefined
}

export type MakeExtra = (inputs: ExtraInputs) => readonly NewFile[]

export function valueFor({ values }: Pick<GeneratedMember, 'values'>, key: string): string | undefined {
  return values.find((setting) => setting.key === key)?.value
}

/** Members that share a host need jobs with different names, so the id is appended. `onHost` is null for the others. */
export function jobName(job: string, { member }: GeneratedMember): string {
  return member.onHost === null ? job : `${job}-${member.id}`
}

export function metricsPort(generated: GeneratedMember): number {
  return Number(valueFor(generated, 'metricsProvider.httpPort'))
}

/** The TLS client address from the `server.N` entry, or else from zoo.cfg. Null if the member has no TLS port. */
export function secureAddress(server: GeneratedMember): Address | null {
  const port = Number(valueFor(server, 'secureClientPort'))
  const host = valueFor(server, 'secureClientPortAddress') ?? '0.0.0.0'
  const addressFromSettings = port > 0 ? { host, port } : null
  return server.member.line.secureClient ?? addressFromSettings
}

/**
 * The connect string of the ensemble. It has the TLS ports if the inventory uses TLS or a member has no plaintext port.
 * A wildcard client address is replaced by the member's quorum host.
 */
export function connectString({ generated, inventory }: ExtraInputs): string {
  if (inventory !== undefined && connectsOverTls(inventory)) {
    return inventory.servers.map(({ clientHost: host, ports }) => hostPort({ host, port: ports.secure! })).join(',')
  }

  const usesTls = generated.some(({ member }) => member.line.client === null)
  const addresses = generated.map((server) => {
    const { host, port } = (usesTls ? secureAddress(server) : server.member.line.client)!
    return hostPort({ host: hostKind(host) === 'wildcard' ? server.member.line.addresses[0]!.host : host, port })
  })
  return addresses.join(',')
}

function connectsOverTls({ servers, tls, clientConfig }: TargetBase): boolean {
  if (servers.some(({ ports }) => ports.secure === null)) return false
  if (tls) return true
  return Boolean(clientConfig && readClientConfig(clientConfig).tls)
}

/**
 * The template values that locate a member's configuration file. An adopted member's file need not be named zoo.cfg.
 */
export function configOf({ paths, confName = 'zoo.cfg' }: GeneratedMember): Record<'confDir' | 'confName', string> {
  return { confDir: paths.confDir, confName }
}

/** Throws a `usage` error that explains why this value of --with cannot be generated. */
export function rejectExtra(extra: Extra, reason: string, hint: string): never {
  throw new ZkopsError('usage', `--with ${extra}: ${reason}`, { hint })
}

/** Returns the official image for the requested release. */
export function imageOf({ release }: ExtraInputs): string {
  return `zookeeper:${release.name}`
}

/** The container limit: heap, direct buffers (default: the heap size) and JVM overhead, capped at the RAM. */
export function memoryMib(generated: GeneratedMember, { profile, facts }: ExtraInputs): number {
  const heapMib = Number.parseInt(valueFor(generated, '-Xmx')!, 10)
  const directMib = Number.parseInt(valueFor(generated, '-XX:MaxDirectMemorySize=') ?? String(heapMib), 10)
  return Math.min(heapMib + directMib + JVM_BYTES / MIB, Math.floor((facts.ramBytes ?? profile.ramBytes) / MIB))
}

/** Time to start the JVM, pre-touch the heap and load the local data, none of which initLimit bounds. */
const LOAD_SECONDS = 600

/** The time that a member may need before it serves clients. initLimit grows with the data size. */
export function startSeconds(generated: GeneratedMember): number {
  const initMs = Number(valueFor(generated, 'initLimit')) * Number(valueFor(generated, 'tickTime'))
  return LOAD_SECONDS + Math.ceil(initMs / 1000)
}

export function startScript({ confDir, dataDir, logDir }: MemberPaths, { release }: ExtraInputs): string {
  const confFiles = confFileNames(release).join(' ')
  return rendered('container/start.sh', { confDir, dataDir, logDir: logDir ?? dataDir, confFiles })
}

export function probeScript({ member, paths }: GeneratedMember): string {
  const { host, port } = member.line.client!
  return rendered('container/probe.sh', {
    clientHost: hostKind(host) === 'wildcard' ? '127.0.0.1' : host,
    clientPort: port,
    confDir: paths.confDir,
  })
}

/** Returns a member's volumes and their mount points. */
export function volumesIn({ confDir, dataDir, logDir }: MemberPaths) {
  return [
    { volume: 'conf', path: confDir },
    { volume: 'data', path: dataDir },
    ...(logDir === null ? [] : [{ volume: 'log', path: logDir }]),
  ] as const
}

/** Joins lines for a template placeholder, without a final newline. */
export function block(texts: readonly string[]): string {
  return texts.map((text) => text.replace(/\n$/, '')).join('\n')
}

export function file(name: string, text: string): NewFile {
  return { name, text }
}
