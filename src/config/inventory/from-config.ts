/* Derives the target of a live command from server entries or a zoo.cfg. */

import { ZkopsError } from '../../support/errors.ts'
import { MAX_PORT } from '../../support/host-address.ts'
import type { Ensemble, ServerLine } from '../ensemble.ts'
import { type Member, memberId, settingOf } from '../member.ts'
import { hostKind } from '../topology.ts'
import { NO_TARGET_SETTINGS, type TargetBase } from './build-target.ts'
import type { Address } from './connect.ts'
import { requiredSchemesOf } from './host-credentials.ts'
import { DEFAULT_PORTS, serverOf } from './inventory.ts'
import { clientAddresses, type TargetServer } from './target.ts'

/** Values that server entries lack, taken from the settings of one member. */
export interface MemberDefaults {
  /** Applies to members whose entries have no client address. */
  readonly clientPort: number | null
  /** The TLS client port, or null if none is configured. */
  readonly secure: number | null
  /** The AdminServer port. Null if the AdminServer is disabled, and undefined if the port is unknown. */
  readonly admin: number | null | undefined
  readonly dataDir: string | null
  readonly dataLogDir: string | null
  /** The member's own client address, if it is configured. */
  readonly clientHost: string | null
  /** The id of the member that the settings come from. */
  readonly ownId: bigint | null
}

export const NO_DEFAULTS: MemberDefaults = {
  clientPort: null,
  secure: null,
  admin: undefined,
  dataDir: null,
  dataLogDir: null,
  clientHost: null,
  ownId: null,
}

const firstHost = ({ addresses }: ServerLine): string => addresses[0]?.host ?? ''

/**
 * Converts the server entries to targets. Other members are assumed to have the directories and ports in `defaults`,
 * unless they share a host, where these must differ. The client host applies only to the member that configures it.
 */
export function serversOf(ensemble: Ensemble, defaults: MemberDefaults): readonly TargetServer[] {
  const entries = [...ensemble.servers.values()]
  const hosts = entries.map(firstHost)
  return entries.map((line, i) => {
    if (line.id === defaults.ownId) return toTargetServer(line, ensemble, defaults)
    const sharesHost = hosts.filter((host) => host === hosts[i]).length > 1
    return toTargetServer(line, ensemble, sharesHost ? NO_DEFAULTS : { ...defaults, clientHost: null })
  })
}

function toTargetServer(line: ServerLine, { groups, weights }: Ensemble, defaults: MemberDefaults): TargetServer {
  const { id, addresses, role, client, secureClient } = line
  const [mainAddress, ...otherAddresses] = addresses
  const host = firstHost(line)
  const clientHost = client?.host ?? defaults.clientHost ?? host
  const group = [...groups].find(([, ids]) => ids.includes(id))?.[0]
  const weight = weights.get(id)
  return {
    ...serverOf({ id: Number(id), host, role }, {}),
    addresses: otherAddresses.map((address) => `${address.host}:${address.quorumPort}:${address.electionPort}`),
    clientHost: hostKind(clientHost) === 'wildcard' ? host : clientHost,
    ports: {
      quorum: mainAddress?.quorumPort ?? DEFAULT_PORTS.quorum,
      election: mainAddress?.electionPort ?? DEFAULT_PORTS.election,
      client: client?.port ?? defaults.clientPort,
      secure: secureClient?.port ?? defaults.secure,
      admin: defaults.admin,
    },
    group: group === undefined ? null : Number(group),
    weight: weight === undefined ? null : Number(weight),
    dataDir: defaults.dataDir,
    dataLogDir: defaults.dataLogDir,
  }
}

export function memberDefaults(member: Member): MemberDefaults {
  const isAdminDisabled = settingOf(member, 'admin.enableServer')?.value.toLowerCase() === 'false'
  const hasPlainPort =
    configuredPort(member, 'clientPort') !== null || settingOf(member, 'clientPortAddress') !== undefined
  return {
    clientPort: configuredPort(member, 'clientPort'),
    secure: configuredPort(member, 'secureClientPort'),
    // Null would mean a disabled AdminServer, so a port that is not configured becomes undefined (unknown).
    admin: isAdminDisabled ? null : (configuredPort(member, 'admin.serverPort') ?? undefined),
    dataDir: settingOf(member, 'dataDir')?.value ?? null,
    dataLogDir: settingOf(member, 'dataLogDir')?.value ?? null,
    clientHost: settingOf(member, hasPlainPort ? 'clientPortAddress' : 'secureClientPortAddress')?.value ?? null,
    ownId: memberId(member),
  }
}

/** Builds the servers and client addresses of a target from a zoo.cfg. Throws `usage` if it has no client address. */
export function baseOfConfig(member: Member): TargetBase {
  const defaults = memberDefaults(member)
  const servers = serversOf(member.ensemble, defaults)
  const withoutClientAddress = [...member.ensemble.servers.values()].filter(
    ({ id, client }) => client === null && id !== defaults.ownId,
  )
  const isStandalone = servers.length === 0
  const addressesOf = ({ secure }: { secure: boolean }) =>
    isStandalone ? standaloneAddress(member, secure) : clientAddresses(servers, secure)
  const connect = addressesOf({ secure: false })
  const tlsAddresses = addressesOf({ secure: true })
  // A standalone server without a TLS port is contacted on its plaintext port, even if TLS is enabled. Undefined
  // selects that fallback, whereas an empty list would leave no address.
  const secureConnect = isStandalone && tlsAddresses.length === 0 ? undefined : tlsAddresses
  if (connect.length === 0 && tlsAddresses.length === 0) {
    throw new ZkopsError('usage', `${member.file} specifies no client port`, {
      hint: 'Specify the servers with --connect host:port instead.',
    })
  }
  const source = { kind: 'config', file: member.file } as const
  const idsWithGuessedPort = new Set(withoutClientAddress.map(({ id }) => Number(id)))
  return {
    ensemble: null,
    source,
    servers,
    guessed: idsWithGuessedPort,
    connect,
    secureConnect,
    requiredSchemes: requiredSchemesOf(member),
    chroot: null,
    ...NO_TARGET_SETTINGS,
  }
}

/** Returns the client address of a standalone server, or an empty list if none is configured. */
export function standaloneAddress(member: Member, secure: boolean = false): readonly Address[] {
  const key = secure ? 'secureClientPort' : 'clientPort'
  const port = configuredPort(member, key)
  if (port === null) return []
  const host = settingOf(member, `${key}Address`)?.value ?? '0.0.0.0'
  return [{ host: hostKind(host) === 'wildcard' ? 'localhost' : host, port }]
}

function configuredPort(member: Member, key: string): number | null {
  const value = settingOf(member, key)?.value ?? ''
  return /^\d+$/.test(value) && Number(value) > 0 && Number(value) <= MAX_PORT ? Number(value) : null
}
