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
import { examineSnapshot, type VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import { damageError } from '../../../datadir/read/intact-snapshot.ts'
import type { ReadableSnapshot, ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { snapshotZxid } from '../../../datadir/read/snapshot-zxid.ts'
import { type UsableSnapshot, usableSnapshot } from '../../../datadir/read/usable-snapshot.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { SUFFIX } from '../../../datadir/write/compress.ts'
import { minorOf, releaseRefusal, SINCE_MINOR } from '../../../datadir/write/target.ts'
import { SESSION_BYTES } from '../../../formats/snapshot/sessions.ts'
import { openInput, type TreeLocation } from '../../../input/open.ts'
import type { Compression } from '../../../io/decompress.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import {
  type Change,
  LOSES_NOTHING,
  makePlan,
  type Plan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import { type BlockPlan, blockPlan } from './blocks.ts'
import { countSelection, type SelectionCounts } from './count-selection.ts'
import { type Selection, selector } from './selection.ts'
import { type Conversion, writeConverted } from './write.ts'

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
  const targetMinor = zookeeper === undefined ? undefined : minorOf(zookeeper)
  // The selector is built here only because it throws for invalid paths, before any input is read.
  selector(selection)

  const input = await openIntactSnapshot(options)
  const conversion = await prepareConversion(input, selection, targetMinor, options)
  const plan = conversionPlan(input, conversion, targetMinor, output)

  const { findings, reach } = input
  const { counts, keptSessions, compression, name } = conversion
  const refused = (await findRefusal(options, counts, findings)) ?? reach.refusal ?? null
  if (refused !== null) return refusedChange(plan, refused, findings)

  const plannedOutput = {
    output,
    sizes: [counts.keptBytes + SESSION_BYTES * keptSessions],
    isCompressed: compression !== 'none',
  }
  const note = `${output} is not a data directory: a server loads ${name} only from the version-2 directory in its dataDir`
  return directoryChange(withNotes(plan, [note]), findings, plannedOutput, () => writeConverted(conversion, options))
}

interface IntactSnapshot extends UsableSnapshot {
  /** What the verification has found in the input. */
  readonly original: VerifySnapshotResult
}

async function openIntactSnapshot(options: ConvertOptions): Promise<IntactSnapshot> {
  await spoolStdin([options.location ?? ''], options.signal)
  const usable = await usableSnapshot(await openInput({ ...options, mayLackLogs: true }, 'tree'))
  const { result: original, isIntact } = await examineSnapshot(usable.snapshot, { ...options, digest: true })
  // A digest mismatch also counts as damage, although servers load such a snapshot.
  if (!isIntact || original.verdict === 'damaged') throw damageError(original.file, original.findings)
  return { ...usable, original }
}

/** Reads the snapshot again, and decides the content, format and name of the output. */
async function prepareConversion(
  { snapshot, original }: IntactSnapshot,
  selection: Selection,
  targetMinor: number | undefined,
  options: ConvertOptions,
): Promise<Conversion> {
  const compression = outputCompression(snapshot, original, targetMinor, options)
  const zxid = snapshotZxid(original)
  const counts = await countSelection(snapshot, selection, options)
  const blocks = blockPlan({ original, block: counts.block, minor: targetMinor, omitsZnodes: counts.removed > 0 })
  const name = makeSnapshotName(zxid, SUFFIX[compression])
  const keptSessions = selection.dropSessions ? 0 : original.sessions
  return { snapshot, selection, counts, blocks, compression, name, zxid, keptSessions }
}

function conversionPlan(
  { snapshot, logs, original, reach }: IntactSnapshot,
  { zxid, name, counts, blocks, keptSessions }: Conversion,
  targetMinor: number | undefined,
  output: string,
): Plan {
  return makePlan({
    kind: 'snapshot convert',
    base: { snapshot: snapshot.file, logs, zxid, nodes: original.nodes, fuzzy: original.fuzzy },
    steps: [
      reversibleStep('write', join(output, name), describeOutput(counts, blocks, original, keptSessions, targetMinor)),
    ],
    loses: { ...LOSES_NOTHING, ...reach.loses, znodes: counts.removedZnodes, bytes: counts.removedBytes },
    undo: `The input snapshot is not changed; ${removalOf(output)}.`,
  })
}

/** Throws `usage` if the target release cannot read the result. */
function outputCompression(
  snapshot: ReadableSnapshot,
  original: VerifySnapshotResult,
  targetMinor: number | undefined,
  options: ConvertOptions,
): Compression {
  // Only a replayed tree has `open`. It inherits the compression that the name of its base snapshot shows.
  const isReplayed = snapshot.open !== undefined
  const inputCompression = isReplayed ? (snapshotFile(snapshot.file).namedForm ?? 'none') : original.compression
  const compression = options.compression ?? inputCompression
  if (compression !== 'none' && targetMinor !== undefined && targetMinor < SINCE_MINOR.compression) {
    throw new ZkopsError('usage', `ZooKeeper ${options.zookeeper} cannot read compressed snapshots (added in 3.6)`, {
      hint: 'Add --compression none.',
    })
  }
  return compression
}

async function findRefusal(
  { output, zookeeper }: ConvertOptions,
  { unmatchedPath, keptByKind }: SelectionCounts,
  findings: readonly Finding[],
): Promise<Refusal | null> {
  const outputRefusal = await targetRefusal(output)
  if (outputRefusal !== undefined) return outputRefusal
  if (unmatchedPath !== undefined) {
    // A snapshot stores the root as an empty path.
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

const DIGEST_TEXTS = {
  computed: 'with a recomputed digest',
  given: 'with its digest',
  none: 'without a digest',
} as const

function describeOutput(
  { nodes, removed, keptByKind }: SelectionCounts,
  blocks: BlockPlan,
  original: VerifySnapshotResult,
  keptSessions: number,
  targetMinor: number | undefined,
): string {
  const parts = [`${nodes} znodes, ${plural(keptSessions, 'session')}, ${DIGEST_TEXTS[blocks.digest]}`]
  if (original.fuzzy !== null) {
    parts.push(`fuzzy up to ${hex64(original.fuzzy.toZxid)}, like the input: it needs the logs that follow it`)
  }
  if (removed > 0) parts.push(`${removed} znodes are omitted: the digests in later logs will not match this tree`)
  if (original.sessions > keptSessions) {
    parts.push(`${original.sessions} sessions and their ephemeral znodes are omitted`)
  }
  if (keptByKind.ttl > 0 && targetMinor !== undefined) {
    parts.push(`${keptByKind.ttl} TTL znodes need zookeeper.extendedTypesEnabled=true on the servers`)
  }
  return parts.join('; ')
}
