/* Estimates the sync time and memory of a tree. The figures were measured on servers; see docs/forecast.md. */
const NETWORK_BYTES_PER_MS = 125_000
const DISK_BYTES_PER_MS = 80_000
const ZNODES_PER_MS = 300
/** The overhead besides path and data: length fields, the stat and the ACL id. */
const SNAPSHOT_BYTES_PER_ZNODE = 76
const HEAP_BYTES_PER_ZNODE = 350
const HEAP_BYTES_PER_EPHEMERAL = 50
const HEAP_BYTES_PER_WATCH = 100

export const SYNC_ASSUMPTIONS = '1 Gbit/s between members, 80 MB/s to disk, 300,000 znodes/s; plus a 50% margin'
/** The safety factor for the estimated sync time. */
export const SYNC_SAFETY_FACTOR = 1.5
/** The share of the heap available to the tree and watches. Requests, caches, sessions and garbage use the rest. */
export const HEAP_SHARE = 0.65

export function snapshotBytes(dataBytes: number, znodes: number): number {
  return dataBytes + SNAPSHOT_BYTES_PER_ZNODE * znodes
}

/** The time that a follower with an empty disk needs to receive, write and load a snapshot. */
export function syncMs(bytes: number, znodes: number): number {
  return Math.round(bytes / NETWORK_BYTES_PER_MS + bytes / DISK_BYTES_PER_MS + znodes / ZNODES_PER_MS)
}

export interface TreeSize {
  readonly dataBytes: number
  readonly znodes: number
  readonly ephemerals: number
  readonly watches: number
}

/** The server heap that the tree and the watches use. */
export function treeHeapBytes({ dataBytes, znodes, ephemerals, watches }: TreeSize): number {
  const nodes = HEAP_BYTES_PER_ZNODE * znodes + HEAP_BYTES_PER_EPHEMERAL * ephemerals
  return dataBytes + nodes + HEAP_BYTES_PER_WATCH * watches
}
