/* Writes restored data directories atomically, and verifies them before they are renamed into place. */
import { createReadStream } from 'node:fs'
import { basename, join } from 'node:path'
import { SESSION_BYTES } from '../../formats/snapshot/sessions.ts'
import type { Compression } from '../../io/decompress.ts'
import { sameBytes } from '../../io/same-bytes.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { PlannedDirectory } from '../directory-change.ts'
import { fillDirectory, type NewDirectory } from '../new-directory.ts'
import type { VerifySnapshotResult } from '../read/examine-snapshot.ts'
import type { ReadSnapshotOptions } from '../read/read-snapshot.ts'
import { compressPieces } from './compress.ts'
import type { MemberTextFile } from './member-texts.ts'
import { hasDigestOfTree, type SnapshotContent, serializedSize, treeBytes } from './tree-bytes.ts'
import { verifyWritten } from './verify-written.ts'

export interface DataDirectory {
  /** Relative to the output; empty for the output itself. */
  readonly subdirectory: string
  /** The files other than the snapshot. */
  readonly files: readonly (MemberTextFile | OtherFile)[]
}

interface OtherFile {
  readonly name: string
  readonly bytes: Uint8Array
  readonly mode?: number | undefined
}

interface WriteOptions extends ReadSnapshotOptions {
  readonly output: string
  readonly compression?: Compression
}

/** Describes what `writeRestored` writes. */
export function plannedRestore(
  { tree, sessions }: SnapshotContent,
  directories: readonly DataDirectory[],
  { output, compression = 'none' }: Pick<WriteOptions, 'output' | 'compression'>,
): PlannedDirectory {
  const snapshotBytes = serializedSize(tree) + SESSION_BYTES * sessions.size
  const sizes = directories.flatMap(({ files }) => [
    snapshotBytes,
    ...files.map((file) => ('text' in file ? file.text : file.bytes).length),
  ])
  return { output, sizes, isCompressed: compression !== 'none' }
}

/** Throws `input.*`, `refused.*` and `stopped.*`. */
export async function writeRestored(
  { content, name }: { readonly content: SnapshotContent; readonly name: string },
  directories: readonly DataDirectory[],
  options: WriteOptions,
): Promise<readonly Check[]> {
  const { signal } = options
  return fillDirectory(options, async (output) => {
    const [snapshotPath, ...copyPaths] = directories.map(({ subdirectory }) => join(subdirectory, 'version-2', name))
    const checks = await writeSnapshot(output, snapshotPath!, content, options)
    for (const copy of copyPaths) await copySnapshot(output, snapshotPath!, copy, signal)
    for (const { subdirectory, files } of directories) {
      for (const file of files) {
        const { bytes, mode } = 'text' in file ? { bytes: Buffer.from(file.text), mode: undefined } : file
        await output.write(join(subdirectory, file.name), (write) => write(bytes), mode)
      }
    }
    return checks
  })
}

const COPY_CHUNK_BYTES = 1 << 20

/** Copies a snapshot within the output, and compares the copy with it. */
async function copySnapshot(directory: NewDirectory, from: string, to: string, signal: AbortSignal): Promise<void> {
  const original = join(directory.temporary, from)
  await directory.write(to, async (write) => {
    for await (const piece of createReadStream(original, { highWaterMark: COPY_CHUNK_BYTES, signal })) {
      await write(piece)
    }
  })
  if (sameBytes(original, join(directory.temporary, to))) return
  throw new ZkopsError('stopped.verify', `a copy of ${basename(from)} differs from the original and was removed`, {
    hint: 'Check the storage device, then run the command again.',
  })
}

async function writeSnapshot(
  directory: NewDirectory,
  name: string,
  content: SnapshotContent,
  options: WriteOptions,
): Promise<readonly Check[]> {
  const { output, compression = 'none', signal, progress } = options
  const { tree, zxid, blocks } = content
  const rows = tree.walkRows()
  const isChecked = hasDigestOfTree(tree, rows)
  progress.start(join(output, name), undefined, 'bytes')
  await directory.write(name, async (write) => {
    const pieces = treeBytes(content, signal, { rows, isChecked })
    let bytes = 0
    for await (const piece of compressPieces(pieces, compression)) {
      await write(piece)
      bytes += piece.length
      progress.update(bytes)
    }
  })
  progress.finish()
  const isAsPlanned = (result: VerifySnapshotResult, treeDigest: bigint) => {
    if (isChecked && BigInt.asIntN(64, treeDigest) !== tree.digest()) return false
    const countsMatch = result.nodes === rows.length && result.nameZxid === zxid
    const hasExpectedDigest = result.digest !== null || !blocks.digest || zxid === 0n
    // With a Latin-1 JVM, the digest of the servers cannot be recomputed from the file alone.
    const isDigestAcceptable = result.digest?.match !== false || tree.kernel.charset() === 'latin1'
    return countsMatch && hasExpectedDigest && isDigestAcceptable
  }
  return verifyWritten(join(directory.temporary, name), isAsPlanned, options)
}
