import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileError } from '../support/errors.ts'
import { openSource, readStdinFrom, resolveStdinPath } from './byte-source.ts'
import { readChunks } from './pieces.ts'
import { temporaryDirectory } from './temporary-directory.ts'

/**
 * Allows standard input to be read repeatedly. If `paths` contains `-`, the raw input is copied to a temporary file,
 * which replaces it from then on and is removed at exit.
 */
export async function spoolStdin(paths: readonly string[], signal: AbortSignal): Promise<void> {
  if (!paths.includes('-') || resolveStdinPath('-') !== '-') return
  const { directory } = await temporaryDirectory('zkops-stdin-')
  const file = join(directory, 'stdin')
  const source = await openSource('-', signal, true)
  try {
    await writeFile(file, readChunks(source.read), { flag: 'wx', mode: 0o600 })
  } catch (error) {
    throw fileError(error, file)
  } finally {
    await source.close()
  }
  readStdinFrom(file)
}
