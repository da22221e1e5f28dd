/*
 * The messages that HBase stores in znodes, with the fields that operators need.    HBase: ZooKeeper.proto, HBase.proto
 * Each decoder takes a whole znode value, including its frame, and returns null if the value is not that message.
 */

import { readHbaseFrame } from './hbase-frame.ts'
import { exactInteger } from './integer.ts'
import { messageDecoder } from './protobuf.ts'

const SCHEMA = `
  message ServerName { required string host = 1; optional uint32 port = 2; optional uint64 startCode = 3; }
  message Master { required ServerName server = 1; optional int32 infoPort = 3; }
  message MetaRegionServer { required ServerName server = 1; optional uint32 state = 3; }
  message ClusterId { required string clusterId = 1; }
  message ClusterUp { required string startDate = 1; }
  message VersionInfo { required string version = 1; }
  message RegionServerInfo { optional int32 infoPort = 1; optional VersionInfo versionInfo = 2; }
  message State { optional uint32 state = 1; }
  message Switch { optional bool enabled = 1; }
  message SplitLogTask { required uint32 state = 1; required ServerName server = 2; }
  message Namespace { required string name = 1; }
  message ReplicationPeer { optional string clusterKey = 1; optional string endpoint = 2; }
  message WalPosition { required int64 position = 1; }`

interface RawServerName {
  readonly host: string
  readonly port?: number
  readonly startCode?: string
}

interface Messages {
  readonly Master: { readonly server: RawServerName; readonly infoPort?: number }
  readonly MetaRegionServer: { readonly server: RawServerName; readonly state?: number }
  readonly ClusterId: { readonly clusterId: string }
  readonly ClusterUp: { readonly startDate: string }
  readonly RegionServerInfo: { readonly infoPort?: number; readonly versionInfo?: { readonly version: string } }
  readonly State: { readonly state?: number }
  readonly Switch: { readonly enabled?: boolean }
  readonly SplitLogTask: { readonly state: number; readonly server: RawServerName }
  readonly Namespace: { readonly name: string }
  readonly ReplicationPeer: { readonly clusterKey?: string; readonly endpoint?: string }
  readonly WalPosition: { readonly position: string }
}

const REGION_STATES = [
  'offline',
  'pending-open',
  'opening',
  'open',
  'pending-close',
  'closing',
  'closed',
  'splitting',
  'split',
  'failed-open',
  'failed-close',
  'merging',
  'merged',
  'splitting-new',
  'merging-new',
  'abnormally-closed',
]
const TABLE_STATES = ['enabled', 'disabled', 'disabling', 'enabling']
const PEER_STATES = ['enabled', 'disabled']
const TASK_STATES = ['unassigned', 'owned', 'resigned', 'done', 'error']

const decodeMessage = messageDecoder<Messages>(SCHEMA)

export interface ServerName {
  readonly host: string
  readonly port: number
  /** The start time of the process, in milliseconds since 1970. */
  readonly startCode: number
}

/** `master` and `backup-masters/SERVER`. The info port is null if the web UI is off. */
export const decodeMaster = decoderOf('Master', (master) => ({
  server: serverName(master.server),
  infoPort: infoPort(master),
}))

/** `meta-region-server`. The state is in lower case, such as `open`, which HBase also assumes if there is none. */
export const decodeMetaRegionServer = decoderOf('MetaRegionServer', ({ state, server }) => ({
  state: state === undefined ? 'open' : stateName(REGION_STATES, state),
  server: serverName(server),
}))

/** `hbaseid`. */
export const decodeClusterId = decoderOf('ClusterId', (message) => message)

/** `namespace/NAME`, which has the frame but no `PBUF`. */
export function decodeNamespace(data: Uint8Array): { name: string } | null {
  const frame = readHbaseFrame(data)
  return frame === null ? null : decodeMessage('Namespace', frame.body)
}

/** `replication/peers/ID/peer-state`. */
export const decodePeerState = decoderOf('State', ({ state = 0 }) => ({ state: stateName(PEER_STATES, state) }))

export const decodeClusterUp = decoderOf('ClusterUp', (message) => message)
export const decodeTableState = decoderOf('State', ({ state = 0 }) => ({ state: stateName(TABLE_STATES, state) }))
export const decodeSwitch = decoderOf('Switch', ({ enabled = false }) => ({ enabled }))
export const decodeWalPosition = decoderOf('WalPosition', ({ position }) => ({
  position: exactInteger(BigInt(position)),
}))

export const decodeRegionServerInfo = decoderOf('RegionServerInfo', (message) => ({
  version: message.versionInfo?.version ?? null,
  infoPort: infoPort(message),
}))

export const decodeSplitLogTask = decoderOf('SplitLogTask', ({ state, server }) => ({
  state: stateName(TASK_STATES, state),
  server: serverName(server),
}))

/** The peer's configuration is not decoded, because it can contain credentials. */
export const decodeReplicationPeer = decoderOf('ReplicationPeer', ({ clusterKey, endpoint }) => ({
  clusterKey: clusterKey ?? null,
  endpoint: endpoint ?? null,
}))

function decoderOf<Name extends keyof Messages, T>(name: Name, convert: (message: Messages[Name]) => T) {
  return (data: Uint8Array): T | null => {
    const frame = readHbaseFrame(data)
    const message = frame?.magic ? decodeMessage(name, frame.body) : null
    return message === null ? null : convert(message)
  }
}

/** HBase uses -1 for a missing port or start code. The schema has both as unsigned, so they are converted to signed. */
function serverName({ host, port, startCode }: RawServerName): ServerName {
  return { host, port: (port ?? -1) | 0, startCode: Number(BigInt.asIntN(64, BigInt(startCode ?? -1))) }
}

function infoPort({ infoPort: port }: { readonly infoPort?: number }): number | null {
  return port === undefined || port <= 0 ? null : port
}

function stateName(names: readonly string[], state: number): string {
  return names[state] ?? `unknown-${state}`
}
