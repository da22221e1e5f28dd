import { rmSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** A directory that is deleted by `remove`, or at process exit. */
export interface TemporaryDirectory {
  readonly directory: string
  remove(): Promise<void>
}

export async function temporaryDirectory(prefix: string): Promise<TemporaryDirectory> {
  const directoryPath = await mkdtemp(join(tmpdir(), prefix))
  const removeNow = () => rmSync(directoryPath, { recursive: true, force: true })
  process.once('exit', removeNow)
  return {
    directory: directoryPath,
    async remove() {
      process.off('exit', removeNow)
      await rm(directoryPath, { recursive: true, force: true })
    },
  }
}
