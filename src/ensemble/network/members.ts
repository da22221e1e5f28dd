/* Determines the members' ports from the running membership, or else from the inventory or zoo.cfg. */

import type { Target, TargetServer } from '../../config/inventory/target.ts'
import { entryClientAddress } from '../../net/observe/membership.ts'
import { idOf, type ObservedMember, reportedState } from '../../net/observe/model.ts'
import { memberKey, type Overview } from '../overview.ts'
import type { NetworkMember, PeerAddress } from './model.ts'

export function networkMembers({ members, membership }: Overview, { servers }: Target): readonly NetworkMember[] {
  return members.map((member): NetworkMember => {
    const id = idOf(member)
    const line = id === null ? undefined : membership?.servers.get(BigInt(id))
    const server = servers.find((listed) => listed.id === id)
    const { host, clientPort, securePort, role } = member.address
    const port = clientPort ?? securePort ?? (line === undefined ? null : entryClientAddress(line).port)
    return {
      name: memberKey(member),
      id,
      role: line?.role ?? role,
      state: reportedState(member).state,
      client: port === null ? null : { host, port },
      peers: line?.addresses ?? (server === undefined ? [] : peersOf(server)),
      silent: noResponseReason(member),
    }
  })
}

function peersOf({ host, ports, addresses }: TargetServer): readonly PeerAddress[] {
  const others = addresses.map((address) => {
    const [, other, quorum, election] = /^(.*):(\d+):(\d+)$/.exec(address)!
    return { host: other!, quorumPort: Number(quorum), electionPort: Number(election) }
  })
  return [{ host, quorumPort: ports.quorum, electionPort: ports.election }, ...others]
}

/** The error of a four-letter command that got no valid response. A closed port fails with a different code. */
function noResponseReason({ answer, failures }: ObservedMember): string | null {
  if (answer !== null) return null
  const failed = failures.find(
    ({ source, code }) => source === '4lw' && ['server.timeout', 'server.answer'].includes(code),
  )
  return failed?.message ?? null
}
