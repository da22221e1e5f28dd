/*
 * Reads the shape of a live subtree: its paths and stats, without values. Znodes are numbered level by level, so the
 * children of znode n have the consecutive numbers from `firsts[n]` up to `firsts[n + 1]`.
 */

import { pipelined } from '../../support/pipelined.ts'
import { baseName, childPath } from '../../support/znode-path.ts'
import { childCreateCount, type Skip, type TreeShape, type Znode, znodeOf } from '../source.ts'
import { BATCH_OPS } from './batches.ts'
import { type BatchStat, type Pending, readBatch } from './shape-batch.ts'
import { BATCHES_IN_FLIGHT, batchesOf } from './slices.ts'
import type { VisitedZnode, WalkParts } from './sorted-walk.ts'

export interface ShapeParts extends WalkParts {
  readonly unknownAcl: bigint
  /** Called for each znode, with the number read so far. */
  readonly onZnode: (znode: Pick<VisitedZnode, 'path' | 'stat'>, count: number) => void
}

/** Null if the znode is unreadable, and undefined if its stat was skipped. */
type ShapeZnode = Znode | null | undefined

/** Reads level by level. Znodes that are deleted in the meantime are omitted. */
export async function liveShape(parts: ShapeParts, start: string, skip: Skip): Promise<TreeShape | 'missing'> {
  const { limiter, unknownAcl, onZnode } = parts
  const shape = new ShapeBuilder()
  let nextLevel: Pending[] = [{ path: start, parent: 0, isNameOnly: false }]

  function addZnode({ path, parent }: Pending, lazyStat: BatchStat, names: readonly string[]): void {
    if (lazyStat === 'missing') return
    if (lazyStat === undefined) {
      shape.add(path, parent, undefined)
      return
    }

    const stat = lazyStat === 'unreadable' ? null : lazyStat
    const znodeNumber = shape.add(path, parent, toZnode(path, stat, unknownAcl))
    onZnode({ path, stat }, shape.size)
    queueChildren(znodeNumber, path, names)
  }

  function queueChildren(parent: number, parentPath: string, names: readonly string[]): void {
    for (const name of names) {
      const path = childPath(parentPath, name)
      // `skip` returns true to omit a subtree, 'stat' to keep only the name, and false to read the znode.
      const skipMode = skip(path, names)
      if (skipMode !== true) nextLevel.push({ path, parent, isNameOnly: skipMode === 'stat' })
    }
  }

  while (nextLevel.length > 0) {
    const batches = batchesOf(nextLevel, Math.min(BATCH_OPS, limiter.batchSize))
    nextLevel = []
    const results = pipelined(batches, ({ batch }) => readBatch(parts, batch), BATCHES_IN_FLIGHT)
    for await (const [{ batch }, { stats, lists }] of results) {
      for (const [i, pending] of batch.entries()) addZnode(pending, stats[i], lists.get(i) ?? [])
    }
  }

  return shape.size === 0 ? 'missing' : shape.finish()
}

function toZnode(path: string, lazyStat: VisitedZnode['stat'], aclRef: bigint): Znode | null {
  if (lazyStat === null) return null
  const stat = lazyStat.full()
  return znodeOf(path, stat, stat.dataLength, stat.numChildren, aclRef)
}

/** Numbers the znodes, which must be added level by level, and in the order of their parents. */
class ShapeBuilder {
  private readonly paths: string[] = []
  private readonly znodes: ShapeZnode[] = []
  /** The number of the first child of each znode. The root is 0, so its children begin at 1. */
  private readonly firsts = [1]

  get size(): number {
    return this.paths.length
  }

  /** Returns the number of the new znode. */
  add(path: string, parent: number, znode: ShapeZnode): number {
    const znodeNumber = this.size
    // The first child of `parent` starts its range. The childless znodes before `parent` get empty ranges.
    while (this.firsts.length <= parent) this.firsts.push(znodeNumber)
    this.paths.push(path)
    this.znodes.push(znode)
    return znodeNumber
  }

  finish(): TreeShape {
    const { paths, znodes, firsts } = this
    // The remaining znodes have no children. One extra entry ends the range of the last znode.
    while (firsts.length <= paths.length) firsts.push(paths.length)
    return {
      root: 0,
      firsts,
      path: (znodeNumber) => paths[znodeNumber]!,
      name: (znodeNumber) => Buffer.from(baseName(paths[znodeNumber]!)),
      dataBytes: (znodeNumber) => znodes[znodeNumber]?.dataBytes ?? 0,
      // The owner of an unreadable znode is unknown (null). A znode whose stat was skipped counts as persistent (0).
      owner: (znodeNumber) => (znodes[znodeNumber] === null ? null : (znodes[znodeNumber]?.stat.ephemeralOwner ?? 0n)),
      znode: (znodeNumber) => znodes[znodeNumber] ?? null,
      creates: (znodeNumber) => (znodes[znodeNumber] ? childCreateCount(znodes[znodeNumber]) : null),
    }
  }
}
