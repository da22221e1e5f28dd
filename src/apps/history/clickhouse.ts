/* ClickHouse: replicas that leave and return, and the leaders of releases before 20.6. */
import { textOf } from '../../formats/txnlog/filter.ts'
import { baseName, parentPath } from '../../support/znode-path.ts'
import { compareText } from '../node.ts'
import { markedBy, singleZnodeTracker, type Tracker } from './tracker.ts'

const ACTIVE = /\/replicas\/([^/]+\/is_active|[^/|]+\|[^/]+\/active)$/
const CANDIDATE = /\/leader_election\/leader_election-\d{10}$/
const MULTIPLE_LEADERS = ' (multiple leaders Ok)'

export function clickhouseTrackers(): readonly Tracker[] {
  const { observe, confirms } = markedBy('/block_numbers', '/max_log_ptr')
  const replicas = singleZnodeTracker({
    kind: 'clickhouse',
    role: 'replica',
    levels: 3,
    matches: (path, isEphemeral) => isEphemeral && ACTIVE.test(path),
    holderName: (_, path) => baseName(parentPath(path)),
  })
  const leaders: Tracker = {
    groupOf: (path, isEphemeral) => (isEphemeral && CANDIDATE.test(path) ? parentPath(path) : undefined),
    occupants(group, nodes) {
      const [node] = nodes.toSorted((a, b) => compareText(a.path, b.path))
      const holderName = node?.data && textOf(node.data)
      if (!node || !holderName || holderName.endsWith(MULTIPLE_LEADERS)) return []
      return [{ kind: 'clickhouse', path: parentPath(group), role: 'leader', node, who: holderName, waiting: false }]
    },
    confirms,
  }
  return [{ ...replicas, observe, confirms }, leaders]
}
