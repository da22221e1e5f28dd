import { isWithin } from './znode-path.ts'

/** A point in the history of a tree, given by one of these fields. If none is set, it is the latest state. */
export interface PointInTime {
  /** Immediately after this transaction. */
  readonly zxid?: bigint
  /** Milliseconds since 1970, inclusive, by the leader's clock. */
  readonly timeMs?: number
  /** Immediately before this transaction. */
  readonly beforeZxid?: bigint
  /** Immediately before the last deletion of this znode. A recursive delete counts as one event. */
  readonly beforeDelete?: string
  /** The chroot that `beforeDelete` is relative to. */
  readonly chroot?: string | null | undefined
  /** The hexadecimal interpretation of an input without 0x that was parsed as a decimal zxid or an age. */
  readonly hexReading?: bigint | undefined
  /** The Unix time interpretation of an input that was parsed as a decimal zxid. */
  readonly unixMs?: number | undefined
  /** The input interpreted in the local time zone, if UTC was assumed and the two differ. */
  readonly localMs?: number | undefined
}

export function isLatest({ zxid, timeMs, beforeZxid, beforeDelete }: PointInTime): boolean {
  return [zxid, timeMs, beforeZxid, beforeDelete].every((field) => field === undefined)
}

/**
 * The server paths that `beforeDelete` can refer to, in order of preference. A path that already starts with the
 * chroot is also tried unchanged, because logs and findings show paths in that form.
 */
export function deletionPaths({ beforeDelete: path, chroot = null }: PointInTime): string[] {
  if (path === undefined) return []
  if (chroot === null) return [path]
  const belowChroot = path === '/' ? chroot : `${chroot}${path}`
  return isWithin(path, chroot) ? [belowChroot, path] : [belowChroot]
}
