/* Trackers for Pulsar's leader and brokers, and for BookKeeper's bookies and auditor. */
import { ascending } from '../../support/bigint.ts'
import { baseName, parentPath } from '../../support/znode-path.ts'
import { jsonObject } from '../format.ts'
import { markedBy, type Role, singleZnodeTracker, type Tracker } from '../history/tracker.ts'
import { LEADER } from './brokers.ts'
import { AUDITOR, VOTE } from './recovery.ts'

/** `relativePath` is the znode's path below the application, where a final slash stands for any child. */
function ephemeralTracker(
  role: Role,
  relativePath: string,
  holderName: (data: Uint8Array, path: string) => string | null,
): Tracker {
  const isChild = relativePath.endsWith('/')
  const suffix = `/${relativePath}`
  // For a child, the suffix has to end where the child's name begins.
  const matches = (path: string, isEphemeral: boolean): boolean =>
    isEphemeral && path.endsWith(suffix, isChild ? path.lastIndexOf('/') + 1 : path.length)
  return singleZnodeTracker({ kind: 'pulsar', role, levels: relativePath.split('/').length, matches, holderName })
}

function brokerId(data: Uint8Array, path: string): string | null {
  return Object.keys(jsonObject(data) ?? {}).some((key) => key.startsWith('webServiceUrl')) ? baseName(path) : null
}

/** The vote with the lowest sequence number belongs to the auditor. */
const AUDITOR_ELECTION: Tracker = {
  groupOf: (path, isEphemeral) =>
    isEphemeral && VOTE.test(baseName(path)) && parentPath(path).endsWith('/underreplication/auditorelection')
      ? parentPath(path)
      : undefined,
  occupants(group, nodes) {
    const [node] = nodes.toSorted((a, b) => ascending(a.path, b.path))
    if (node === undefined) return []
    const path = parentPath(parentPath(group))
    const who = node.data === null ? null : AUDITOR.parse(node.data)
    return [{ kind: 'pulsar', path, role: 'auditor', node, who, waiting: false }]
  },
}

export function pulsarTrackers(): readonly Tracker[] {
  const { observe, confirms } = markedBy('/LAYOUT', '/INSTANCEID')
  return [
    ephemeralTracker('leader', 'loadbalance/leader', LEADER.parse),
    ephemeralTracker('leader', 'loadbalance/extension/leader', LEADER.parse),
    ephemeralTracker('broker', 'loadbalance/brokers/', brokerId),
    { ...ephemeralTracker('bookie', 'available/', (_, path) => baseName(path)), observe, confirms },
    { ...ephemeralTracker('bookie', 'available/readonly/', (_, path) => `${baseName(path)} (read-only)`), confirms },
    ephemeralTracker('auditor', 'underreplication/leader', AUDITOR.parse),
    AUDITOR_ELECTION,
  ]
}
