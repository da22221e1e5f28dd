/*
 * snapshot convert:
 *
 * 1. The snapshot is verified. A damaged snapshot is rejected, as is a replayed tree with a digest mismatch or a gap.
 * 2. It is read again to count exactly the znodes, sessions and bytes that are removed.
 * 3. It is written with the compression and blocks of the target release line, read back and compared with the plan.
 *    Only then does the new directory get its final name.
 *
 * The input is never modified. Stats are copied unchanged, including the counters of parents that lose children.
 */

import { join } from 'node:path'
import { snapshotFile } from '../../../datadir/data-files.ts'
import { directoryChange, removalOf } from '../../../datadir/directory-change.ts'
import { makeSnapshotName } from '../../../datadir/names.ts'
import { accessOf, fillDirectory } from '../../../datadir/new-directory.ts'
import { examineSnapshot, type VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import { damageError, requireIntact } from '../../../datadir/read/intact-snapshot.ts'
import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { snapshotZxid } from '../../../datadir/read/snapshot-zxid.ts'
import { usableSnapshot } from '../../../datadir/read/usable-snapshot.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { compressPieces, SUFFIX } from '../../../datadir/write/compress.ts'
import { minorOf, releaseRefusal } from '../../../datadir/write/target.ts'
import { verifyWritten } from '../../../datadir/write/verify-written.ts'
import type { SnapshotHeader } from '../../../formats/snapshot/header.ts'
import { createSnapshotKernel } from '../../../formats/snapshot/kernel/create.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, nodeIndex } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { iterateSessions, SESSION_BYTES, sessionTable } from '../../../formats/snapshot/sessions.ts'
import { type SnapshotBlocks, snapshotWriter } from '../../../formats/snapshot/writer.ts'
import { openInput, type TreeLocation } from '../../../input/open.ts'
import type { Compression } from '../../../io/decompress.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import {
  type Change,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import { type BlockPlan, blockPlan, blocksOf } from './blocks.ts'
import { countSelection, type Selection, type SelectionCounts, type Selector, selector } from './selection.ts'

/** `blocks` gets the digest of the written znodes. Each chunk is valid until the next is requested. Throws `input.*`. */
async function* convertedBytes(
  snapshot: ReadableSnapshot,
  selection: Selection,
  blocks: (digest: bigint) => SnapshotBlocks,
  options: ReadSnapshotOptions,
): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  const writer = snapshotWriter(createSnapshotKernel(), (piece) => pieces.push(piece))
  const gather = keptNodeCollector(selector(selection))
  let header: SnapshotHeader | undefined
  let sessions = sessionTable(new Uint8Array())
  for await (const part of readSnapshot(snapshot, options)) {
    if (part.kind === 'header') {
      header = part.header
    } else if (part.kind === 'sessions') {
      sessions = selection.dropSessions ? sessions : part.sessions
    } else if (part.kind === 'acls') {
      const acls = [...part.acls.refs()].map((ref) => [ref, part.acls.list(ref)!] as const)
      const start = { sessions: iterateSessions(sessions), sessionCount: sessions.count, acls }
      writer.begin({ ...start, ...(header === undefined ? {} : { header }) })
    } else if (part.kind === 'nodes') {
      const kept = gather(part)
      if (kept.length > 0) writer.rawNodes(kept)
    } else {
      requireIntact(part, snapshot.file)
      writer.end(blocks(writer.digest()))
    }
    yield* pieces.splice(0)
  }
}

/** Returns a function that concatenates the kept znodes of a batch. Its result is valid until the next call. */
function keptNodeCollector(selector: Selector): (batch: NodeBatch) => Uint8Array {
  let gathered = new Uint8Array()
  return (batch) => {
    const { bytes, table, count } = batch
    const end = (row: number) => table[row * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES
    const all = bytes.subarray(nodeIndex(batch, 0), end(count - 1))
    if (!selector.selects) return all
    // Batch sizes vary slightly, so spare capacity avoids frequent reallocation.
    if (gathered.length < all.length) gathered = new Uint8Array(2 * all.length)
    let used = 0
    for (let row = 0; row < count; row++) {
      const first = row
      while (row < count && selector.keeps(batch, row)) row++
      if (row === first) continue
      const run = bytes.subarray(nodeIndex(batch, first), end(row - 1))
      gathered.set(run, used)
      used += run.length
    }
    return gathered.subarray(0, used)
  }
}

/** For a directory, the latest tree is used unless a point in time is specified. */
export interface ConvertOptions extends ReadSnapshotOptions, TreeLocation {
  readonly output: string
  /** Defaults to the compression of the input. */
  readonly compression?: Compression | undefined
  /** The target release line. Defaults to the one that wrote the input. */
  readonly zookeeper?: string | undefined
  readonly keep: readonly string[]
  readonly prune: readonly string[]
  readonly sessions: 'keep' | 'drop'
}

/** Throws `input.*` if the snapshot is missing, unreadable or damaged, and `usage` for incompatible options. */
export async function planConvert(options: ConvertOptions): Promise<Change> {
  const { output, zookeeper, sessions } = options
  const selection: Selection = { ...options, dropSessions: sessions === 'drop' }
  const minor = zookeeper === undefined ? undefined : minorOf(zookeeper)
  selector(selection)
  await spoolStdin([options.location ?? ''], options.signal)
  const { snapshot, logs, reach, findings } = await usableSnapshot(
    await openInput({ ...options, mayLackLogs: true }, 'tree'),
  )
  const { result: original, isIntact } = await examineSnapshot(snapshot, { ...options, digest: true })
  // A digest mismatch also counts as damage, although servers load such a snapshot.
  if (!isIntact || original.verdict === 'damaged') throw damageError(original.file, original.findings)
  // A replayed tree inherits the compression of its base snapshot.
  const form = snapshot.open === undefined ? original.compression : (snapshotFile(snapshot.file).namedForm ?? 'none')
  const compression = options.compression ?? form
  if (compression !== 'none' && minor !== undefined && minor < 6) {
    throw new ZkopsError('usage', `ZooKeeper ${zookeeper} cannot read compressed snapshots (added in 3.6)`, {
      hint: 'Add --compression none.',
    })
  }
  const zxid = snapshotZxid(original)
  const census = await countSelection(snapshot, selection, options)
  const blocks = blockPlan({ original, block: census.block, minor, omitsZnodes: census.removed > 0 })
  const name = makeSnapshotName(zxid, SUFFIX[compression])
  const kept = sessions === 'drop' ? 0 : original.sessions
  const plan = makePlan({
    kind: 'snapshot convert',
    base: { snapshot: snapshot.file, logs, zxid, nodes: original.nodes, fuzzy: original.fuzzy },
    steps: [reversibleStep('write', join(output, name), detailOf(census, blocks, original, kept, minor))],
    loses: { ...LOSES_NOTHING, ...reach.loses, znodes: census.removedZnodes, bytes: census.removedBytes },
    undo: `The input snapshot is not changed; ${removalOf(output)}.`,
  })
  const refused = (await refusalOf(options, census, findings)) ?? reach.refusal ?? null
  if (refused !== null) return refusedChange(plan, refused, findings)
  const planned = { output, sizes: [census.keptBytes + SESSION_BYTES * kept], isCompressed: compression !== 'none' }
  const note = `${output} is not a data directory: a server loads ${name} only from the version-2 directory in its dataDir`
  return directoryChange(withNotes(plan, [note]), findings, planned, async () => {
    const pieces = convertedBytes(snapshot, selection, (digest) => blocksOf(blocks, census.block, digest), options)
    return fillDirectory(options, accessOf([snapshot.file, ...logs]), async (directory) => {
      await directory.write(name, async (write) => {
        for await (const piece of compressPieces(pieces, compression)) await write(piece)
      })
      const isAsPlanned = ({ nodes, sessions, nameZxid, digest }: VerifySnapshotResult) =>
        nodes === census.nodes && sessions === kept && nameZxid === zxid && digest?.match !== false
      return verifyWritten(join(directory.temporary, name), isAsPlanned, options)
    })
  })
}

async function refusalOf(
  { output, zookeeper }: ConvertOptions,
  { unmatchedPath, keptByKind }: SelectionCounts,
  findings: readonly Finding[],
): Promise<Refusal | null> {
  const blocked = await targetRefusal(output)
  if (blocked !== undefined) return blocked
  if (unmatchedPath !== undefined) {
    const path = unmatchedPath || '/'
    return refusal('no-such-znode', `the snapshot has no znode ${path}`, { path })
  }
  const firstError = findings.find(({ severity }) => severity === 'error')
  if (firstError !== undefined) {
    const why = `the tree at that point in time is unknown: ${firstError.message}`
    return refusal('not-proved', why, { finding: firstError.code, file: firstError.file ?? null })
  }
  return releaseRefusal(zookeeper, { containers: keptByKind.container, ttls: keptByKind.ttl })
}

const DIGESTS = {
  computed: 'with a recomputed digest',
  given: 'with its digest',
  none: 'without a digest',
} as const

function detailOf(
  { nodes, removed, keptByKind }: SelectionCounts,
  blocks: BlockPlan,
  original: VerifySnapshotResult,
  kept: number,
  minor: number | undefined,
): string {
  const parts = [
    `${nodes} znodes, ${plural(kept, 'session')}, ${DIGESTS[blocks.digest]}`,
    original.fuzzy === null
      ? ''
      : `fuzzy up to ${hex64(original.fuzzy.toZxid)}, like the input: it needs the logs that follow it`,
    removed === 0 ? '' : `${removed} znodes are omitted: the digests in later logs will not match this tree`,
    original.sessions > kept ? `${original.sessions} sessions and their ephemeral znodes are omitted` : '',
    keptByKind.ttl > 0 && minor !== undefined
      ? `${keptByKind.ttl} TTL znodes need zookeeper.extendedTypesEnabled=true on the servers`
      : '',
  ]
  return parts.filter((part) => part !== '').join('; ')
}
