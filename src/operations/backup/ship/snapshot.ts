/* Checks a snapshot and describes it for a manifest, in the same read that stores it. */

import { statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { type Mark, type SnapshotEntry, type StoredObject, treeTag } from '../../../backup/format.ts'
import { snapshotSkipReason } from '../../../datadir/candidate-snapshot.ts'
import { snapshotFile } from '../../../datadir/data-files.ts'
import { readSnapshot, type SnapshotDone } from '../../../datadir/read/read-snapshot.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { isIntactSnapshot, snapshotEndFindings } from '../../../formats/snapshot/end-findings.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { type NodeRows, pathAt, STAT } from '../../../formats/snapshot/node.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { FIELD, OP } from '../../../formats/txnlog/ops.ts'
import { ANY_JUTE_MAXBUFFER, type RecordBatch } from '../../../formats/txnlog/scan.ts'
import { counterOf } from '../../../formats/zxid.ts'
import { openSource } from '../../../io/byte-source.ts'
import { ascending, maxOf } from '../../../support/bigint.ts'
import { ignoreCodes, ignoreMissing } from '../../../support/errors.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { sha256 } from '../../../support/sha256.ts'
import type { Source, SourceFile } from '../source/source.ts'
import { openLog } from './records.ts'

const OLDEST_ZNODES = 16
const LATEST_EPOCHS = 8
/** The last bytes of a snapshot, compressed with gzip or not, contain checksums of its whole content. */
const TRAILER_BYTES = 128
/** A server sets the stat of this znode without a transaction. */
const CONFIG = Buffer.from('/zookeeper/config')

export type SnapshotFacts = Omit<SnapshotEntry, keyof StoredObject> & Pick<StoredObject, 'largest'>

export type Examined = { readonly facts: SnapshotFacts } | { readonly problem: string } | 'purged'

/** Identifies the content of a snapshot without reading all of it. Returns undefined if it has been purged. */
export async function contentHashOf(source: Source, snapshot: SourceFile): Promise<string | undefined> {
  const file = await source.open(snapshot)
  return file && trailerHash(file).catch(ignoreMissing(file))
}

async function trailerHash(file: string): Promise<string> {
  const handle = await open(file)
  try {
    const { size } = await handle.stat()
    const { buffer } = await handle.read(Buffer.alloc(TRAILER_BYTES), { position: Math.max(0, size - TRAILER_BYTES) })
    return sha256(`${size} ${buffer.toString('hex')}`).slice(0, 16)
  } finally {
    await handle.close()
  }
}

/** Passes the uncompressed bytes to `copy`. They are valid only if the result has `facts`. */
export async function examine(
  source: Source,
  snapshot: SourceFile,
  context: TaskContext,
  copy?: (bytes: Uint8Array) => Promise<void>,
): Promise<Examined> {
  const file = await source.open(snapshot)
  if (file === undefined) return 'purged'
  const named = snapshotFile(file)
  // This check reads five bytes, and avoids a full read of a snapshot that is still being written.
  if (named.namedForm === 'none' && snapshotSkipReason(named)?.how === 'skips') {
    return { problem: 'the file is incomplete' }
  }

  const input = await openSource(file, context.signal).catch(ignoreCodes('input.missing'))
  if (input === undefined) return 'purged'
  const read = async (into: Uint8Array): Promise<number> => {
    const count = await input.read(into)
    await copy?.(into.subarray(0, count))
    return count
  }

  const stats = new StatSummary()
  let done: SnapshotDone | undefined
  const options = { ...context, juteMaxbuffer: ANY_JUTE_MAXBUFFER, digest: true }
  for await (const part of readSnapshot({ ...named, file: snapshot.name, open: () => ({ ...input, read }) }, options)) {
    if (part.kind === 'nodes') stats.add(part, part.count)
    else if (part.kind === 'end') done = part
  }

  const { end, broken } = done!
  if (broken !== null || !isIntactSnapshot(end)) {
    const findings = snapshotEndFindings(end, {
      file,
      nameZxid: null,
      lastPath: undefined,
      broken: broken?.message ?? null,
    })
    return { problem: findings[0]?.message ?? 'the file is damaged' }
  }
  const { zxid } = snapshot
  const lastZxid = end.trailer!.digest?.zxid ?? (await stats.acls.lastChange(source, zxid, context.signal))
  return { facts: factsOf({ file, zxid, lastZxid }, end, stats) }
}

interface IntactSnapshot {
  readonly file: string
  readonly zxid: bigint
  /** The zxid of its digest or, without one, of the last ACL change that it may contain. */
  readonly lastZxid: bigint
}

function factsOf(
  { file, zxid, lastZxid }: IntactSnapshot,
  end: SnapshotDone['end'],
  stats: StatSummary,
): SnapshotFacts {
  const highest = [...stats.counters]
    .map(([epoch, counter]) => (BigInt(epoch) << 32n) + BigInt(counter))
    .sort(ascending)
  const stored = end.trailer!.digest
  const endZxid = [lastZxid, ...highest].reduce(maxOf, zxid)
  const tree = [end.summary.digest, end.summary.asciiDigest].find((digest) => digest === stored?.value)
  return {
    zxid,
    endZxid,
    exact: endZxid === zxid || (stored?.zxid === endZxid && tree !== undefined),
    timeMs: stats.timeMs,
    writtenMs: Math.max(stats.timeMs, Math.ceil(statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Date.now())),
    znodes: end.nodes,
    largest: stats.largest,
    tree: treeTag(tree ?? end.summary.digest),
    applied: highest
      .filter((applied) => counterOf(applied) > 0n)
      .slice(-LATEST_EPOCHS)
      .map((applied) => ({ zxid: applied })),
    marks: stats.marks(),
  }
}

/** Zxids are handled as pairs of 32-bit numbers here, because a BigInt per stat would dominate the run time. */
class StatSummary {
  /** The highest counter in each epoch. */
  readonly counters = new Map<number, number>()
  readonly acls = new AclVersions()
  timeMs = 0
  largest = 0
  readonly #oldest: Mark[] = []
  #oldestLimit = Number.POSITIVE_INFINITY
  #latest: Mark | undefined
  #latestOrder = 0

  add(rows: NodeRows, count: number): void {
    const { view, table } = rows
    const long = (at: number): number => view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4)
    for (let row = 0; row < count; row++) {
      const words = row * ROW_WORDS
      const stat = table[words + ROW.aclAt]!
      this.largest = Math.max(this.largest, stat - table[words + ROW.at]!)
      if (table[words + ROW.flags]! & NODE_FLAG.system && CONFIG.equals(pathAt(rows, row))) continue
      this.#note(view, stat + STAT.czxid)
      this.#note(view, stat + STAT.mzxid)
      this.#note(view, stat + STAT.pzxid)
      const aversion = view.getInt32(stat + STAT.aversion)
      if (aversion > 0) this.acls.add(pathAt(rows, row), aversion)
      this.timeMs = Math.max(this.timeMs, long(stat + STAT.ctime), long(stat + STAT.mtime))
      // Servers update quota statistics without a transaction.
      if (table[words + ROW.flags]! & NODE_FLAG.system) continue
      const created = long(stat + STAT.czxid)
      const modified = long(stat + STAT.mzxid)
      if (created > 0 && created < this.#oldestLimit) {
        this.#addOldest({ zxid: view.getBigInt64(stat + STAT.czxid), timeMs: long(stat + STAT.ctime) })
      }
      if (modified > this.#latestOrder) {
        this.#latestOrder = modified
        this.#latest = { zxid: view.getBigInt64(stat + STAT.mzxid), timeMs: long(stat + STAT.mtime) }
      }
    }
  }

  marks(): Mark[] {
    return this.#latest === undefined ? this.#oldest : [...this.#oldest, this.#latest]
  }

  #note(view: DataView, at: number): void {
    const epoch = view.getInt32(at)
    const counter = view.getUint32(at + 4)
    if (epoch >= 0 && counter > (this.counters.get(epoch) ?? -1)) this.counters.set(epoch, counter)
  }

  #addOldest(mark: Mark): void {
    const oldest = this.#oldest
    if (oldest.some(({ zxid }) => zxid === mark.zxid)) return
    oldest.splice(oldest.findLastIndex(({ zxid }) => zxid < mark.zxid) + 1, 0, mark)
    if (oldest.length > OLDEST_ZNODES) this.#oldestLimit = Number(oldest.pop()!.zxid)
  }
}

/** Limits memory use. Once the limit is reached, every unlisted znode is treated as changed. */
const MAX_PATHS = 50_000
const NO_ZXID = 1n << 63n

const keyOf = (path: Uint8Array): string => Buffer.from(path).toString('latin1')

/**
 * The nonzero ACL versions in a snapshot. An ACL change leaves no zxid in a stat, so without a digest, the logs are
 * needed to detect one in a fuzzy snapshot.
 */
class AclVersions {
  readonly #versions = new Map<string, number>()

  add(path: Uint8Array, version: number): void {
    if (this.#versions.size < MAX_PATHS) this.#versions.set(keyOf(path), version)
  }

  /** The zxid of the last ACL change that the snapshot at `zxid` may contain, or `zxid` if there is no later change. */
  async lastChange(source: Source, zxid: bigint, signal: AbortSignal): Promise<bigint> {
    if (this.#versions.size === 0) return zxid
    const { logs, snapshots } = await source.list()
    // A server writes one snapshot at a time.
    const limit = snapshots.find((next) => next.zxid > zxid)?.zxid ?? NO_ZXID
    const files = logs.filter((log, i) => log.zxid <= limit && (logs[i + 1]?.zxid ?? NO_ZXID) > zxid + 1n)
    const kernel = createKernel()
    let last = zxid
    for (const file of files) {
      const log = await openLog(source, file, kernel, signal)
      try {
        for await (const batch of log?.read() ?? []) {
          last = this.#lastChangeIn(batch, last, limit)
        }
      } finally {
        log?.close()
      }
    }
    return last
  }

  /** The last ACL change after `afterZxid` and up to `limit` that the snapshot may contain, or else `afterZxid`. */
  #lastChangeIn(batch: RecordBatch, afterZxid: bigint, limit: bigint): bigint {
    const unlisted = this.#versions.size < MAX_PATHS ? 0 : Number.POSITIVE_INFINITY
    let last = afterZxid
    for (let row = 0; row < batch.count; row++) {
      if (batch.view.getInt32(batch.table[2 * row]! + FIELD.type) !== OP.setACL) continue
      const { header, body } = txnAt(batch, row)
      if (body.kind !== 'setACL' || body.path === null) continue
      if (header.zxid <= last || header.zxid > limit) continue
      if (body.version <= (this.#versions.get(keyOf(body.path)) ?? unlisted)) last = header.zxid
    }
    return last
  }
}
