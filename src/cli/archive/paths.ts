/* Resolves ARCHIVE and ARCHIVE/PATH to extracted files. */

import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { archiveFormat } from '../../support/archive-format.ts'
import { systemErrorCode, writeFailure, ZkopsError } from '../../support/errors.ts'
import { type ExtractedArchive, registerArchive } from '../../support/extracted-archives.ts'
import { temporaryParent } from '../../support/free-space.ts'
import type { Progress } from '../../support/progress.ts'
import { PLAIN_WORD } from '../../support/shell-words.ts'
import { sizeBytes } from '../../support/size.ts'
import { type ArchiveLimits, ExtractionTarget } from './target.ts'

export const ARCHIVE_LIMITS: ArchiveLimits = { bytes: 64 * 2 ** 30, entries: 100_000 }

/** Maps each path in an archive to its extracted path. Every archive is extracted once. */
export async function extractPaths(
  paths: readonly string[],
  signal: AbortSignal,
  progress: Progress,
): Promise<ReadonlyMap<string, string>> {
  const directories = new Map<string, string>()
  const extractedPaths = new Map<string, string>()
  for (const path of paths) {
    const prefixes = path.split('/').map((_, i, parts) => parts.slice(0, i + 1).join('/'))
    const file = prefixes.find((prefix) => archiveFormat(prefix) !== undefined)
    if (file === undefined) continue
    if (!directories.has(file)) directories.set(file, await extractTemporarily(file, signal, progress))
    const directory = directories.get(file)!
    extractedPaths.set(path, path === file ? contentOf(directory) : `${directory}${path.slice(file.length)}`)
  }
  return extractedPaths
}

/** Descends into a backup repository that is the only entry, because commands do not search for one as for data. */
function contentOf(directory: string): string {
  const entries = readdirSync(directory).map((name) => join(directory, name))
  const wrapsRepository = entries.length === 1 && existsSync(join(entries[0]!, 'repository.json'))
  return wrapsRepository ? entries[0]! : directory
}

async function extractTemporarily(file: string, signal: AbortSignal, progress: Progress): Promise<string> {
  const limit = process.env.ZKOPS_ARCHIVE_LIMIT
  const bytes = limit ? sizeBytes(limit) : ARCHIVE_LIMITS.bytes
  if (bytes === undefined) {
    throw new ZkopsError('usage', `invalid ZKOPS_ARCHIVE_LIMIT "${limit}": expected a size such as 200GiB`)
  }
  // The archive's name replaces this path in printed commands, so both must need the same quoting.
  const directory = join(temporaryDirectory(), PLAIN_WORD.test(file) ? 'contents' : 'quoted contents')
  const archive = { file, format: archiveFormat(file)!, directory }
  registerArchive(archive)
  progress.start(`extracting ${file}`)
  await extractArchive(archive, { ...ARCHIVE_LIMITS, bytes }, signal).finally(() => progress.finish())
  return directory
}

function temporaryDirectory(): string {
  const parent = temporaryParent()
  try {
    const directory = mkdtempSync(resolve(parent, 'zkops-archive-'))
    process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
    return directory
  } catch (error) {
    const message = `cannot extract an archive into ${parent}: ${writeFailure(systemErrorCode(error) ?? 'EIO')}`
    throw new ZkopsError('input.unreadable', message, { cause: error, hint: 'Set TMPDIR to a writable directory.' })
  }
}

/** Extracts into a new directory. Throws `input.archive` or `input.too-long`. */
export async function extractArchive(
  { file, format, directory }: ExtractedArchive,
  limits: ArchiveLimits,
  signal: AbortSignal,
): Promise<void> {
  try {
    const target = new ExtractionTarget(file, directory, limits)
    if (format === 'zip') {
      const { extractZip } = await import('./zip.ts')
      await extractZip(file, target, signal)
    } else {
      const { extractTar } = await import('./tar.ts')
      await extractTar(file, format === 'tar.gz', target, signal)
    }
    target.finish()
  } catch (error) {
    if (error instanceof ZkopsError) throw error
    throw new ZkopsError('input.archive', `cannot extract ${file}: ${(error as Error).message}`, {
      file,
      cause: error,
      hint: `Extract the archive with ${format === 'zip' ? 'unzip' : 'tar'} and pass the directory.`,
    })
  }
}
