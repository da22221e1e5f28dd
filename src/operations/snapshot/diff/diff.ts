/*
 * snapshot diff:
 *
 * 1. The left snapshot is read into an index of znode offsets, which takes at most 27 bytes per znode.
 * 2. The right snapshot is read, and each znode is looked up and compared byte by byte.
 * 3. Index entries that were never looked up exist only on the left.
 *
 * Both snapshots must be intact, because a missing end would look like deleted znodes.
 */

import { requireIntact } from '../../../datadir/read/intact-snapshot.ts'
import { type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { type UsableSnapshot, usableSnapshot } from '../../../datadir/read/usable-snapshot.ts'
import type { DataInput } from '../../../datadir/resolve/input.ts'
import { openInput, type TreeLocation } from '../../../input/open.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { type ChangeCounts, type NodeChange, NodeComparison } from './compare.ts'
import type { OnPair } from './fast-compare.ts'
import { openLeftSide } from './left-side.ts'

export interface DiffSnapshotsOptions extends ReadSnapshotOptions {
  /** For a directory, the latest tree is used unless a point in time is specified. */
  readonly before: TreeLocation
  readonly after: TreeLocation
  /** Also reports znodes that differ only in zxids, times or cversion. */
  readonly stat: boolean
  /** Receives the changed and added znodes in the order of the right side, then the removed ones. */
  readonly onChange?: ((change: NodeChange) => void) | undefined
  /** Called before `onChange` for each change that the kernel can format. */
  readonly onPair?: OnPair | undefined
}

export interface DiffSide {
  /** @description The path as specified. */
  readonly where: string
  /** @description The snapshot file. */
  readonly file: string
  /** @description The logs replayed after the snapshot. */
  readonly logs: readonly string[]
  readonly zxid: bigint | null
  readonly nodes: Count
}

export interface DiffSnapshotsResult extends ChangeCounts {
  readonly sides: readonly [DiffSide, DiffSide]
  /** Findings from loading the trees, such as skipped snapshots and missing logs. */
  readonly findings: readonly Finding[]
}

/** Throws `input.damaged-snapshot` for a damaged snapshot, and `input.*` for a missing or unreadable one. */
export async function diffSnapshots(options: DiffSnapshotsOptions): Promise<DiffSnapshotsResult> {
  const before = await openInput({ ...options, ...options.before }, 'tree')
  const after = await openInput({ ...options, ...options.after }, 'tree')
  if (before.location === '-' && after.location === '-') await spoolStdin(['-'], options.signal)
  const { left, ...leftInput } = await readLeft(before, options)
  try {
    const right = await usableSnapshot(after)
    const { stat, onChange, onPair } = options
    const rightFile = right.snapshot.file
    const comparison = new NodeComparison({ left, leftFile: leftInput.side.file, rightFile, stat, onChange, onPair })
    let nodes = 0
    for await (const part of readSnapshot(right.snapshot, options)) {
      if (part.kind === 'nodes') {
        comparison.batch(part)
      } else if (part.kind === 'end') {
        requireIntact(part, rightFile)
        nodes = part.end.nodes
      }
    }
    return {
      ...comparison.finish(),
      sides: [leftInput.side, sideOf(after, right, nodes)],
      findings: [...leftInput.findings, ...right.findings],
    }
  } finally {
    await left.close()
  }
}

/** A replayed tree is not retained, because the right side may need as much memory. */
async function readLeft(before: DataInput, options: DiffSnapshotsOptions) {
  const source = await usableSnapshot(before)
  const left = await openLeftSide(source.snapshot, options)
  return { left, side: sideOf(before, source, left.index.count), findings: source.findings }
}

function sideOf(
  { location }: DataInput,
  { snapshot: { file, nameZxid }, logs }: UsableSnapshot,
  nodes: number,
): DiffSide {
  return { where: location, file, logs, zxid: nameZxid, nodes }
}
