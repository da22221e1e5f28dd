/*
 * header => magic:int version:int dbid:long                         FileHeader; all releases
 *
 * magic "ZKSN". Version is 2 and dbid -1 in every file that a server wrote; no reader checks either.
 */
import { type LogHeader, readLogHeader, writeLogHeader } from '../txnlog/header.ts'
export const SNAPSHOT_HEADER_BYTES = 16
export const SNAPSHOT_MAGIC = 0x5a4b534e

export type SnapshotHeader = LogHeader

/** Snapshots and logs have the same header. */
export const readSnapshotHeader = readLogHeader

export function writeSnapshotHeader({ version, dbId }: Pick<SnapshotHeader, 'version' | 'dbId'>): Uint8Array {
  return writeLogHeader(dbId, SNAPSHOT_MAGIC, version)
}
