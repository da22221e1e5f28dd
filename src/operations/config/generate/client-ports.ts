/* Generated members without a plaintext client port: which they are, and whether clients and jobs reach them. */

import type { TargetBase } from '../../../config/inventory/build-target.ts'
import { completeJoiner, isTlsOnly } from '../../../config/joiner/addresses.ts'
import type { Member } from '../../../config/member.ts'
import { type MemberSpec, withoutPlainPort } from '../../../config/profiles/members.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { secureAddress } from './extras/client-addresses.ts'
import { type Extra, type GeneratedMember, rejectExtra } from './extras/extra.ts'

/** `closesPlainPort` stands for `--set clientPort=`. An adopted member keeps its ports. Throws `usage`. */
export function withClientPorts(
  spec: MemberSpec,
  closesPlainPort: boolean,
  adopted?: ReadonlyMap<bigint, Member>,
): MemberSpec {
  if (adopted === undefined) return closesPlainPort ? { ...spec, server: withoutPlainPort(spec.server) } : spec
  const [id, entry] = withoutPlainPort(spec.server).split('=') as [string, string]
  const runningConfig = adopted.get(BigInt(id))!
  if (isTlsOnly(runningConfig)) {
    return { ...spec, server: `${id}=${completeJoiner(BigInt(id), entry, runningConfig)?.value};` }
  }
  if (!closesPlainPort) return spec
  throw new ZkopsError('usage', `cannot close the port of running server ${id}: see "zkops help secure-an-ensemble"`)
}

/** The jobs get their TLS settings from `inventory`. Throws `usage`. */
export function checkClientPorts(
  servers: readonly GeneratedMember[],
  extras: readonly Extra[],
  inventory: TargetBase | undefined,
): void {
  const tlsOnlyServers = servers.filter(({ member }) => member.line.client === null)
  const portlessServer = tlsOnlyServers.find((server) => secureAddress(server) === null)
  if (portlessServer !== undefined) {
    const hint = 'Set ports.secure in the inventory, or pass --set secureClientPort=2281.'
    throw new ZkopsError('usage', `server ${portlessServer.member.id} has neither a plaintext nor a TLS client port`, {
      hint,
    })
  }
  if (tlsOnlyServers.length === 0) return
  const lead = `server ${tlsOnlyServers[0]!.member.id} accepts only TLS`
  for (const extra of extras) {
    if (extra === 'compose' || extra === 'kubernetes') {
      const hint = `Omit --with ${extra}, or keep the plaintext port and restrict access to it.`
      rejectExtra(extra, `${lead}, but the container probes need a plaintext client port`, hint)
    }
    const hasTlsSettings = Boolean(inventory?.tls || inventory?.clientConfig)
    if (!hasTlsSettings || !servers.every(secureAddress)) {
      const hint = 'Pass --inventory with tls or clientConfig, and ports: {client: null, secure: PORT}.'
      rejectExtra(extra, `${lead}, so the health check needs TLS settings and a TLS port on every member`, hint)
    }
  }
}
