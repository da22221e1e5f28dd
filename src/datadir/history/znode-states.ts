/* Stores what the logs have shown about each live znode, with a limit on the memory for values. */
import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { AclList } from '../../formats/txnlog/types.ts'

/** What keeping one value costs beyond its bytes. */
const OVERHEAD_BYTES = 128

/** An undefined field is not known. There can be millions of these, so they are changed in place. */
export class KnownZnode {
  /** The bytes as a Latin-1 string, which is created several times as fast as an array, and is smaller. */
  value: string | null | undefined
  dataBytes: number | null | undefined
  version: number | undefined
  acl: AclList | undefined
  aversion: number | undefined
  kind: NodeKind | undefined
  owner: bigint | undefined
  ttlMs: bigint | undefined
  /** The number of gaps seen when this state was recorded. */
  gapCount = 0
  /** The znodes with a value form a ring, in the order in which they were last changed. */
  older: KnownZnode = this
  newer: KnownZnode = this

  /** Keeps only the properties that are fixed for the lifetime of a znode. */
  forgetContents(): void {
    this.value = undefined
    this.dataBytes = undefined
    this.version = undefined
    this.acl = undefined
    this.aversion = undefined
  }
}

export class ZnodeStates {
  /** The number of values that were dropped to stay within the limit. */
  evictedCount = 0
  private readonly keptBytes: number
  private readonly nodes = new Map<string, KnownZnode>()
  private readonly owned = new Map<bigint, Set<string>>()
  /** Joins the ends of the ring: its `newer` has the oldest value, and its `older` the newest. */
  private readonly ring = new KnownZnode()
  private cachedBytes = 0
  private gapCount = 0

  constructor(keptBytes: number) {
    this.keptBytes = keptBytes
  }

  /** Undefined if the session owns no known znode. */
  ownedBy(session: bigint): ReadonlySet<string> | undefined {
    return this.owned.get(session)
  }

  /** After a gap in the logs, only the immutable fields of the stored states are still known. */
  recordGap(): void {
    this.gapCount++
  }

  /** Starts a change, which `endChange` must end. Returns what is still known about the znode. */
  startChange(path: string): KnownZnode {
    const node = this.nodes.getOrInsertComputed(path, newZnode)
    this.release(path, node)
    return node
  }

  endChange(path: string, node: KnownZnode): void {
    const { ring } = this
    node.gapCount = this.gapCount
    if (node.owner !== undefined) this.owned.getOrInsertComputed(node.owner, () => new Set()).add(path)
    if (typeof node.value !== 'string') return
    node.older = ring.older
    node.newer = ring
    ring.older.newer = node
    ring.older = node
    this.cachedBytes += node.dataBytes! + OVERHEAD_BYTES
    while (this.cachedBytes > this.keptBytes) this.evict(ring.newer)
  }

  /** Removes the znode, and returns what was known about it; undefined if these logs do not show that it exists. */
  drop(path: string): KnownZnode | undefined {
    const node = this.nodes.get(path)
    if (node === undefined) return undefined
    this.nodes.delete(path)
    this.release(path, node)
    return node
  }

  /** Reverts `endChange`, and applies the gaps since then. */
  private release(path: string, node: KnownZnode): void {
    if (node.owner !== undefined) {
      const sessionPaths = this.owned.get(node.owner)
      sessionPaths?.delete(path)
      if (sessionPaths?.size === 0) this.owned.delete(node.owner)
    }
    if (typeof node.value === 'string') this.unlink(node)
    if (node.gapCount !== this.gapCount) node.forgetContents()
  }

  private evict(node: KnownZnode): void {
    this.unlink(node)
    node.value = undefined
    this.evictedCount++
  }

  private unlink(node: KnownZnode): void {
    node.older.newer = node.newer
    node.newer.older = node.older
    // A znode outside the ring must not keep removed ones alive.
    node.older = node
    node.newer = node
    this.cachedBytes -= node.dataBytes! + OVERHEAD_BYTES
  }
}

const newZnode = (): KnownZnode => new KnownZnode()
