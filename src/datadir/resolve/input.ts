/* The types that `openInput` (input/open.ts) returns. Readers resolve no paths themselves. */
import type { Loss } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { LoggedDeletion } from '../history/last-deletion.ts'
import type { ReadOptions } from '../read/read-logs.ts'
import type { Layout } from './layout.ts'

/** The files of a tree. */
export interface DataInput extends ReadOptions {
  readonly kind: 'file' | 'directory' | 'repository'
  /** A snapshot, `-`, or the directory of the snapshots. */
  readonly location: string
  /** The directory of the logs; empty if there are none. */
  readonly logs: readonly string[]
  /** The log directory, if it is separate. */
  readonly logDir?: string | undefined
  /** Undefined for a repository, whose fetched files end at the requested point. */
  readonly at?: PointInTime | undefined
  /** Whether a point in time or logs were requested, and not only a snapshot. */
  readonly replayed?: boolean
  /** The evidence for the directories. */
  readonly layout?: Layout | undefined
  /** The chroot of the ensemble that a znode command selects. */
  readonly chroot?: string | null | undefined
  /** Gaps and damage in a repository. */
  readonly findings?: readonly Finding[]
  readonly point?: FetchedPoint | undefined
}

/** The point that was requested from a repository. */
interface FetchedPoint {
  readonly text: string
  readonly timeMs: number | undefined
  /** The later transactions, which were not fetched. */
  readonly loses: Partial<Loss>
  /** Why the backups may not reach the point. */
  readonly behind: string | undefined
  readonly deletion: LoggedDeletion | undefined
  /** The hosts that the backups were read from. */
  readonly hosts?: readonly string[]
}

/** The directories of one server. */
export interface DataLocation {
  /** The path as the user passed it. */
  readonly directory: string
  /** The directory of the snapshots and epoch files. */
  readonly snapshots: string
  readonly logs: string
  readonly layout?: Layout | undefined
}
