import { type FileHandle, open } from 'node:fs/promises'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'

/**
 * Allows overwriting only an empty file or previous zkops output, recognized by the prefix `start`. `what` names the
 * expected kind of file, such as "export for ncdu". Throws `refused.target-exists` and the errors of `open`.
 */
export async function refuseForeignOverwrite(file: string, start: string, what: string): Promise<void> {
  let handle: FileHandle
  try {
    handle = await open(file, 'r')
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return
    throw error
  }
  try {
    const { bytesRead, buffer } = await handle.read(Buffer.alloc(start.length), 0, start.length)
    if (bytesRead === 0 || buffer.toString('latin1') === start) return
  } finally {
    await handle.close()
  }
  throw new ZkopsError('refused.target-exists', `${file} already exists and is not a ${what}`, {
    file,
    hint: 'Specify a different file.',
  })
}
