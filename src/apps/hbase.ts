/* An HBase cluster: its masters, its region servers and the location of hbase:meta. */

import {
  decodeClusterId,
  decodeMaster,
  decodeMetaRegionServer,
  decodePeerState,
  type ServerName,
} from '../formats/payload/hbase.ts'
import { groupDefinedBy } from '../support/group.ts'
import { hostPort } from '../support/host-port.ts'
import type { Count, Int } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { filterAsync } from '../support/pool.ts'
import { ageOf, type Context, type Module, readParsed } from './application.ts'
import { type Coverage, covered, partsOfRoot } from './coverage.ts'
import type { TreeNode } from './node.ts'
import type { Survey } from './survey.ts'
import { bytesOf } from './values.ts'

export interface HbaseServer {
  readonly host: string
  readonly port: Int
  /** @description The start time of the process, in milliseconds since 1970. */
  readonly startCode: Int
}

export interface ReplicationPeer {
  readonly id: string
  readonly state: string | null
  /** @description WALs in the peer's queues on all region servers, including those being written. */
  readonly wals: Count
}

export interface HbaseCluster {
  readonly path: string
  readonly clusterId: string | null
  readonly master: HbaseServer | null
  readonly masterSince: Date | null
  readonly backupMasters: readonly HbaseServer[]
  readonly regionServers: readonly HbaseServer[]
  readonly draining: readonly HbaseServer[]
  readonly meta: { readonly server: HbaseServer; readonly state: string } | null
  readonly replicationPeers: readonly ReplicationPeer[]
}

/** The children of a cluster's root. */
const PARTS = [
  ...'acl backup-masters balancer draining flush-table-proc hbaseid master master-maintenance namespace'.split(' '),
  ...'meta-region-server normalizer online-snapshot recovering-regions region-in-transition replication'.split(' '),
  ...'rs rsgroup running snapshot-cleanup splitWAL switch table table-lock tokenauth'.split(' '),
]

const COVERAGE: Coverage = {
  ...covered('hbaseid master backup-masters rs draining meta-region-server running'),
  replication: covered('peers rs'),
  'flush-table-proc': {},
  'online-snapshot': {},
}

const CLUSTER_ID = { name: "HBase's ClusterId message", parse: decodeClusterId }
const MASTER = { name: "HBase's Master message", parse: decodeMaster }
const META = { name: "HBase's MetaRegionServer message", parse: decodeMetaRegionServer }
const PEER_STATE = { name: "HBase's ReplicationState message", parse: decodePeerState }

export const hbase: Module<HbaseCluster> = {
  async find(survey) {
    const roots = await filterAsync(survey.parentsOf('rs'), (root) => isHbase(root, survey))
    return roots.map((root) => ({
      ...partsOfRoot('hbase', 'HBase', root, PARTS, COVERAGE),
      running: root.has('master') || (root.child('rs')!.znode?.children ?? 0) > 0,
      read: (context) => readCluster(root, context),
    }))
  },
  summarize: ({ master, regionServers }) =>
    `${master === null ? 'no master' : `master ${hostPort(master)}`}, ${plural(regionServers.length, 'region server')}`,
}

/**
 * Recognizes a cluster by the directories that every HBase process creates, which also works with damaged values.
 * Without those directories, a valid cluster id or master is enough.
 */
async function isHbase(root: TreeNode, { values }: Survey): Promise<boolean> {
  if (root.has('backup-masters', 'draining', 'splitWAL')) return true
  const childParses = async (name: string, parse: (bytes: Uint8Array) => unknown): Promise<boolean> => {
    const bytes = root.has(name) ? bytesOf(await values.one(root.below(name))) : null
    return bytes !== null && parse(bytes) !== null
  }
  const [hasClusterId, hasMaster] = await Promise.all([
    childParses('hbaseid', decodeClusterId),
    childParses('master', decodeMaster),
  ])
  return hasClusterId || hasMaster
}

/** Parses `host,port,startcode`. */
export function parseServerName(name: string): ServerName | null {
  const [, host, port, startCode] = /^([^,]+),(\d{1,5}),(-?\d{1,15})$/.exec(name) ?? []
  return host === undefined ? null : { host, port: Number(port), startCode: Number(startCode) }
}

export function serverText({ host, port, startCode }: ServerName): string {
  return `${host},${port},${startCode}`
}

async function readCluster(root: TreeNode, context: Context): Promise<HbaseCluster> {
  const [id, master, meta, replicationPeers] = await Promise.all([
    readParsed(context, root.below('hbaseid'), CLUSTER_ID),
    readParsed(context, root.below('master'), MASTER),
    readParsed(context, root.below('meta-region-server'), META),
    readPeers(root.child('replication'), context),
  ])
  const activeMaster = master ? serverText(master.server) : undefined
  const cluster: HbaseCluster = {
    path: root.path,
    clusterId: id?.clusterId ?? null,
    master: master?.server ?? null,
    masterSince: ageOf(root.child('master'), context).since,
    // A master leaves backup-masters only after it has become active, so the active one may have to be filtered out.
    backupMasters: parseServerNames(root.child('backup-masters'), context).filter(
      (server) => serverText(server) !== activeMaster,
    ),
    regionServers: parseServerNames(root.child('rs'), context),
    draining: parseServerNames(root.child('draining'), context),
    meta: meta ? { server: meta.server, state: meta.state } : null,
    replicationPeers,
  }
  // Undefined means that the znode is missing. With null, a master exists but its value cannot be read.
  if (master === undefined) {
    const message = `the cluster has no active master and ${plural(cluster.backupMasters.length, 'backup master')}`
    context.report.add('hbase.no-master', 'warning', message, { path: root.path })
  }
  const isUnregistered = unregisteredServerTest(root, cluster)
  checkMeta(cluster, isUnregistered, context)
  checkDuplicateServers(cluster, context)
  checkReplicationQueues(root, isUnregistered, context)
  return cluster
}

function parseServerNames(directory: TreeNode | undefined, { report }: Context): readonly ServerName[] {
  return (directory?.sortedChildren() ?? []).flatMap(({ name, path }) => {
    const server = parseServerName(name)
    if (server === null) report.unparsable(path, 'a name of the form host,port,startcode', Buffer.byteLength(name))
    return server ?? []
  })
}

/** A queue that was claimed from a dead server is named `peer-server1-server2`, so its first part is the peer. */
function readPeers(replication: TreeNode | undefined, context: Context): Promise<ReplicationPeer[]> {
  const queues = [...(replication?.child('rs')?.children() ?? [])].flatMap((server) => [...server.children()])
  const queuesByPeer = groupDefinedBy(queues, ({ name }) => name.split('-', 1)[0])
  const readPeer = async (peer: TreeNode): Promise<ReplicationPeer> => {
    const peerState = await readParsed(context, peer.below('peer-state'), PEER_STATE)
    const peerQueues = queuesByPeer.get(peer.name) ?? []
    const wals = peerQueues.reduce((sum, queue) => sum + queue.childCount, 0)
    return { id: peer.name, state: peerState?.state ?? null, wals }
  }
  const peers = replication?.child('peers')?.sortedChildren() ?? []
  return Promise.all(peers.map(readPeer))
}

type ServerTest = (name: string) => boolean

/** If the list of region servers is unreadable, no server counts as unregistered. */
function unregisteredServerTest(root: TreeNode, { master, regionServers }: HbaseCluster): ServerTest {
  // HBase 1 can host hbase:meta on the master, so that counts as a server too.
  const runningServers = new Set(regionServers.map(serverText))
  if (master !== null) runningServers.add(serverText(master))
  return (name) => !root.child('rs')!.unreadable && !runningServers.has(name)
}

function checkMeta({ path, meta }: HbaseCluster, isUnregistered: ServerTest, { report }: Context): void {
  if (meta === null) return
  const server = serverText(meta.server)
  if (meta.state === 'open' && !isUnregistered(server)) return
  const message = `hbase:meta is ${meta.state} on ${server}${isUnregistered(server) ? ', which is not registered' : ''}`
  report.add('hbase.meta-unavailable', 'warning', message, { path })
}

function checkDuplicateServers({ path, regionServers }: HbaseCluster, { report }: Context): void {
  for (const [address, { length: registrationCount }] of Map.groupBy(regionServers, hostPort)) {
    if (registrationCount > 1) {
      report.add('hbase.duplicate-server', 'warning', `${address} is registered ${registrationCount} times`, { path })
    }
  }
}

function checkReplicationQueues(root: TreeNode, isUnregistered: ServerTest, { report }: Context): void {
  const { path } = root
  const queueOwners = root.child('replication')?.child('rs')?.sortedChildren() ?? []
  const stoppedOwners = queueOwners
    .filter(({ name, childCount }) => childCount > 0 && isUnregistered(name))
    .map(({ name }) => name)
  if (stoppedOwners.length > 0) {
    const message = `the replication queues of ${plural(stoppedOwners.length, 'stopped region server')} are not claimed`
    report.add('hbase.unclaimed-queues', 'warning', message, { path, evidence: { servers: stoppedOwners } })
  }
}
