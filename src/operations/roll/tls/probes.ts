/* Probes the election ports before and after the phases of `roll tls`. */

import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { type ElectionPort, probeElectionPort } from '../../../ensemble/network/election-port.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import type { ReachOptions } from '../../../net/reach.ts'
import type { Check } from '../../../support/change.ts'
import type { RollEnv } from '../work.ts'
import { SENDS_PLAIN, SENDS_TLS, type Stage } from './stages.ts'

/** A port that keeps a plaintext connection open for this long accepts plaintext. */
export const SILENCE_MS = 1000

const WILDCARD_HOST = /^(0\.0\.0\.0|\[?::\]?)$/

export interface MemberPort extends ElectionPort {
  readonly member: RollMember
}

export interface PortProbeOptions extends ReachOptions {
  /** Whether the member's file enables TLS on the port. */
  readonly acceptsTls: (id: number) => boolean
  /** A port that keeps the connection open for this long accepts plaintext. If null, only TLS is probed. */
  readonly silenceMs: number | null
}

export function probePorts(
  view: RollView,
  { found, signal }: RollEnv,
  silenceMs: number | null,
  acceptsTls: (id: number) => boolean,
): Promise<readonly MemberPort[]> {
  const { timeoutMs } = found.target
  const routes = routesOf(found.target)
  return memberPorts(view, { timeoutMs, routes, signal, silenceMs, acceptsTls })
}

/**
 * Determines from the election ports whether members use TLS. A TLS handshake is sent only if the member's file enables
 * TLS, because a plaintext port would read the handshake as a server id.
 */
export function memberPorts(
  { membership, members }: RollView,
  options: PortProbeOptions,
): Promise<readonly MemberPort[]> {
  return Promise.all(
    members.map(async (member): Promise<MemberPort> => {
      const address = membership?.servers.get(BigInt(member.id))?.addresses[0]
      if (address?.electionPort == null) {
        return { member, protocol: 'unseen', served: null }
      }
      // The member's own entry may have a wildcard address.
      const host = WILDCARD_HOST.test(address.host) ? member.address.host : address.host
      const endpoint = { host, port: address.electionPort }
      const probed = await probeElectionPort(endpoint, { ...options, expectsTls: options.acceptsTls(member.id) })
      return { member, ...probed }
    }),
  )
}

/** Returns why this stage may not begin: every member must already accept its protocol. */
export async function stageBlocker(view: RollView, to: Stage, off: boolean, env: RollEnv): Promise<string | undefined> {
  // The first step towards TLS does not change what a member sends.
  if (to === SENDS_PLAIN && !off) return undefined

  const needsTls = !off || to >= SENDS_TLS
  const compatibleProtocols = [needsTls ? 'tls' : 'plain', 'both', 'unseen']
  const silenceMs = needsTls ? null : SILENCE_MS
  const ports = await probePorts(view, env, silenceMs, () => needsTls)
  const incompatiblePort = ports.find(({ protocol }) => !compatibleProtocols.includes(protocol))
  if (incompatiblePort === undefined) return undefined
  return `${incompatiblePort.member.name} does not accept ${needsTls ? 'TLS' : 'plaintext'} yet`
}

export function protocolChecks(ports: readonly MemberPort[], off: boolean): readonly Check[] {
  const wantedProtocol = off ? 'plain' : 'tls'
  const wrongPorts = ports.filter(({ protocol }) => protocol !== wantedProtocol && protocol !== 'unseen')
  const unreachablePorts = ports.filter(({ protocol }) => protocol === 'unseen')
  const names = (subset: readonly MemberPort[]) => subset.map(({ member }) => member.name).join(', ')

  const check = off ? 'quorum traffic is plaintext' : 'quorum traffic uses TLS only'
  if (wrongPorts.length > 0) return [{ check, ok: false, detail: `failed on ${names(wrongPorts)}` }]
  if (unreachablePorts.length > 0) {
    return [{ check, ok: null, detail: `the election port is unreachable from this host: ${names(unreachablePorts)}` }]
  }
  return [{ check, ok: true, detail: `checked on the election ports of ${names(ports)}` }]
}
