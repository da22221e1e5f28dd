import { open } from 'node:fs/promises'
import { ignoreMissing, ZkopsError } from '../support/errors.ts'
import { readAndClose } from '../support/limits.ts'

/**
 * Allows overwriting only an empty file or previous zkops output, recognized by the prefix `start`. `what` names the
 * expected kind of file, such as "export for ncdu". Throws `refused.target-exists` and `input.*`.
 */
export async function refuseForeignOverwrite(file: string, start: string, what: string): Promise<void> {
  const handle = await open(file, 'r').catch(ignoreMissing(file))
  if (handle === undefined) return
  const head = await readAndClose(handle, start.length, null)
  if (head.length === 0 || head.toString('latin1') === start) return
  throw new ZkopsError('refused.target-exists', `${file} already exists and is not a ${what}`, {
    file,
    hint: 'Specify a different file.',
  })
}
