/* Decides whether a directory or a backup repository has every transaction up to a requested point. */
import { hex64 } from '../../support/bigint.ts'
import { isoTime } from '../../support/time.ts'
import type { RestorePoint } from './restore-point.ts'

/** Where the replay of the files has ended. */
export interface FilesEnd {
  readonly zxid: bigint
  /** The latest time at which the files are known to have been current. */
  readonly timeMs: number | null
  /** The logs have a transaction after the requested point. */
  readonly continues?: boolean
  /** The zxid of a newer snapshot that could not be used. */
  readonly laterZxid?: bigint | undefined
  /** The server's logs were not found. */
  readonly lacksLogs?: boolean
}

export type PointReach = { readonly answer: 'yes' } | { readonly answer: 'no' | 'unknown'; readonly why: string }

export function reachesPoint({ zxid, timeMs }: RestorePoint, end: FilesEnd): PointReach {
  if (end.continues || (zxid !== undefined && zxid <= end.zxid)) return { answer: 'yes' }
  const ending = `the files end at ${hex64(end.zxid)}`
  if (zxid !== undefined) return { answer: 'no', why: `${ending}, before ${hex64(zxid)}` }
  if (end.laterZxid !== undefined) {
    const why = `${ending}, but a snapshot that cannot be used shows transactions up to ${hex64(end.laterZxid)}`
    return { answer: 'no', why }
  }
  if (timeMs === undefined) {
    return end.lacksLogs ? { answer: 'unknown', why: `${ending}, and later logs may be elsewhere` } : { answer: 'yes' }
  }
  if (end.timeMs !== null && timeMs <= end.timeMs) return { answer: 'yes' }
  // The files of an idle ensemble look like those of a member that has stopped.
  const time = end.timeMs === null ? '' : ` (${isoTime(end.timeMs)})`
  return { answer: 'unknown', why: `${ending}${time}, before ${isoTime(timeMs)}` }
}
