import { findOpenFile } from '../io/open-files.ts'
import { clock } from '../support/clock.ts'

const RESCAN_MS = 1000

/**
 * Returns a test for whether another process has a file open, given its real path. A scan reads every descriptor on the
 * host, so its result is reused for a second.
 */
export function openFileCheck(): (file: string) => boolean {
  const openFiles = new Set<string>()
  let scannedMs = Number.NEGATIVE_INFINITY
  return (file) => {
    if (clock.now() - scannedMs >= RESCAN_MS) {
      openFiles.clear()
      findOpenFile((openFile) => {
        openFiles.add(openFile.file)
        // Matching no file makes the search visit all of them.
        return false
      })
      scannedMs = clock.now()
    }
    return openFiles.has(file)
  }
}
