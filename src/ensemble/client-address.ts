import type { MemberAddress, ObservedMember } from '../net/observe/model.ts'
import { hostPort } from '../support/host-port.ts'

/** Returns `host:port`, or null if the member's client port is unknown. */
export function clientAddress({ host, clientPort, securePort }: MemberAddress, secure: boolean): string | null {
  const port = secure ? securePort : clientPort
  return port === null ? null : hostPort({ host, port })
}

export function answeringAddresses(
  members: readonly Pick<ObservedMember, 'address' | 'answer'>[],
  secure: boolean,
): string[] {
  return members
    .filter(({ answer }) => answer !== null && !answer.refusesClients)
    .map(({ address }) => clientAddress(address, secure))
    .filter((address) => address !== null)
}
