import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { cleanUpAfterExit } from '../support/watchdog.ts'

/** A directory that is deleted by `remove`, when zkops exits, or by the watchdog if zkops is killed. */
export interface TemporaryDirectory {
  readonly directory: string
  remove(): Promise<void>
}

export async function temporaryDirectory(prefix: string): Promise<TemporaryDirectory> {
  // The name is registered before the directory exists, so that no kill can come between the two.
  const directory = resolve(tmpdir(), `${prefix}${randomBytes(6).toString('hex')}`)
  const release = cleanUpAfterExit({ directory })
  await mkdir(directory, { mode: 0o700 }).catch((error) => {
    release()
    throw error
  })
  const removeNow = () => rmSync(directory, { recursive: true, force: true })
  process.once('exit', removeNow)
  return {
    directory,
    async remove() {
      process.off('exit', removeNow)
      await rm(directory, { recursive: true, force: true })
      release()
    },
  }
}
