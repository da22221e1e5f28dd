import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { openSource, readStdinFrom, resolveStdinPath } from './byte-source.ts'
import { readChunks } from './pieces.ts'
import { temporaryDirectory, temporaryError } from './temporary-directory.ts'

/**
 * Allows standard input to be read repeatedly. If `paths` contains `-`, the raw input is copied to a temporary file,
 * which replaces it from then on and is removed at exit.
 */
export async function spoolStdin(paths: readonly string[], signal: AbortSignal): Promise<void> {
  if (!paths.includes('-') || resolveStdinPath('-') !== '-') return
  const { directory } = await temporaryDirectory('zkops-stdin-')
  const file = join(directory, 'stdin')
  const keepCompressed = true
  await using source = await openSource('-', signal, keepCompressed)
  try {
    await writeFile(file, readChunks(source.read), { flag: 'wx', mode: 0o600 })
  } catch (error) {
    throw temporaryError(error, dirname(directory))
  }
  readStdinFrom(file)
}
