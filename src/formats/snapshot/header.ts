/*
 * header => magic:int version:int dbid:long                         FileHeader; all releases
 *
 * magic "ZKSN". Version is 2 and dbid -1 in every file that a server wrote; no reader checks either.
 */
import type { LogHeader } from '../txnlog/header.ts'
export const SNAPSHOT_HEADER_BYTES = 16
export const SNAPSHOT_MAGIC = 0x5a4b534e
export const SNAPSHOT_DB_ID = -1n

/** Snapshots and logs have the same header. */
export type SnapshotHeader = LogHeader
