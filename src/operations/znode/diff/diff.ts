/* Compares the content of two subtrees: values, ACLs and types. Versions, zxids and times are ignored. */

import type { OpenTreeOptions } from '../../../datadir/read/open-tree.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import type { PointInTime } from '../../../support/point-in-time.ts'
import { isWithin } from '../../../support/znode-path.ts'
import type { ZnodeRecord } from '../../../znodes/stream/record.ts'
import { Comparison } from './comparison.ts'
import { kindOf, liveOptionsFor, type Side, type SideKind, type SideOptions, withSide } from './sides.ts'

export type DiffField = 'data' | 'acl' | 'type'

export interface Difference {
  readonly change: 'added' | 'removed' | 'changed'
  readonly path: string
  readonly fields: readonly DiffField[]
}

export interface ZnodeDifference extends Difference {
  readonly before: ZnodeRecord | null
  readonly after: ZnodeRecord | null
  /** Either value is a known secret. */
  readonly secret: boolean
}

export interface DiffSide {
  readonly kind: SideKind
  readonly name: string
  readonly path: string
  readonly zxid: bigint | null
  readonly znodes: Count
}

export interface ZnodeDiffResult {
  readonly added: Count
  readonly removed: Count
  readonly changed: Count
  /** @description Znodes that show no difference, but have a part that is redacted, masked or unreadable. */
  readonly notCompared: Count
  /** @description The first 1000 differences. --format jsonl prints all, with their values. */
  readonly differences: readonly Difference[]
  readonly sides: readonly DiffSide[]
  readonly findings: readonly Finding[]
}

export interface SideRequest {
  readonly location: string
  readonly at: PointInTime | undefined
  readonly logDir: string | undefined
}

export interface DiffOptions extends SideOptions, Pick<OpenTreeOptions, 'juteMaxbuffer' | 'progress'> {
  readonly a: SideRequest
  readonly b: SideRequest
  /** Defaults for each directory side that does not specify its own options. */
  readonly shared: Omit<SideRequest, 'location'>
  readonly path: string | undefined
  readonly pathB: string | undefined
  readonly skipsEphemerals?: boolean
  readonly onDifference: (difference: ZnodeDifference) => void
}

export async function diffZnodes(options: DiffOptions): Promise<ZnodeDiffResult> {
  const { a, b, shared: defaults } = options
  if (a.location === '-' && b.location === '-') throw new ZkopsError('usage', 'only one side can be standard input')
  const kinds = [await kindOf(a.location), await kindOf(b.location)] as const
  checkDirectoryOptions(options, kinds)

  const { juteMaxbuffer, progress, signal } = options
  // Unless an ensemble is selected explicitly, a side of the form `live:NAME` selects it for opening a directory too.
  const ensembleLocation = [a, b].find(({ location }) => /^live:[^:]+$/.test(location))?.location ?? 'live'
  const live = options.live.ensemble === undefined ? liveOptionsFor(ensembleLocation, options.live) : options.live
  const treeOptions = ({ location, at = defaults.at, logDir = defaults.logDir }: SideRequest, other?: Side) => ({
    location,
    at: at === undefined ? undefined : { ...at, chroot: other?.chroot },
    logDir,
    live,
    juteMaxbuffer,
    progress,
    signal,
  })

  // A point in time before a deletion names a path, which is relative to the chroot of the other side. If side A has
  // such a point, side B is therefore opened first.
  if (kinds[0] === 'directory' && (a.at ?? defaults.at)?.beforeDelete !== undefined) {
    return withSide(kinds[1], treeOptions(b), options, (right) =>
      withSide(kinds[0], treeOptions(a, right), options, (left) => compareSides(left, right, options)),
    )
  }
  return withSide(kinds[0], treeOptions(a), options, (left) =>
    withSide(kinds[1], treeOptions(b, left), options, (right) => compareSides(left, right, options)),
  )
}

/** Throws `usage` if a point in time or a log directory applies to no data directory. */
function checkDirectoryOptions({ a, b, shared: defaults }: DiffOptions, kinds: readonly SideKind[]): void {
  const needsDirectory = ({ at, logDir }: DiffOptions['shared']): boolean => at !== undefined || logDir !== undefined
  const nonDirectorySide = [a, b].find((side, index) => kinds[index] !== 'directory' && needsDirectory(side))
  const areDefaultsUnused = !kinds.includes('directory') && needsDirectory(defaults)
  if (nonDirectorySide === undefined && !areDefaultsUnused) return
  const { location } = nonDirectorySide ?? a
  throw new ZkopsError('usage', `cannot select a point in time or logs: ${location} is not a data directory`)
}

function compareSides(a: Side, b: Side, options: DiffOptions): Promise<ZnodeDiffResult> {
  // Only an export has a `root`, which is the subtree that it holds. That subtree is the default path.
  const path = options.path ?? a.root ?? b.root ?? '/'
  const isOutsideExportB = options.path === undefined && b.root !== undefined && !isWithin(path, b.root)
  const pathB = options.pathB ?? (isOutsideExportB ? b.root! : path)
  const left = { side: a, path, chroot: effectiveChroot(a, b) }
  const right = { side: b, path: pathB, chroot: effectiveChroot(b, a) }
  return new Comparison(left, right, options).run()
}

/** A directory's chroot is undefined, so it takes the chroot of the other side. Null means that there is no chroot. */
function effectiveChroot(side: Side, other: Side): string | null {
  return side.chroot === undefined ? (other.chroot ?? null) : side.chroot
}
