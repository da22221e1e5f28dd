import type { MemberAddress, ObservedMember } from '../net/observe/model.ts'
import { hostPort } from '../support/host-port.ts'

/** Returns `host:port`, or null if the member's client port is unknown. */
export function clientAddress({ host, clientPort, securePort }: MemberAddress, secure: boolean): string | null {
  const port = secure ? securePort : clientPort
  return port === null ? null : hostPort({ host, port })
}

export const answeringAddresses = (
  members: readonly Pick<ObservedMember, 'address' | 'answer'>[],
  secure: boolean,
): string[] =>
  members.flatMap(({ address, answer }) =>
    answer === null || answer.refusesClients ? [] : (clientAddress(address, secure) ?? []),
  )
