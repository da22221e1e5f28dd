/* Stores what the logs have shown about each live znode, with a limit on the memory for values. */
import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { ZnodeState } from './znode-events.ts'

/** The memory overhead of one array. */
const OVERHEAD_BYTES = 128

export interface KnownZnode extends ZnodeState {
  readonly kind?: NodeKind
  readonly owner?: bigint
  readonly ttlMs?: bigint
  /** The number of gaps seen when this state was recorded. */
  readonly gapCount?: number
}

export class ZnodeStates {
  /** The number of values that were dropped to stay within the limit. */
  evictedCount = 0
  private readonly keptBytes: number
  private readonly nodes = new Map<string, KnownZnode>()
  private readonly owned = new Map<bigint, Set<string>>()
  /** The least recently set value comes first. */
  private readonly cachedSizes = new Map<string, number>()
  private cachedBytes = 0
  private gapCount = 0

  constructor(keptBytes: number) {
    this.keptBytes = keptBytes
  }

  has(path: string): boolean {
    return this.nodes.has(path)
  }

  /** Undefined if the session owns no known znode. */
  ownedBy(session: bigint): ReadonlySet<string> | undefined {
    return this.owned.get(session)
  }

  /** After a gap in the logs, only the immutable fields of the stored states are still known. */
  recordGap(): void {
    this.gapCount++
  }

  /** Returns what is still known about the znode. */
  current(path: string): KnownZnode {
    const { gapCount, ...node } = this.nodes.get(path) ?? {}
    return gapCount === undefined || gapCount === this.gapCount ? node : immutableFields(node)
  }

  put(path: string, node: KnownZnode): void {
    this.drop(path)
    this.nodes.set(path, { ...node, gapCount: this.gapCount })
    if (node.owner !== undefined) this.owned.getOrInsertComputed(node.owner, () => new Set()).add(path)
    if (node.data) {
      const size = node.data.length + OVERHEAD_BYTES
      this.cachedSizes.set(path, size)
      this.cachedBytes += size
    }
    this.evictOldestValues()
  }

  /** Removes the znode, and returns what was known about it. */
  drop(path: string): KnownZnode {
    const node = this.current(path)
    if (node.owner !== undefined) {
      const sessionPaths = this.owned.get(node.owner)
      sessionPaths?.delete(path)
      if (sessionPaths?.size === 0) this.owned.delete(node.owner)
    }
    this.nodes.delete(path)
    this.cachedBytes -= this.cachedSizes.get(path) ?? 0
    this.cachedSizes.delete(path)
    return node
  }

  private evictOldestValues(): void {
    for (const [oldest, size] of this.cachedSizes) {
      if (this.cachedBytes <= this.keptBytes) break
      const { data: _, ...rest } = this.nodes.get(oldest)!
      this.nodes.set(oldest, rest)
      this.cachedSizes.delete(oldest)
      this.cachedBytes -= size
      this.evictedCount++
    }
  }
}

/** Keeps only the properties that are fixed for the lifetime of a znode. */
export function immutableFields(node: KnownZnode): KnownZnode {
  const { version: _, ...traits } = traitsOf(node)
  return traits
}

export function traitsOf({
  kind,
  owner,
  ttlMs,
  version,
}: KnownZnode): Pick<KnownZnode, 'kind' | 'owner' | 'ttlMs' | 'version'> {
  return {
    ...(kind === undefined ? {} : { kind }),
    ...(owner === undefined ? {} : { owner }),
    ...(ttlMs === undefined ? {} : { ttlMs }),
    ...(version === undefined ? {} : { version }),
  }
}
