/* Collects the zxids and times in a snapshot's stats, by which its history is recognized. */

import type { Mark } from '../../../backup/format.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { type NodeRows, pathAt, STAT } from '../../../formats/snapshot/node.ts'
import { AclVersions } from './acl-versions.ts'

const MAX_OLDEST_MARKS = 16

/** A server sets the stat of this znode without a transaction, so that stat is ignored. */
const CONFIG_PATH = Buffer.from('/zookeeper/config')

/** Zxids are handled as pairs of 32-bit numbers here, because a BigInt per stat would dominate the run time. */
export class StatSummary {
  /** The highest counter in each epoch. */
  readonly counters = new Map<number, number>()
  readonly acls = new AclVersions()
  /** The latest ctime or mtime. */
  timeMs = 0
  /** The most bytes that the path and data of one znode occupy. */
  largest = 0
  /** The creations with the lowest zxids, in ascending order. */
  readonly #oldest: Mark[] = []
  /** A czxid must be below this to enter `#oldest`. */
  #oldestLimit = Number.POSITIVE_INFINITY
  #latest: Mark | undefined
  /** The zxid of `#latest`, the newest modification, as a number for fast comparison. */
  #latestOrder = 0

  add(rows: NodeRows, count: number): void {
    const { view, table } = rows
    const longAt = (at: number): number => view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4)
    for (let row = 0; row < count; row++) {
      const rowStart = row * ROW_WORDS
      const statAt = table[rowStart + ROW.aclAt]!
      this.largest = Math.max(this.largest, statAt - table[rowStart + ROW.at]!)
      if (table[rowStart + ROW.flags]! & NODE_FLAG.system && CONFIG_PATH.equals(pathAt(rows, row))) continue
      this.#noteZxid(view, statAt + STAT.czxid)
      this.#noteZxid(view, statAt + STAT.mzxid)
      this.#noteZxid(view, statAt + STAT.pzxid)
      const aversion = view.getInt32(statAt + STAT.aversion)
      if (aversion > 0) this.acls.add(pathAt(rows, row), aversion)
      this.timeMs = Math.max(this.timeMs, longAt(statAt + STAT.ctime), longAt(statAt + STAT.mtime))
      // Servers update quota statistics without a transaction, so system znodes supply no marks.
      if (table[rowStart + ROW.flags]! & NODE_FLAG.system) continue
      const czxid = longAt(statAt + STAT.czxid)
      const mzxid = longAt(statAt + STAT.mzxid)
      if (czxid > 0 && czxid < this.#oldestLimit) {
        this.#addOldest({ zxid: view.getBigInt64(statAt + STAT.czxid), timeMs: longAt(statAt + STAT.ctime) })
      }
      if (mzxid > this.#latestOrder) {
        this.#latestOrder = mzxid
        this.#latest = { zxid: view.getBigInt64(statAt + STAT.mzxid), timeMs: longAt(statAt + STAT.mtime) }
      }
    }
  }

  marks(): Mark[] {
    return this.#latest === undefined ? this.#oldest : [...this.#oldest, this.#latest]
  }

  #noteZxid(view: DataView, at: number): void {
    const epoch = view.getInt32(at)
    const counter = view.getUint32(at + 4)
    if (epoch >= 0 && counter > (this.counters.get(epoch) ?? -1)) this.counters.set(epoch, counter)
  }

  #addOldest(mark: Mark): void {
    const oldest = this.#oldest
    if (oldest.some(({ zxid }) => zxid === mark.zxid)) return
    oldest.splice(oldest.findLastIndex(({ zxid }) => zxid < mark.zxid) + 1, 0, mark)
    if (oldest.length > MAX_OLDEST_MARKS) this.#oldestLimit = Number(oldest.pop()!.zxid)
  }
}
