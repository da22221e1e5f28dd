/* Trackers for the primary and the members of a Patroni scope. */
import { baseName, parentPath } from '../../support/znode-path.ts'
import { EMPTY, type Occupant, singleZnodeTracker, type Tracker } from '../history/tracker.ts'
import { FAILOVER, LEADER, MEMBER } from './formats.ts'

export function patroniTrackers(): readonly Tracker[] {
  const members = singleZnodeTracker({
    kind: 'patroni',
    role: 'member',
    levels: 2,
    matches: (path, isEphemeral) => isEphemeral && parentPath(path).endsWith('/members'),
    holderName: (data, path) => (MEMBER.parse(data)?.host ? baseName(path) : null),
  })
  return [members, primaryTracker()]
}

/** A leader closes its session both in a switchover and when it stops. The request in `failover` distinguishes them. */
function primaryTracker(): Tracker {
  const initializedScopes = new Set<string>()
  const scopesWithMembers = new Set<string>()
  return {
    observe(path) {
      if (path.endsWith('/initialize')) initializedScopes.add(parentPath(path))
      else if (path.endsWith('/members')) scopesWithMembers.add(parentPath(path))
    },
    confirms: (path) => initializedScopes.has(path) && scopesWithMembers.has(path),
    groupOf(path, isEphemeral) {
      const suffix = isEphemeral ? '/leader' : '/failover'
      return path.endsWith(suffix) ? parentPath(path) : undefined
    },
    occupants(path, nodes): readonly Occupant[] {
      // The group has at most two znodes: the ephemeral `leader` and the persistent `failover`.
      const node = nodes.find(({ session }) => session !== null)
      const holderName = LEADER.parse(node?.data ?? EMPTY)
      // Solr and Pulsar can have thousands of `leader` znodes too. Their values are JSON, so those are rejected here.
      if (node === undefined || holderName === null || holderName.startsWith('{')) return []

      // The request is 'none' if none is pending, and null if it is malformed.
      const request = FAILOVER.parse(nodes.find(({ session }) => session === null)?.data ?? EMPTY)
      // Explains why this leader lost its role at `timeMs`. A request that is scheduled for later is not the reason.
      const reasonAt = (timeMs: number): string | null => {
        if (request === null || request === 'none' || (request.scheduledAt?.getTime() ?? 0) > timeMs) return null
        if (request.from === null) return 'manual failover'
        return request.from === holderName ? 'switchover' : null
      }

      // In a cluster without a leader, the request arrives after the last leader has left, so the reason is attached to
      // the election of the new leader.
      const isFailoverTarget =
        request !== null && request !== 'none' && request.from === null && request.to === holderName
      const electedBy = isFailoverTarget ? 'manual failover' : undefined
      return [{ kind: 'patroni', path, role: 'primary', node, who: holderName, waiting: false, reasonAt, electedBy }]
    },
  }
}
