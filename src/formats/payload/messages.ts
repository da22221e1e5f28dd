/*
 * The protobuf messages of values, selected by path. Root paths are configurable, so only the suffix is matched.
 */

import { decodeActiveNodeInfo, decodeActiveRmInfo, decodeEpoch, decodeStoreVersion } from './hadoop.ts'
import {
  decodeClusterId,
  decodeClusterUp,
  decodeMaster,
  decodeMetaRegionServer,
  decodeNamespace,
  decodePeerState,
  decodeRegionServerInfo,
  decodeReplicationPeer,
  decodeSplitLogTask,
  decodeSwitch,
  decodeTableState,
  decodeWalPosition,
} from './hbase.ts'
import { readHbaseFrame } from './hbase-frame.ts'
import { numberedFields } from './protobuf.ts'
import type { Decoded, MessageFields } from './types.ts'

type KnownMessage = readonly [path: RegExp, message: string, decode: (data: Uint8Array) => MessageFields | null]

const HBASE: readonly KnownMessage[] = [
  [/\/replication\/peers\/[^/]+$/, 'ReplicationPeer', decodeReplicationPeer],
  [/\/replication\/peers\/[^/]+\/peer-state$/, 'ReplicationState', decodePeerState],
  [/\/replication\/rs\/[^/]+\/[^/]+\/[^/]+$/, 'ReplicationHLogPosition', decodeWalPosition],
  [/\/table\/[^/]+$/, 'TableState', decodeTableState],
  [/\/namespace\/[^/]+$/, 'NamespaceDescriptor', decodeNamespace],
  [/\/(master|backup-masters\/[^/]+)$/, 'Master', decodeMaster],
  [/\/meta-region-server(-\d+)?$/, 'MetaRegionServer', decodeMetaRegionServer],
  [/\/hbaseid$/, 'ClusterId', decodeClusterId],
  [/\/running$/, 'ClusterUp', decodeClusterUp],
  [/\/rs\/[^/]+$/, 'RegionServerInfo', decodeRegionServerInfo],
  [/\/splitWAL\/[^/]+$/, 'SplitLogTask', decodeSplitLogTask],
  [/\/(balancer|normalizer|snapshot-cleanup|switch\/(split|merge))$/, 'SwitchState', decodeSwitch],
]

const ELECTOR = /\/(ActiveStandbyElectorLock|ActiveBreadCrumb)$/

const HADOOP: readonly KnownMessage[] = [
  [ELECTOR, 'ActiveNodeInfo', decodeActiveNodeInfo],
  [ELECTOR, 'ActiveRMInfo', decodeActiveRmInfo],
  [/\/RMVersionNode$/, 'Version', decodeStoreVersion],
  [/\/EpochNode$/, 'Epoch', decodeEpoch],
]

/** A value in HBase's frame. An unknown message is decoded by field number. */
export function readHbaseMessage(path: string, data: Uint8Array): Decoded | null {
  const frame = readHbaseFrame(data)
  if (frame === null) return null
  const { writer, magic: hasMagic, body } = frame
  const namedMessage = decodeByPath(HBASE, path, data)
  if (!hasMagic) return namedMessage === null ? null : { kind: 'message', ...namedMessage, writer }

  const envelope = { kind: 'protobuf', magic: 'PBUF', writer } as const
  if (namedMessage !== null) return { ...envelope, ...namedMessage }
  const value = body.length > 0 ? numberedFields(body) : null
  return value === null ? envelope : { ...envelope, value }
}

export function readHadoopMessage(path: string, data: Uint8Array): Decoded | null {
  const namedMessage = decodeByPath(HADOOP, path, data)
  return namedMessage === null ? null : { kind: 'message', ...namedMessage }
}

function decodeByPath(
  messages: readonly KnownMessage[],
  path: string,
  data: Uint8Array,
): { message: string; value: MessageFields } | null {
  for (const [pattern, message, decode] of messages) {
    const value = pattern.test(path) ? decode(data) : null
    if (value !== null) return { message, value }
  }
  return null
}
