/* Probes the election ports before and after the phases of `roll tls`. */

import type { RollView } from '../../change/restart/view.ts'
import { routesOf } from '../../ensemble/routes.ts'
import type { Check } from '../../support/change.ts'
import { type MemberPort, memberPorts, SENDS_PLAIN, SENDS_TLS, type Stage } from './tls-stages.ts'
import type { RollEnv } from './work.ts'

/** A port that keeps a plaintext connection open for this long accepts plaintext. */
export const SILENCE_MS = 1000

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

  const check = off ? 'members speak plain with each other' : 'members speak TLS with each other, and refuse plain'
  if (wrongPorts.length > 0) return [{ check, ok: false, detail: `failed on ${names(wrongPorts)}` }]
  if (unreachablePorts.length > 0) {
    return [{ check, ok: null, detail: `the election port is unreachable from this host: ${names(unreachablePorts)}` }]
  }
  return [{ check, ok: true, detail: `checked on the election ports of ${names(ports)}` }]
}
