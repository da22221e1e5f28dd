/*
 * The messages that HDFS and YARN store in znodes.    Hadoop: HAZKInfo.proto, yarn_server_resourcemanager_*.proto
 * They have no frame or magic, so only the path identifies them. Each decoder returns null if the value is not that
 * message.
 */
import { exactInteger } from './integer.ts'
import { messageDecoder, numberedFields } from './protobuf.ts'
import type { ExactInteger } from './types.ts'

const SCHEMA = `
  message ActiveNodeInfo {
    required string nameserviceId = 1;
    required string namenodeId = 2;
    required string hostname = 3;
    required int32 port = 4;
    required int32 zkfcPort = 5;
  }
  message ActiveRMInfo { required string clusterId = 1; required string rmId = 2; }
  message Version { required int32 major = 1; optional int32 minor = 2; }
  message Epoch { required int64 epoch = 1; }`

export type ActiveNodeInfo = {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly hostname: string
  readonly port: number
  readonly zkfcPort: number
}

export type ActiveRmInfo = { readonly clusterId: string; readonly rmId: string }

interface Messages {
  readonly ActiveNodeInfo: ActiveNodeInfo
  readonly ActiveRMInfo: ActiveRmInfo
  readonly Version: { readonly major: number; readonly minor?: number }
  readonly Epoch: { readonly epoch: string }
}

const decode = messageDecoder<Messages>(SCHEMA)
const RM_INFO_FIELDS = 2

/** `ActiveStandbyElectorLock` and `ActiveBreadCrumb` of an HDFS nameservice. */
export function decodeActiveNodeInfo(data: Uint8Array): ActiveNodeInfo | null {
  return decode('ActiveNodeInfo', data)
}

/**
 * The same two znodes of a YARN cluster. A NameNode's message starts with two strings too, so more fields are rejected.
 */
export function decodeActiveRmInfo(data: Uint8Array): ActiveRmInfo | null {
  const message = decode('ActiveRMInfo', data)
  if (message === null) return null
  const fieldCount = Object.keys(numberedFields(data) ?? {}).length
  return fieldCount === RM_INFO_FIELDS ? message : null
}

/** `RMVersionNode` of the ResourceManager's state store, such as `1.5`. */
export function decodeStoreVersion(data: Uint8Array): { version: string } | null {
  const message = decode('Version', data)
  return message === null ? null : { version: `${message.major}.${message.minor ?? 0}` }
}

/** `EpochNode` of the state store: the epoch that the next active ResourceManager will use. */
export function decodeEpoch(data: Uint8Array): { epoch: ExactInteger } | null {
  const message = decode('Epoch', data)
  return message === null ? null : { epoch: exactInteger(BigInt(message.epoch)) }
}
