/* A check that starts on a server's own host passes every firewall. Clients that are connected show that there is none. Pure. */

import { hostKind } from '../../../config/topology.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { onClientHost } from '../../../support/advice.ts'
import { hostPort } from '../../../support/host-port.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { LiveCheck } from './live.ts'

const UNREADY = /^health\.(?:pod|service)-unready$/

/** The way to test the client port from outside, if the ensemble has no client and zkops may have missed the reason. */
export function noClientsAdvice(
  { members, checks }: Pick<LiveCheck, 'members' | 'checks'>,
  { source }: Pick<Target, 'source'>,
): string | undefined {
  const isPortUnchecked = checks.some(({ code, status }) => code === 'health.client-port' && status === 'unknown')
  const mayMissFirewall = source.kind === 'host' || isPortUnchecked
  const isExplained = checks.some(({ code, status }) => UNREADY.test(code) && status !== 'ok' && status !== 'unknown')
  if (!mayMissFirewall || isExplained || !members.every(({ isIdle }) => isIdle)) return undefined

  const member = members.find(({ host, clientPort }) => clientPort !== null && hostKind(host) === 'other')
  if (member === undefined) return undefined
  const command = `zkops health check --connect ${quoted(hostPort({ host: member.host, port: member.clientPort! }))}`
  return `No client is connected. If ${onClientHost(command)} fails, allow the client port in the firewall.`
}
