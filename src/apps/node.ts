/* Navigation in a loaded subtree of znodes, and helpers for matching and sorting their names. */

import { nodeKind } from '../formats/snapshot/node.ts'
import { ascending } from '../support/bigint.ts'
import { distinctBy } from '../support/group.ts'
import { childPath } from '../support/znode-path.ts'
import { levelsOf, type TreeShape, type Znode } from '../znodes/source.ts'

export interface Size {
  readonly nodes: number
  readonly dataBytes: number
}

/** A tree shape and the lookup indexes that its nodes share. */
export interface Subtree {
  readonly shape: TreeShape
  /** Child numbers by name, for the directories in which a child was looked up. */
  readonly indexes: Map<number, ReadonlyMap<string, number>>
  /** The siblings of the subtree's root that were loaded, by name. */
  readonly siblings: ReadonlyMap<string, TreeNode>
}

/** A znode of a loaded subtree. Everything except its value is available synchronously. */
export class TreeNode {
  /**
   * The index of the znode in the shape. Znodes are numbered level by level, so the children of znode N are those from
   * `firsts[N]` up to, but excluding, `firsts[N + 1]`.
   */
  readonly number: number
  private readonly subtree: Subtree
  private cachedPath: string | undefined
  private cachedName: string | undefined

  constructor(subtree: Subtree, number: number) {
    this.subtree = subtree
    this.number = number
  }

  get path(): string {
    this.cachedPath ??= this.subtree.shape.path(this.number)
    return this.cachedPath
  }

  get name(): string {
    // Copying a short name is much cheaper than accessing its ArrayBuffer, as textOf does.
    this.cachedName ??= Buffer.from(this.subtree.shape.name(this.number)).toString()
    return this.cachedName
  }

  /** Null if the znode is unreadable, or if a live survey has skipped its stat. */
  get znode(): Znode | null {
    return this.subtree.shape.znode(this.number)
  }

  /** The number of children ever created. Null if `znode` is null. */
  get creates(): number | null {
    return this.subtree.shape.creates(this.number)
  }

  /** The shape marks an unreadable znode with a null owner. */
  get unreadable(): boolean {
    return this.subtree.shape.owner(this.number) === null
  }

  /** The owner of an ephemeral znode; otherwise null. */
  get session(): bigint | null {
    const owner = this.subtree.shape.owner(this.number)
    return owner !== null && nodeKind(owner) === 'ephemeral' ? owner : null
  }

  get dataBytes(): number {
    return this.subtree.shape.dataBytes(this.number)
  }

  /** The number of children that were loaded. */
  get childCount(): number {
    const { firsts } = this.subtree.shape
    return firsts[this.number + 1]! - firsts[this.number]!
  }

  /** Undefined for the root of the subtree. */
  get parent(): TreeNode | undefined {
    const { root, firsts } = this.subtree.shape
    if (this.number === root) return undefined
    // A binary search finds the parent: the last znode whose children start at or before this one.
    let low = root
    let high = this.number - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (firsts[middle]! <= this.number) low = middle
      else high = middle - 1
    }
    return new TreeNode(this.subtree, low)
  }

  /** In no particular order. */
  *children(): Generator<TreeNode> {
    const { firsts } = this.subtree.shape
    for (let i = firsts[this.number]!; i < firsts[this.number + 1]!; i++) yield new TreeNode(this.subtree, i)
  }

  /** Allocates no object per child. `name` is valid only during the call; `childNumber` is for `childAt`. */
  eachChildName(visit: (name: Uint8Array, childNumber: number) => void): void {
    const { shape } = this.subtree
    for (let i = shape.firsts[this.number]!; i < shape.firsts[this.number + 1]!; i++) visit(shape.name(i), i)
  }

  childAt(childNumber: number): TreeNode {
    return new TreeNode(this.subtree, childNumber)
  }

  sortedChildren(): TreeNode[] {
    return [...this.children()].sort((a, b) => ascending(a.name, b.name))
  }

  /** Sorted. */
  childNames(): string[] {
    return this.sortedChildren().map(({ name }) => name)
  }

  hasEphemeralChild(): boolean {
    return this.someChild(({ session }) => session !== null)
  }

  someChild(test: (child: TreeNode) => boolean): boolean {
    for (const child of this.children()) if (test(child)) return true
    return false
  }

  child(name: string): TreeNode | undefined {
    const { indexes } = this.subtree
    const buildIndex = (): Map<string, number> =>
      new Map([...this.children()].map((child) => [child.name, child.number]))
    const index = indexes.getOrInsertComputed(this.number, buildIndex)
    const number = index.get(name)
    return number === undefined ? undefined : new TreeNode(this.subtree, number)
  }

  /** Returns the children with these names, omitting any that do not exist. */
  childrenNamed(names: readonly string[]): TreeNode[] {
    return names.flatMap((name) => this.child(name) ?? [])
  }

  /** Whether all of these children exist. */
  has(...names: readonly string[]): boolean {
    return names.every((name) => this.child(name) !== undefined)
  }

  sibling(name: string): TreeNode | undefined {
    const { parent } = this
    return parent === undefined ? this.subtree.siblings.get(name) : parent.child(name)
  }

  /** The path of a descendant, which need not exist or be loaded. */
  below(relative: string): string {
    return childPath(this.path, relative)
  }

  /** Includes all loaded descendants. */
  size(): Size {
    const { shape } = this.subtree
    let nodes = 0
    let dataBytes = 0
    for (const { from, to } of levelsOf({ root: this.number, firsts: shape.firsts })) {
      nodes += to - from
      dataBytes += sumBytes(shape, from, to)
    }
    return { nodes, dataBytes }
  }
}

export type Picked<Name extends string> = Readonly<Partial<Record<Name, TreeNode>>>

/** Finds children with ASCII names in one pass. Unlike `child`, it keeps no index, which suits thousands of small directories. */
export function childPicker<const Name extends string>(names: readonly Name[]): (directory: TreeNode) => Picked<Name> {
  const namesByLength: Name[][] = []
  for (const name of names) {
    namesByLength[name.length] ??= []
    namesByLength[name.length]!.push(name)
  }
  return (directory) => {
    const children: Partial<Record<Name, TreeNode>> = {}
    directory.eachChildName((bytes, childNumber) => {
      const candidates = namesByLength[bytes.length]
      if (candidates === undefined) return
      for (const name of candidates) if (hasPrefix(bytes, name)) children[name] = directory.childAt(childNumber)
    })
    return children
  }
}

/** Each character of `prefix` stands for one byte. */
export function hasPrefix(bytes: Uint8Array, prefix: string): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix.charCodeAt(i)) return false
  return true
}

function sumBytes(shape: TreeShape, from: number, to: number): number {
  let sum = 0
  for (let i = from; i < to; i++) sum += shape.dataBytes(i)
  return sum
}

export function distinctNodes(nodes: readonly TreeNode[]): TreeNode[] {
  return distinctBy(nodes, ({ number }) => number)
}
