/* Checks a snapshot and describes it for a manifest, in the same read that stores it. */

import { statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { type SnapshotEntry, type StoredObject, treeTag } from '../../../backup/format.ts'
import { snapshotSkipReason } from '../../../datadir/candidate-snapshot.ts'
import { snapshotFile } from '../../../datadir/data-files.ts'
import { readSnapshot, type SnapshotDone } from '../../../datadir/read/read-snapshot.ts'
import { isIntactSnapshot, snapshotEndFindings } from '../../../formats/snapshot/end-findings.ts'
import { ANY_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { counterOf } from '../../../formats/zxid.ts'
import { openSource } from '../../../io/byte-source.ts'
import { ascending, maxOf } from '../../../support/bigint.ts'
import { ignoreCodes, ignoreMissing } from '../../../support/errors.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { sha256 } from '../../../support/sha256.ts'
import type { Source, SourceFile } from '../source/source.ts'
import { StatSummary } from './stat-summary.ts'

/** The number of epochs for which a manifest records the last zxid that the snapshot contains. */
const LATEST_EPOCHS = 8
/** The last bytes of a snapshot, compressed with gzip or not, contain checksums of its whole content. */
const TRAILER_BYTES = 128

export type SnapshotFacts = Omit<SnapshotEntry, keyof StoredObject> & Pick<StoredObject, 'largest'>

export type Examined = { readonly facts: SnapshotFacts } | { readonly problem: string } | 'purged'

/** Identifies the content of a snapshot without reading all of it. Returns undefined if it has been purged. */
export async function contentHashOf(source: Source, snapshot: SourceFile): Promise<string | undefined> {
  const file = await source.open(snapshot)
  return file === undefined ? undefined : trailerHash(file).catch(ignoreMissing(file))
}

async function trailerHash(file: string): Promise<string> {
  await using handle = await open(file)
  const { size } = await handle.stat()
  const { buffer } = await handle.read(Buffer.alloc(TRAILER_BYTES), { position: Math.max(0, size - TRAILER_BYTES) })
  return sha256(`${size} ${buffer.toString('hex')}`).slice(0, 16)
}

/**
 * Reads a snapshot, and returns its facts, its damage, or `purged` if the file is gone. `copy` receives the
 * uncompressed bytes, which are valid only if the result has `facts`.
 */
export async function examine(
  source: Source,
  snapshot: SourceFile,
  context: TaskContext,
  copy?: (bytes: Uint8Array) => Promise<void>,
): Promise<Examined> {
  const file = await source.open(snapshot)
  if (file === undefined) return 'purged'
  const namedFile = snapshotFile(file)
  // This check reads five bytes, and avoids a full read of a snapshot that is still being written.
  if (namedFile.namedForm === 'none' && snapshotSkipReason(namedFile)?.how === 'skips') {
    return { problem: 'the file is incomplete' }
  }

  const input = await openSource(file, context.signal).catch(ignoreCodes('input.missing'))
  if (input === undefined) return 'purged'
  const readAndCopy = async (into: Uint8Array): Promise<number> => {
    const count = await input.read(into)
    await copy?.(into.subarray(0, count))
    return count
  }

  const stats = new StatSummary()
  let lastPart: SnapshotDone | undefined
  const options = { ...context, juteMaxbuffer: ANY_JUTE_MAXBUFFER, digest: true }
  for await (const part of readSnapshot(
    { ...namedFile, file: snapshot.name, open: () => ({ ...input, read: readAndCopy }) },
    options,
  )) {
    if (part.kind === 'nodes') stats.add(part, part.count)
    else if (part.kind === 'end') lastPart = part
  }

  const { end, broken } = lastPart!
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
  return { facts: describeSnapshot({ file, zxid, lastZxid }, end, stats) }
}

interface IntactSnapshot {
  readonly file: string
  readonly zxid: bigint
  /** The zxid of its digest or, without one, of the last ACL change that it may contain. */
  readonly lastZxid: bigint
}

function describeSnapshot(
  { file, zxid, lastZxid }: IntactSnapshot,
  end: SnapshotDone['end'],
  stats: StatSummary,
): SnapshotFacts {
  const lastZxidsOfEpochs = [...stats.counters]
    .map(([epoch, counter]) => (BigInt(epoch) << 32n) + BigInt(counter))
    .sort(ascending)
  const storedDigest = end.trailer!.digest
  const endZxid = [lastZxid, ...lastZxidsOfEpochs].reduce(maxOf, zxid)
  const matchingDigest = [end.summary.digest, end.summary.asciiDigest].find((digest) => digest === storedDigest?.value)
  return {
    zxid,
    endZxid,
    // A snapshot is not fuzzy if nothing changed while it was written, or if its tree matches the digest at `endZxid`.
    exact: endZxid === zxid || (storedDigest?.zxid === endZxid && matchingDigest !== undefined),
    timeMs: stats.timeMs,
    writtenMs: Math.max(stats.timeMs, Math.ceil(statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Date.now())),
    znodes: end.nodes,
    largest: stats.largest,
    tree: treeTag(matchingDigest ?? end.summary.digest),
    applied: lastZxidsOfEpochs
      .filter((applied) => counterOf(applied) > 0n)
      .slice(-LATEST_EPOCHS)
      .map((applied) => ({ zxid: applied })),
    marks: stats.marks(),
  }
}
