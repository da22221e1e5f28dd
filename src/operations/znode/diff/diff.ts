/* Compares the content of two subtrees: values, ACLs and types. Versions, zxids and times are ignored. */

import type { LazyTarget } from '../../../config/inventory/target.ts'
import type { OpenTreeOptions } from '../../../datadir/read/open-tree.ts'
import type { TreeEnsemble } from '../../../input/open.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import type { PointInTime } from '../../../support/point-in-time.ts'
import { isWithin } from '../../../support/znode-path.ts'
import type { ZnodeRecord } from '../../../znodes/stream/record.ts'
import { Comparison } from './comparison.ts'
import { kindOf, type Side, type SideKind, type SideOptions, withSide } from './sides.ts'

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
  /** The ensemble that `location` names, if it names one. */
  readonly target: LazyTarget
  readonly at: PointInTime | undefined
  readonly logDir: string | undefined
}

export interface DiffOptions extends SideOptions, Pick<OpenTreeOptions, 'juteMaxbuffer' | 'progress'> {
  readonly a: SideRequest
  readonly b: SideRequest
  /** Defaults for each directory side that does not specify its own options. */
  readonly shared: Pick<SideRequest, 'at' | 'logDir'>
  /** The ensemble whose settings apply to a directory. */
  readonly live: TreeEnsemble
  readonly path: string | undefined
  readonly pathB: string | undefined
  readonly skipsEphemerals?: boolean
  readonly onDifference: (difference: ZnodeDifference) => void
}

interface DetectedSide extends SideRequest {
  readonly kind: SideKind
}

export async function diffZnodes(options: DiffOptions): Promise<ZnodeDiffResult> {
  if (options.a.location === '-' && options.b.location === '-') {
    throw new ZkopsError('usage', 'only one side can be standard input')
  }
  const a: DetectedSide = { ...options.a, kind: await kindOf(options.a.location) }
  const b: DetectedSide = { ...options.b, kind: await kindOf(options.b.location) }
  checkDirectoryOptions(a, b, options.shared)

  // A point in time before a deletion names a path, which is relative to the chroot of the other side.
  const needsChrootOfB = a.kind === 'directory' && (a.at ?? options.shared.at)?.beforeDelete !== undefined
  if (needsChrootOfB) return withBothSides(b, a, options, (right, left) => compareSides(left, right, options))
  return withBothSides(a, b, options, (left, right) => compareSides(left, right, options))
}

/** Throws `usage` if a point in time or a log directory applies to no data directory. */
function checkDirectoryOptions(a: DetectedSide, b: DetectedSide, defaults: DiffOptions['shared']): void {
  for (const side of [a, b]) {
    if (side.kind !== 'directory' && needsDirectory(side)) throw notDirectoryError(side)
  }
  const hasDirectory = a.kind === 'directory' || b.kind === 'directory'
  if (!hasDirectory && needsDirectory(defaults)) throw notDirectoryError(a)
}

const needsDirectory = ({ at, logDir }: DiffOptions['shared']): boolean => at !== undefined || logDir !== undefined

function notDirectoryError({ location }: SideRequest): ZkopsError {
  return new ZkopsError('usage', `cannot select a point in time or logs: ${location} is not a data directory`)
}

/** Opens the sides in order. The point in time of the second is resolved under the chroot of the first. */
function withBothSides<T>(
  first: DetectedSide,
  second: DetectedSide,
  options: DiffOptions,
  work: (firstSide: Side, secondSide: Side) => Promise<T>,
): Promise<T> {
  return withSide(first, treeOptions(first, options), options, (firstSide) => {
    const secondTree = treeOptions(second, options, firstSide.chroot)
    return withSide(second, secondTree, options, (secondSide) => work(firstSide, secondSide))
  })
}

function treeOptions(request: SideRequest, options: DiffOptions, chroot?: Side['chroot']) {
  const { shared: defaults, juteMaxbuffer, progress, signal } = options
  const { location, at = defaults.at, logDir = defaults.logDir } = request
  return {
    location,
    at: at === undefined ? undefined : { ...at, chroot },
    logDir,
    live: options.live,
    juteMaxbuffer,
    progress,
    signal,
  }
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
