import { stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { makeDirectories, rename, setAttributes } from '../support/owner/fs.ts'

/**
 * Creates a missing `version-2` with the owner and mode of the directory `model`, so that the server can write to it.
 * It is renamed into place last, so an interruption cannot leave it with the wrong owner. Throws `stopped.output`.
 */
export async function createVersionDirectory(directory: string, model: string): Promise<void> {
  const parent = dirname(directory)
  const temporary = join(parent, `.zkops-${basename(directory)}`)
  try {
    const { uid, gid, mode } = await stat(model)
    await makeDirectories(temporary)
    await setAttributes(temporary, { uid, gid, mode: mode & 0o2777 })
    await rename(temporary, directory)
    await syncDirectory(parent)
  } catch (cause) {
    const code = systemErrorCode(cause)
    if (code === undefined || cause instanceof ZkopsError) throw cause
    const hint = `No data was changed. Make ${parent} writable and retry.`
    throw new ZkopsError('stopped.output', `cannot create ${directory}: ${code}`, { file: directory, cause, hint })
  }
}
