/*
 * The target of a live command. It comes from one source: an ensemble in the inventory, a connect string, a zoo.cfg
 * or a host. Flags and environment variables override the inventory's passwords, TLS settings and timeout.
 */

import { ZkopsError } from '../../support/errors.ts'
import { type HostAddress, hostAddressText, isHostAddress, parseHostAddress } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Address, type Connect, parseConnect } from './connect.ts'
import {
  type ClientConfigs,
  type CredentialOptions,
  type Credentials,
  credentialFlags,
  credentialsOf,
  type Environment,
  type StoredCredentials,
} from './credentials.ts'
import type { InventoryBackup, InventoryEnsemble, InventoryServer, RawEnsemble, Via } from './inventory.ts'

export type { Environment, TargetAuth } from './credentials.ts'

export type TargetServer = InventoryServer

/** An ensemble that was found from this host or from one address. */
export interface HostSource {
  readonly kind: 'host'
  readonly address: HostAddress
  readonly sudo: boolean
  /** Identifies the named server in journals and health states, as the path of an inventory does. */
  readonly place: string
  /** The id of the named server, if it is known. */
  readonly ownId: number | undefined
  readonly isRunning: boolean
  /** The ensemble as an entry of an inventory that exists only in memory. */
  readonly entry: RawEnsemble
}

export interface Target extends Credentials, Pick<InventoryEnsemble, 'thresholds' | 'zookeeper'> {
  /** The name in the inventory or that of the named host, or null for a connect string or a zoo.cfg. */
  readonly ensemble: string | null
  /** The name in results, if `connect` no longer has the addresses as they were specified. */
  readonly name?: string
  readonly source:
    | { readonly kind: 'inventory'; readonly file: string }
    | { readonly kind: 'connect' }
    | { readonly kind: 'config'; readonly file: string }
    | HostSource
  /** The members that are known before connecting. Empty for a connect string. */
  readonly servers: readonly TargetServer[]
  /** Ids of servers whose client port is unknown and was copied from another member. */
  readonly guessed?: ReadonlySet<number>
  /** The addresses to contact first. Never empty. These are TLS ports if `tls` is not null. */
  readonly connect: readonly Address[]
  readonly chroot: string | null
  /** All paths are absolute. */
  readonly backup?: InventoryBackup
  /** The total timeout for all queries to one member. */
  readonly timeoutMs: number
  /** The client properties file that the credentials came from. */
  readonly clientConfig?: string | undefined
  /** The executor for servers that are not in an inventory yet. */
  readonly executor?: LiveOptions['executor']
  /** The flags that select this target and user in another command, such as ` --ensemble prod`. */
  readonly flags: string
  /** The part of them that offline commands take. */
  readonly selector: Selector
}

/** The flags that select an ensemble whose members can be reached. */
export interface Selector {
  readonly inventory?: string | undefined
  readonly ensemble?: string | undefined
  readonly connect?: string | undefined
  readonly sudo?: boolean | undefined
}

export function selectorOf({ inventory, ensemble, connect, sudo }: Selector): Selector {
  return { inventory, ensemble, connect, sudo }
}

/** The flags of live commands. A flag that was not passed is undefined. */
export interface LiveOptions extends CredentialOptions, Selector {
  readonly config?: string | undefined
  /** The server that the zoo.cfg belongs to runs on this machine. */
  readonly local?: boolean | undefined
  readonly timeoutMs?: number | undefined
  readonly executor?: { readonly exec: string; readonly via?: Via | undefined } | undefined
}

/** The selected source of the target. */
export type TargetSelection =
  | { readonly kind: 'connect'; readonly connect: Connect }
  | { readonly kind: 'config'; readonly file: string }
  | { readonly kind: 'host'; readonly address: HostAddress }
  /** A null name selects the only ensemble or the default one, and without an inventory this host. */
  | { readonly kind: 'ensemble'; readonly name: string | null }

export const DEFAULT_TIMEOUT_MS = 5000

/** ZKOPS_CONNECT stands for --connect, unless a flag or ZKOPS_ENSEMBLE selects the target. */
export function withConnectVariable(options: LiveOptions, { ZKOPS_CONNECT, ZKOPS_ENSEMBLE }: Environment): LiveOptions {
  const { inventory, ensemble, connect, config } = options
  const hasTargetFlag = [inventory, ensemble, connect, config].some((flag) => flag !== undefined)
  if (hasTargetFlag || ZKOPS_ENSEMBLE) return options
  return ZKOPS_CONNECT ? { ...options, connect: ZKOPS_CONNECT } : options
}

/** Throws `usage` if more than one source is specified. */
export function selectTargetSource(options: LiveOptions, environment: Environment): TargetSelection {
  const { inventory, ensemble, connect, config } = options
  const sourceFlags = Object.entries({ ensemble, connect, config })
    .filter(([, value]) => value !== undefined)
    .map(([name]) => `--${name}`)
  if (sourceFlags.length > 1) {
    throw new ZkopsError('usage', `${sourceFlags.join(' and ')} cannot be used together`, {
      hint: 'Pass only one of --ensemble, --connect and --config.',
    })
  }
  if (inventory !== undefined && (connect !== undefined || config !== undefined)) {
    throw new ZkopsError('usage', `--inventory cannot be used with ${sourceFlags[0]}`)
  }
  if (isHostAddress(connect)) return { kind: 'host', address: parseHostAddress(connect!) }
  if (connect !== undefined) return { kind: 'connect', connect: parseConnect(connect) }
  if (config !== undefined) return { kind: 'config', file: config }
  return { kind: 'ensemble', name: ensemble ?? (environment.ZKOPS_ENSEMBLE || null) }
}

/** A target as its source defines it, before flags are applied. */
export interface TargetBase
  extends Omit<Target, keyof Credentials | 'timeoutMs' | 'flags' | 'selector' | 'clientConfig'>,
    StoredCredentials {
  readonly timeoutMs: number | null
  /** Replaces `connect` if TLS is enabled. */
  readonly secureConnect?: readonly Address[] | undefined
}

export const NO_TARGET_SETTINGS = { auth: null, tls: null, timeoutMs: null, thresholds: {}, zookeeper: null } as const

export function baseOfConnect({ addresses, chroot }: Connect): TargetBase {
  return { ensemble: null, source: { kind: 'connect' }, servers: [], connect: addresses, chroot, ...NO_TARGET_SETTINGS }
}

export function baseOfEnsemble(file: string, ensemble: InventoryEnsemble): TargetBase {
  const { name, servers, connect, auth, tls, timeoutMs, thresholds, zookeeper } = ensemble
  const parsedConnect = connect === null ? undefined : parseConnect(connect)
  // `exec` is defined per member, so a relayed session cannot use the address of a service in front of the members.
  const usesMembers = parsedConnect === undefined || servers.some(({ via }) => via === 'exec')
  const addresses = usesMembers ? clientAddresses(servers, tls !== null) : parsedConnect.addresses
  const tlsAddresses = usesMembers ? clientAddresses(servers, true) : []
  return {
    ensemble: name,
    source: { kind: 'inventory', file },
    servers,
    connect: addresses,
    chroot: parsedConnect?.chroot ?? null,
    auth,
    tls,
    timeoutMs,
    thresholds,
    jaas: ensemble.jaas,
    clientConfig: ensemble.clientConfig,
    admin: ensemble.admin,
    secureConnect: tlsAddresses.length > 0 ? tlsAddresses : undefined,
    zookeeper,
    ...(ensemble.backup === undefined ? {} : { backup: ensemble.backup }),
  }
}

/** Returns the plaintext or the TLS client addresses. */
export function clientAddresses(servers: readonly InventoryServer[], usesTls: boolean): readonly Address[] {
  return servers.flatMap(({ clientHost, ports }) => {
    const port = usesTls ? ports.secure : ports.client
    return port === null ? [] : [{ host: clientHost, port }]
  })
}

/** Applies flags and environment variables to the base. Throws `usage` for an incomplete set of flags. */
export function withOptions(
  base: TargetBase,
  options: LiveOptions,
  environment: Environment,
  configs: ClientConfigs = {},
): Target {
  // These four fields are inputs only, and must not be copied to the target as they are.
  const { jaas, clientConfig, admin, secureConnect, ...baseFields } = base
  const credentials = credentialsOf({ ...baseFields, jaas, clientConfig, admin }, options, environment, configs)
  const usesTls = credentials.tls !== null
  const connect = usesTls ? (secureConnect ?? base.connect) : base.connect
  if (connect.length === 0) throw noClientPort(base, usesTls)
  const timeoutMs = options.timeoutMs ?? base.timeoutMs ?? DEFAULT_TIMEOUT_MS
  // Printed commands name the ensemble even if it was selected by default or by ZKOPS_ENSEMBLE.
  const selector = selectorOf({ ...options, ensemble: base.source.kind === 'inventory' ? base.ensemble! : undefined })
  const flags = targetFlags({ ...options, ...selector })
  const target = {
    ...baseFields,
    connect,
    timeoutMs,
    flags,
    selector,
    clientConfig: options.clientConfig ?? clientConfig,
    ...credentials,
  }
  return options.executor ? { ...target, executor: options.executor } : target
}

function noClientPort(base: TargetBase, usesTls: boolean): ZkopsError {
  const missingPortError = (port: string, hint: string): ZkopsError =>
    new ZkopsError('usage', `no server of ${nameOf(base)} has a ${port}`, { hint })
  if (usesTls) {
    return missingPortError(
      'TLS client port',
      'Specify the servers with --connect host:port, or set ports.secure in the inventory. If only the AdminServer uses TLS, pass --admin-tls-ca or set admin.tls instead.',
    )
  }
  if (base.secureConnect?.length) {
    return missingPortError(
      'plaintext client port',
      'The servers accept only TLS: pass --client-config, or --tls-ca with --tls-cert and --tls-key.',
    )
  }
  return missingPortError(
    'client port',
    'Specify the servers with --connect host:port, or set ports.client or ports.secure in the inventory.',
  )
}

export function targetFlags(options: LiveOptions): string {
  const { inventory, ensemble, connect, config } = options
  const values = Object.entries({ inventory, ensemble, connect, config, ...credentialFlags(options) })
    .map(([name, value]) => (value === undefined ? '' : ` --${name} ${quoted(value)}`))
    .join('')
  return options.sudo ? `${values} --sudo` : values
}

function nameOf({ ensemble, source }: TargetBase): string {
  return ensemble ?? (source.kind === 'config' ? source.file : 'the ensemble')
}

/** The server that --member selects. Throws `usage` if the target has none with this id. */
export function selectedServer({ ensemble, servers }: Pick<Target, 'ensemble' | 'servers'>, id: number): TargetServer {
  const server = servers.find((candidate) => candidate.id === id)
  if (server !== undefined) return server
  throw new ZkopsError('usage', `${ensemble} has no server ${id}`, {
    hint: `Pass one of these ids to --member: ${servers.map((candidate) => candidate.id).join(', ')}.`,
  })
}

/** Whether the servers come from an inventory, on disk or in memory. */
export const hasInventory = ({ source }: Pick<Target, 'source'>): boolean =>
  source.kind === 'inventory' || source.kind === 'host'

export function addressFlags({ address, sudo }: HostSource): string[] {
  return ['--connect', hostAddressText(address), ...(sudo ? ['--sudo'] : [])]
}
