/*
 * The target of a live command. It comes from one source: an ensemble in the inventory, a connect string, a zoo.cfg
 * or a host. Flags and environment variables override the inventory's passwords, TLS settings and timeout.
 */

import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { type HostAddress, hostAddressText } from '../../support/host-address.ts'
import type { Selector } from '../../support/selector.ts'
import { quoted } from '../../support/shell-words.ts'
import type { Address } from './connect.ts'
import { type CredentialOptions, type Credentials, credentialFlags } from './credentials.ts'
import type { InventoryBackup, InventoryEnsemble, InventoryServer, RawEnsemble, Via } from './inventory.ts'
import type { Scope } from './scope.ts'

export { type Selector, selectorOf } from '../../support/selector.ts'
export type { Environment, TargetAuth } from './credentials.ts'

export type TargetServer = InventoryServer

/** An ensemble that was found from this host or from one address. */
export interface HostSource {
  readonly kind: 'host'
  /** It names the context and namespace, if the address has any. */
  readonly address: HostAddress
  /** The address before they were added, or before a peer stood in for its lost host. */
  readonly typedAddress?: HostAddress
  readonly sudo: boolean
  /** Identifies the named server in journals and health states, as the path of an inventory does. */
  readonly place: string
  /** The id of the named server, if it is known. */
  readonly ownId: number | undefined
  /** The error for a command that works on one member, if the address names several of this ensemble. */
  readonly ambiguity?: ZkopsError | undefined
  /** The error for a change, if the address may also mean a server whose unit is disabled. */
  readonly changeAmbiguity?: ZkopsError | undefined
  /** The error for a command that would act on the ensemble, if the named server is not a member of it. */
  readonly notMember?: ZkopsError | undefined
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
  /** Where kubectl or docker finds the members, as a phrase such as "context prod, namespace zk". */
  readonly scope?: string
  /** The same as values. Undefined if no member is reached through one of these tools. */
  readonly scopes?: readonly Scope[]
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
  /** The flags that select this target again. */
  readonly selector: Selector
  /** The flags as they were passed, for printed commands and for limits that apply only if they are given. */
  readonly given: LiveOptions
}

export interface FoundTarget {
  readonly target: Target
  /** Findings about the inventory. */
  readonly findings: readonly Finding[]
  /** Receives the host names of the members once they are known, for the advice of the run. */
  readonly onHosts?: (hosts: readonly string[]) => void
}

/** The part of a target that needs no credentials and no client port. */
export type TargetHosts = Pick<
  Target,
  'ensemble' | 'source' | 'servers' | 'connect' | 'zookeeper' | 'backup' | 'selector' | 'given'
>

/** The target of a command that may not need one. It is resolved at the first call, and stays the same. */
export interface LazyTarget {
  hosts(): Promise<TargetHosts>
  live(): Promise<FoundTarget>
}

export function asLazy(live: FoundTarget): LazyTarget {
  return { hosts: async () => live.target, live: async () => live }
}

/** No flag, variable or inventory names any server, and this host has none. */
export class NoTargetError extends ZkopsError {}

export const isNoTarget = (error: unknown): boolean => error instanceof NoTargetError

/** Whether a flag selects the target, so that no default applies. */
export const hasTargetFlag = ({ inventory, ensemble, connect, config }: LiveOptions): boolean =>
  [inventory, ensemble, connect, config].some((flag) => flag !== undefined)

/** The flags of live commands. A flag that was not passed is undefined. */
export interface LiveOptions extends CredentialOptions, Selector {
  readonly config?: string | undefined
  /** The server that the zoo.cfg belongs to runs on this machine. */
  readonly local?: boolean | undefined
  /** The command examines the hosts, and reports a server without a client port itself. */
  readonly mayLackClientPort?: boolean | undefined
  /** What the command needs of every member, so also of one that was added after the inventory was saved. */
  readonly reaches?: 'ports' | 'hosts' | undefined
  /** The command is a scheduled check with this --state. If the named host is lost, it uses the members that it remembers. */
  readonly scheduled?: { readonly state: string | undefined } | undefined
  readonly timeoutMs?: number | undefined
  readonly executor?: { readonly exec: string; readonly via?: Via | undefined } | undefined
}

export const DEFAULT_TIMEOUT_MS = 5000

/** Returns the plaintext or the TLS client addresses. */
export function clientAddresses(servers: readonly InventoryServer[], usesTls: boolean): readonly Address[] {
  return servers.flatMap(({ clientHost, ports }) => {
    const port = usesTls ? ports.secure : ports.client
    return port === null ? [] : [{ host: clientHost, port }]
  })
}

/** The flags that select a target and its login again, for a record that outlives the run. */
export const selectingFlags = ({ given, selector }: Pick<Target, 'given' | 'selector'>): string =>
  targetFlags({ ...given, ...selector })

/** Only a printed command that is about another target than the run's needs these: `cli/advice/` completes the others. */
export function targetFlags(options: LiveOptions): string {
  const { inventory, ensemble, connect, config } = options
  const values = Object.entries({ inventory, ensemble, connect, config, ...credentialFlags(options) })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]: [string, string | true | undefined]) =>
      typeof value === 'string' ? ` --${name} ${quoted(value)}` : ` --${name}`,
    )
    .join('')
  return options.sudo ? `${values} --sudo` : values
}

/** The server that --member selects. Throws `usage` if the target has none with this id. */
export function selectedServer({ ensemble, servers }: Pick<Target, 'ensemble' | 'servers'>, id: number): TargetServer {
  const server = servers.find((candidate) => candidate.id === id)
  if (server !== undefined) return server
  throw new ZkopsError('usage', `${ensemble} has no server ${id}`, {
    hint: `Pass one of these ids to --member: ${servers.map((candidate) => candidate.id).join(', ')}.`,
  })
}

/** The servers that the source itself lists. */
export const savedServers = ({ servers }: Pick<Target, 'servers'>): readonly TargetServer[] =>
  servers.filter(({ isUnsaved }) => !isUnsaved)

/** Whether the servers come from an inventory, on disk or in memory. */
export const hasInventory = ({ source }: Pick<Target, 'source'>): boolean =>
  source.kind === 'inventory' || source.kind === 'host'

export function addressFlags({ address, sudo }: HostSource): string[] {
  return ['--connect', hostAddressText(address), ...(sudo ? ['--sudo'] : [])]
}
