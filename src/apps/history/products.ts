/* Trackers for Kafka, HBase, Hadoop's elector, services and ClickHouse. Each recognizes its znodes by name and data. */

import { decodeActiveNodeInfo, decodeActiveRmInfo } from '../../formats/payload/hadoop.ts'
import { decodeMaster } from '../../formats/payload/hbase.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { ascending } from '../../support/bigint.ts'
import { hostText } from '../../support/host-port.ts'
import { baseName, parentPath } from '../../support/znode-path.ts'
import { BREADCRUMB, LOCK } from '../hadoop-electors.ts'
import { parseServerName, serverText } from '../hbase.ts'
import { CURATOR_INSTANCE, isDubboUrl, parseProvider } from '../instances.ts'
import { BROKER, CONTROLLER } from '../kafka/formats.ts'
import { MIN_INSTANCE_BYTES } from '../survey.ts'
import { EMPTY, markedBy, type Occupant, singleZnodeTracker, type TrackedNode, type Tracker } from './tracker.ts'

/** Here and below, `levels` is the depth of the znode below its application, and a null `holderName` rejects it. */
export function kafkaTrackers(): readonly Tracker[] {
  const controller = singleZnodeTracker({
    kind: 'kafka',
    role: 'controller',
    levels: 1,
    matches: (path) => path.endsWith('/controller'),
    holderName: (data) => CONTROLLER.parse(data)?.id.toString() ?? null,
  })
  const brokers = singleZnodeTracker({
    kind: 'kafka',
    role: 'broker',
    levels: 3,
    matches: (path, isEphemeral) => isEphemeral && /\/brokers\/ids\/\d+$/.test(path),
    holderName: (data, path) => (BROKER.parse(data) === null ? null : baseName(path)),
  })
  return [{ ...controller, ...markedBy('/controller_epoch') }, brokers]
}

export function hbaseTrackers(): readonly Tracker[] {
  return [
    singleZnodeTracker({
      kind: 'hbase',
      role: 'master',
      levels: 1,
      matches: (path, isEphemeral) => isEphemeral && path.endsWith('/master'),
      holderName(data) {
        const master = decodeMaster(data)
        return master === null ? null : serverText(master.server)
      },
    }),
    singleZnodeTracker({
      kind: 'hbase',
      role: 'region-server',
      levels: 2,
      matches: (path, isEphemeral) => isEphemeral && parentPath(path).endsWith('/rs'),
      holderName: (_, path) => (parseServerName(baseName(path)) === null ? null : baseName(path)),
    }),
  ]
}

/** The holder of the lock waits until the breadcrumb has its data, so its waiting time is the time spent on fencing. */
export function electorTracker(): Tracker {
  return {
    groupOf: (path) => (path.endsWith(`/${LOCK}`) || path.endsWith(`/${BREADCRUMB}`) ? parentPath(path) : undefined),
    occupants(path, nodes): readonly Occupant[] {
      const nodeNamed = (name: string): TrackedNode | undefined => nodes.find((node) => baseName(node.path) === name)
      const node = nodeNamed(LOCK)
      if (!node?.data) return []
      const nameNode = decodeActiveNodeInfo(node.data)
      const holderName = nameNode?.namenodeId ?? decodeActiveRmInfo(node.data)?.rmId
      if (holderName === undefined) return []
      const waiting = Buffer.compare(node.data, nodeNamed(BREADCRUMB)?.data ?? EMPTY) !== 0
      return [{ kind: nameNode === null ? 'yarn' : 'hdfs', path, role: 'active', node, who: holderName, waiting }]
    },
  }
}

export function serviceTrackers(): readonly Tracker[] {
  const parseInstanceName = (data: Uint8Array, path: string): string | null => {
    // Most values are not service instances, so a search for a required key rejects them before JSON parsing.
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.length)
    if (!bytes.includes('"serviceType"')) return null
    const instance = CURATOR_INSTANCE.parse(data)
    if (instance === null || instance.service !== baseName(parentPath(path))) return null
    const { id, address, port, sslPort } = instance.registration
    return address === null ? id : `${id} (${hostText(address, port ?? sslPort)})`
  }

  const curator = singleZnodeTracker({
    kind: 'services',
    role: 'instance',
    levels: 1,
    matches: (_path, _isEphemeral, dataBytes) => dataBytes >= MIN_INSTANCE_BYTES,
    holderName: parseInstanceName,
  })
  const dubbo = singleZnodeTracker({
    kind: 'services',
    role: 'instance',
    levels: 2,
    matches: (path) => parentPath(path).endsWith('/providers') && isDubboUrl(baseName(path)),
    holderName: (_, path) => parseProvider(baseName(path))?.id ?? null,
  })
  return [{ ...curator, accepts: ({ data, path }) => parseInstanceName(data ?? EMPTY, path) !== null }, dubbo]
}

/** REPLICA/is_active in a table, or SHARD|REPLICA/active in a database. */
const ACTIVE_MARKER = /\/replicas\/([^/]+\/is_active|[^/|]+\|[^/]+\/active)$/
const CANDIDATE = /\/leader_election\/leader_election-\d{10}$/
/** Since 20.6, a candidate's value has this suffix, and no single leader is elected. */
const MULTIPLE_LEADERS = ' (multiple leaders Ok)'

/** Tracks replicas that leave and return, and the leaders of releases before 20.6. */
export function clickhouseTrackers(): readonly Tracker[] {
  const { observe, confirms } = markedBy('/block_numbers', '/max_log_ptr')
  const replicas = singleZnodeTracker({
    kind: 'clickhouse',
    role: 'replica',
    levels: 3,
    matches: (path, isEphemeral) => isEphemeral && ACTIVE_MARKER.test(path),
    holderName: (_, path) => baseName(parentPath(path)),
  })
  const leaders: Tracker = {
    groupOf: (path, isEphemeral) => (isEphemeral && CANDIDATE.test(path) ? parentPath(path) : undefined),
    occupants(group, nodes) {
      // The candidate with the lowest sequence number is the leader.
      const [node] = nodes.toSorted((a, b) => ascending(a.path, b.path))
      if (!node?.data) return []
      const holderName = textOf(node.data)
      if (holderName === '' || holderName.endsWith(MULTIPLE_LEADERS)) return []
      return [{ kind: 'clickhouse', path: parentPath(group), role: 'leader', node, who: holderName, waiting: false }]
    },
    confirms,
  }
  return [{ ...replicas, observe, confirms }, leaders]
}
