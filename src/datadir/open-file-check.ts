import { findOpenFile } from '../io/open-files.ts'
import { clock } from '../support/clock.ts'

const RESCAN_MS = 1000

/**
 * Returns a test for whether another process has a file open, given its real path. A scan reads every descriptor on the
 * host, so its result is reused for a second.
 */
export function openFileCheck(): (file: string) => boolean {
  const open = new Set<string>()
  let scannedMs = Number.NEGATIVE_INFINITY
  return (file) => {
    if (clock.now() - scannedMs >= RESCAN_MS) {
      open.clear()
      findOpenFile((openFile) => {
        open.add(openFile.file)
        return false
      })
      scannedMs = clock.now()
    }
    return open.has(file)
  }
}
