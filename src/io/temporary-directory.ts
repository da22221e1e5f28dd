import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, resolve } from 'node:path'
import { systemErrorCode, writeFailure, ZkopsError } from '../support/errors.ts'
import { temporaryParent } from '../support/free-space.ts'
import { cleanUpAfterExit } from '../support/watchdog.ts'

/** A directory that is deleted by `remove` or `using`, when zkops exits, or by the watchdog if zkops is killed. */
export interface TemporaryDirectory extends AsyncDisposable {
  readonly directory: string
  remove(): Promise<void>
}

export class TemporaryDirectoryError extends ZkopsError {}

const TMPDIR_HINT = 'Set TMPDIR to a writable directory with space for the uncompressed data, and retry.'

/** Converts the system error of a write to the temporary directory to `stopped.output`. */
export function temporaryError(error: unknown, directory = tmpdir()): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || !/^E[A-Z]+$/.test(code)) return error
  const message = `cannot write to the temporary directory ${directory}: ${writeFailure(code)}`
  return new TemporaryDirectoryError('stopped.output', message, { file: directory, cause: error, hint: TMPDIR_HINT })
}

/** Runs a write to a file of the temporary `directory`. Throws `stopped.output`. */
export function withTemporaryErrors<T>(directory: string, write: () => T): T {
  try {
    return write()
  } catch (error) {
    throw temporaryError(error, dirname(directory))
  }
}

const directories = new Set<string>()

function removeAll(): void {
  for (const directory of directories) rmSync(directory, { recursive: true, force: true })
}

/** Decrypted data belongs in TMPDIR only, so its writers pass that as `parent`. Throws `stopped.output`. */
export async function temporaryDirectory(prefix: string, parent = temporaryParent()): Promise<TemporaryDirectory> {
  // The name is registered before the directory exists, so that no kill can come between the two.
  const directory = resolve(parent, `${prefix}${randomBytes(6).toString('hex')}`)
  const release = cleanUpAfterExit({ directory })
  await mkdir(directory, { mode: 0o700 }).catch((error) => {
    release()
    throw temporaryError(error, parent)
  })
  directories.add(directory)
  // Removing the listener first keeps it from being registered twice.
  process.off('exit', removeAll).once('exit', removeAll)
  const remove = async (): Promise<void> => {
    directories.delete(directory)
    await rm(directory, { recursive: true, force: true })
    release()
  }
  return { directory, remove, [Symbol.asyncDispose]: remove }
}
