/* With TLS settings, a member is queried on its TLS port. If only that port fails, the member must not count as down. */
import { observeMember } from '../../net/observe/member.ts'
import { type ObservedMember, type ObserveOptions, routeFailureOf } from '../../net/observe/model.ts'
import type { Target } from '../inventory/target.ts'

/** Queries an unresponsive member on its plaintext port, which is sent no credentials. */
export async function orAtPlainPort(
  member: ObservedMember,
  { servers }: Target,
  options: ObserveOptions,
): Promise<ObservedMember> {
  const { address, answer, unreachable } = member
  const hasFailedOnTlsPort = answer === null && address.clientPort === null
  if (!hasFailedOnTlsPort || unreachable === 'tls' || routeFailureOf(member)) return member

  const clientPort = servers.find(({ id }) => id === address.id)?.ports.client ?? null
  const sharing = servers.filter(({ clientHost, ports }) => clientHost === address.host && ports.client === clientPort)
  if (clientPort === null || clientPort === address.securePort || sharing.length !== 1) return member

  const plain = await observeMember({ ...address, clientPort }, { ...options, timeoutMs: options.timeoutMs / 2 })
  if (plain.answer === null) return member
  // A standalone server reports the id 0, which contradicts no entry.
  const isOtherServer = Boolean(plain.answer.id) && plain.answer.id !== address.id
  return isOtherServer ? member : plain
}
