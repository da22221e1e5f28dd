/* Local placeholders for files of another machine. Their content is fetched when a reader opens them. */
import type { ByteSource } from './byte-source.ts'

/** The part of a file that a reader needs: all of it, or only the first bytes and the last record of a log. */
export type Extent = 'all' | 'ends'

export interface DeferredFile {
  /** The space that the original takes on its own disk. */
  readonly allocatedBytes: number
  readonly isReadable: boolean
  /** Calls `open` while the placeholder has the content. */
  withContent<T>(extent: Extent, open: () => Promise<T>): Promise<T>
  /** Whether the original was deleted before its transfer. Such a log is read as one without records. */
  isPurged(): boolean
  /** Reads an uncompressed file during its transfer. Undefined if that is not possible. */
  arriving(): ByteSource | undefined
}

/** The keys are normalized absolute paths. */
export const deferredFiles = new Map<string, DeferredFile>()

/** Throws the system error with which opening the original fails. */
export function readableDeferredFile(path: string): DeferredFile | undefined {
  const file = deferredFiles.get(path)
  if (file === undefined || file.isReadable) return file
  throw Object.assign(new Error(`EACCES: permission denied, open '${path}'`), { code: 'EACCES', path })
}
