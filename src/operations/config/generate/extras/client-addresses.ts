/* The addresses at which generated jobs and checks reach the members. */

import { readClientConfig } from '../../../../config/client/files.ts'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import type { Address } from '../../../../config/inventory/connect.ts'
import { hostKind } from '../../../../config/topology.ts'
import { hostPort } from '../../../../support/host-port.ts'
import { type GeneratedMember, type JobInputs, valueFor } from './extra.ts'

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
export function connectString({ generated, inventory, connect }: JobInputs): string {
  if (connect !== undefined) return connect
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
