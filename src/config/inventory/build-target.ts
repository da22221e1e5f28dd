/*
 * Builds the target of a live command in two steps. Its source, such as an inventory or a connect string, yields a
 * base. `withOptions` then applies the credentials and the timeout, and chooses the plaintext or the TLS addresses.
 */

import { ZkopsError } from '../../support/errors.ts'
import { hostAddressText } from '../../support/host-address.ts'
import { type Address, type Connect, parseConnect } from './connect.ts'
import {
  type ClientConfigs,
  type Credentials,
  credentialsOf,
  type Environment,
  type StoredCredentials,
} from './credentials.ts'
import type { InventoryEnsemble } from './inventory.ts'
import { clientAddresses, DEFAULT_TIMEOUT_MS, type LiveOptions, selectorOf, type Target } from './target.ts'

/** A target as its source defines it, before flags are applied. */
export interface TargetBase
  extends Omit<Target, keyof Credentials | 'timeoutMs' | 'selector' | 'given' | 'clientConfig'>,
    StoredCredentials {
  readonly timeoutMs: number | null
  /** Replaces `connect` if TLS is enabled. */
  readonly secureConnect?: readonly Address[] | undefined
  /** Every session must log in with one of these schemes. Undefined if the servers' settings were not read. */
  readonly requiredSchemes?: readonly string[] | undefined
  /** The settings of the named server let a client log in with SASL or a certificate. */
  readonly acceptsLogins?: boolean | undefined
}

/** Whether no server has a plaintext client port, which implies TLS. */
export function isTlsOnly({ connect, secureConnect = [] }: TargetBase): boolean {
  return connect.length === 0 && secureConnect.length > 0
}

export const NO_TARGET_SETTINGS = { auth: null, tls: null, timeoutMs: null, thresholds: {}, zookeeper: null } as const

const NO_TLS_FILES = { ca: null, cert: null, key: null, servername: null }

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
    hostCredentials: ensemble.hostCredentials,
    admin: ensemble.admin,
    secureConnect: tlsAddresses.length > 0 ? tlsAddresses : undefined,
    zookeeper,
    ...(ensemble.backup === undefined ? {} : { backup: ensemble.backup }),
  }
}

/** Applies flags and environment variables to the base. Throws `usage` for an incomplete set of flags. */
export function withOptions(
  base: TargetBase,
  options: LiveOptions,
  environment: Environment,
  configs: ClientConfigs = {},
): Target {
  // These fields are inputs only, and must not be copied to the target as they are.
  const { jaas, clientConfig, hostCredentials, admin, secureConnect, requiredSchemes, acceptsLogins, ...baseFields } =
    base
  const stored = { ...base, tls: base.tls ?? (isTlsOnly(base) ? NO_TLS_FILES : null) }
  const credentials = credentialsOf(stored, options, environment, configs)
  const usesTls = credentials.tls !== null
  const connect = usesTls ? (secureConnect ?? base.connect) : base.connect
  if (connect.length === 0 && !(options.mayLackClientPort && lacksAllPorts(base))) throw noClientPort(base, usesTls)
  const timeoutMs = options.timeoutMs ?? base.timeoutMs ?? DEFAULT_TIMEOUT_MS
  const { selector, given } = selectionOf(base, options)
  const target = {
    ...baseFields,
    connect,
    timeoutMs,
    selector,
    given,
    clientConfig: options.clientConfig ?? clientConfig,
    ...credentials,
  }
  return options.executor ? { ...target, executor: options.executor } : target
}

/** The flags that select the same target again. An address has the context and the namespace that it was read in. */
export function selectionOf(
  { source, ensemble }: TargetBase,
  options: LiveOptions,
): Pick<Target, 'selector' | 'given'> {
  const hasAddress = source.kind === 'host' && options.connect !== undefined
  const given = hasAddress ? { ...options, connect: hostAddressText(source.address) } : options
  // Printed commands name the ensemble even if it was selected by default or by ZKOPS_ENSEMBLE.
  return { given, selector: selectorOf({ ...given, ensemble: source.kind === 'inventory' ? ensemble! : undefined }) }
}

function noClientPort(base: TargetBase, usesTls: boolean): ZkopsError {
  if (base.source.kind === 'host' && base.source.notMember !== undefined) return base.source.notMember
  const ownId = base.source.kind === 'host' ? base.source.ownId : undefined
  const config = lacksAllPorts(base) && base.servers.find(({ id }) => id === ownId)?.config
  if (config) {
    const hint = 'If the file is damaged, restore it before the server restarts. Otherwise, add a clientPort.'
    return new ZkopsError('usage', `${config} on ${nameOf(base)} sets no client port`, { file: config, hint })
  }
  const missingPortError = (port: string, hint: string): ZkopsError =>
    new ZkopsError('usage', `no server of ${nameOf(base)} has a ${port}`, { hint })
  if (usesTls) {
    return missingPortError(
      'TLS client port',
      'Specify the servers with --connect host:port, or set ports.secure in the inventory. If only the AdminServer uses TLS, pass --admin-tls-ca or set admin.tls instead.',
    )
  }
  return missingPortError(
    'client port',
    'Specify the servers with --connect host:port, or set ports.client or ports.secure in the inventory.',
  )
}

/** Whether it is the members' own zoo.cfg that names no client port of any kind. */
function lacksAllPorts({ source, connect, secureConnect = [] }: TargetBase): boolean {
  return source.kind === 'host' && source.notMember === undefined && connect.length + secureConnect.length === 0
}

function nameOf({ ensemble, source }: TargetBase): string {
  return ensemble ?? (source.kind === 'config' ? source.file : 'the ensemble')
}
