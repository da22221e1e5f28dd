/*
 * Closes the file of a reader that was abandoned, as one inside a generator is if its consumer throws. Node 26 would
 * end the process when it collects the open file.
 */
import type { FileHandle } from 'node:fs/promises'
import type { Read } from './pieces.ts'
import type { ReadNow } from './raw-readers.ts'

type OpenFile = FileHandle | undefined | Promise<FileHandle | undefined>

const registry = new FinalizationRegistry<OpenFile>(async (file) => {
  const handle = await file
  await handle?.close().catch(() => undefined)
})

/** Closes `file` after `read` has been collected, unless it is closed by then. A promise must not reject. */
export function closeIfAbandoned(read: Read | ReadNow, file: OpenFile): void {
  registry.register(read, file)
}
