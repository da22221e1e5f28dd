/* The Scan of a live tree: filters a sorted walk, and reads the values of the matches in batches. */

import { pipelined } from '../../support/pipelined.ts'
import { isAbsent, type Scan, type Znode, znodeOf } from '../source.ts'
import { BATCH_BYTES, BATCH_OPS } from './batches.ts'
import type { VisitedZnode, WalkParts } from './sorted-walk.ts'

interface ScanParts extends Pick<WalkParts, 'reader' | 'real'> {
  readonly walk: () => AsyncIterable<readonly VisitedZnode[]>
  /** Null if ACLs were not requested. */
  readonly aclOf: ((path: string) => Promise<bigint>) | null
  readonly unknownAcl: bigint
}

const VALUE_BATCHES_IN_FLIGHT = 4

const ZERO_STAT: Znode['stat'] = {
  czxid: 0n,
  mzxid: 0n,
  pzxid: 0n,
  ctime: 0n,
  mtime: 0n,
  ephemeralOwner: 0n,
  version: 0,
  cversion: 0,
  aversion: 0,
}

export function liveScan({ walk, reader, real, aclOf, unknownAcl }: ScanParts): Scan<Znode> {
  const owners = new Set<bigint>([0n])
  const znodeAt = ({ path, stat: lazy }: VisitedZnode, aclRef: bigint): Znode => {
    if (lazy === null) return znodeOf(path, ZERO_STAT, 0, 0, aclRef)
    const stat = lazy.full()
    if (stat.ephemeralOwner !== 0n) owners.add(stat.ephemeralOwner)
    return znodeOf(path, stat, stat.dataLength, stat.numChildren, aclRef)
  }
  async function* sorted(test: (node: Znode) => boolean): AsyncGenerator<readonly Znode[]> {
    for await (const batch of walk()) {
      const refs = aclOf === null ? null : await Promise.all(batch.map(({ path }) => aclOf(path)))
      yield batch.map((visited, i) => znodeAt(visited, refs?.[i] ?? unknownAcl)).filter((node) => test(node))
    }
  }
  return {
    sorted,
    async select(test) {
      const batches: (readonly Znode[])[] = []
      for await (const batch of sorted(test)) batches.push(batch)
      return batches.length === 0 ? 'missing' : batches.flat()
    },
    hasOwner: (id) => owners.has(id),
    path: (node) => node.path,
    owner: (node) => node.stat.ephemeralOwner,
    dataBytes: (node) => node.dataBytes ?? 0,
    mtime: (node) => node.stat.mtime,
    aclRef: (node) => node.aclRef,
    znode: (node) => node,
    async *values(nodes) {
      const read = ({ from, to }: Range) => reader.values(nodes.slice(from, to).map(({ path }) => real(path)))
      for await (const [{ from }, values] of pipelined(ranges(nodes), read, VALUE_BATCHES_IN_FLIGHT)) {
        for (const [i, data] of values.entries()) yield { index: from + i, bytes: isAbsent(data) ? null : data }
      }
    },
  }
}

interface Range {
  readonly from: number
  readonly to: number
}

/** Consecutive znodes whose values fit in one reply. */
function* ranges(nodes: readonly Znode[]): Generator<Range> {
  for (let from = 0; from < nodes.length; ) {
    let to = from + 1
    for (let bytes = nodes[from]!.dataBytes ?? 0; to < nodes.length && to - from < BATCH_OPS; to++) {
      bytes += nodes[to]!.dataBytes ?? 0
      if (bytes > BATCH_BYTES) break
    }
    yield { from, to }
    from = to
  }
}
