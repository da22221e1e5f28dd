import { rmSync } from 'node:fs'
import { mkdtemp, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileError } from '../support/errors.ts'
import { openSource, readStdinFrom, resolveStdinPath } from './byte-source.ts'

const CHUNK_BYTES = 1 << 20

/**
 * Allows standard input to be read repeatedly. If `paths` contains `-`, the raw input is copied to a temporary file,
 * which replaces it from then on and is removed at exit.
 */
export async function spoolStdin(paths: readonly string[], signal: AbortSignal): Promise<void> {
  if (!paths.includes('-') || resolveStdinPath('-') !== '-') return
  const directory = await mkdtemp(join(tmpdir(), 'zkops-stdin-'))
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  const file = join(directory, 'stdin')
  const source = await openSource('-', signal, true)
  try {
    const copy = await open(file, 'wx', 0o600)
    try {
      const piece = new Uint8Array(CHUNK_BYTES)
      for (let count = await source.read(piece); count > 0; count = await source.read(piece)) {
        for (let at = 0; at < count; ) at += (await copy.write(piece, at, count - at)).bytesWritten
      }
    } finally {
      await copy.close()
    }
  } catch (error) {
    throw fileError(error, file)
  } finally {
    await source.close()
  }
  readStdinFrom(file)
}
