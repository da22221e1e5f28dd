/* Stores what the logs have shown about each live znode. */
import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { KeptValues, ValueHolder } from './kept-values.ts'

/** An undefined field is not known. There can be millions of these, so they are changed in place. */
export class KnownZnode extends ValueHolder {
  dataBytes: number | null | undefined
  version: number | undefined
  acl: AclList | undefined
  aversion: number | undefined
  kind: NodeKind | undefined
  owner: bigint | undefined
  ttlMs: bigint | undefined
  /** The number of gaps seen when this state was recorded. */
  gapCount = 0
}

export class ZnodeStates {
  readonly values: KeptValues
  private readonly nodes = new Map<string, KnownZnode>()
  private readonly owned = new Map<bigint, Set<string>>()
  private gapCount = 0

  constructor(keptBytes: number) {
    this.values = new KeptValues(keptBytes)
  }

  /** Undefined if the session owns no known znode. */
  ownedBy(session: bigint): ReadonlySet<string> | undefined {
    return this.owned.get(session)
  }

  /** After a gap in the logs, only the immutable fields of the stored states are still known. */
  recordGap(): void {
    this.gapCount++
  }

  /** What is still known about the znode; undefined if these logs do not show that it exists. */
  get(path: string): KnownZnode | undefined {
    const node = this.nodes.get(path)
    if (node !== undefined && node.gapCount !== this.gapCount) this.forgetContents(node)
    return node
  }

  /** The path must not be known. */
  add(path: string, owner?: bigint): KnownZnode {
    const node = new KnownZnode()
    node.gapCount = this.gapCount
    node.owner = owner
    this.nodes.set(path, node)
    if (owner !== undefined) this.owned.getOrInsertComputed(owner, () => new Set()).add(path)
    return node
  }

  delete(path: string, node: KnownZnode): void {
    this.nodes.delete(path)
    this.values.release(node)
    if (node.owner === undefined) return
    const sessionPaths = this.owned.get(node.owner)!
    sessionPaths.delete(path)
    if (sessionPaths.size === 0) this.owned.delete(node.owner)
  }

  /** Keeps only the properties that are fixed for the lifetime of a znode. */
  forgetContents(node: KnownZnode): void {
    this.values.release(node)
    node.dataBytes = undefined
    node.version = undefined
    node.acl = undefined
    node.aversion = undefined
    node.gapCount = this.gapCount
  }
}
