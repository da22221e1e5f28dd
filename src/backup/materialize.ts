/* Writes stored snapshots and transactions into a temporary data directory. */

import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeLogName, makeSnapshotName } from '../datadir/names.ts'
import { writeLogHeader } from '../formats/txnlog/header.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../formats/txnlog/scan.ts'
import { temporaryDirectory, temporaryError } from '../io/temporary-directory.ts'
import { mapConcurrent } from '../support/pool.ts'
import type { TaskContext } from '../support/progress.ts'
import { objectBytes, pieceBytes } from './download.ts'
import type { SnapshotEntry, StoredObject } from './format.ts'
import type { Piece } from './history.ts'
import type { Repository } from './repository.ts'

const PARALLEL_FILES = 3
/** An archiver writes many small logs. They are fetched together and joined into one file. */
const SMALL_BYTES = 256 << 10
const PARALLEL_SMALL = 16
const SMALL_PER_FILE = 256

export interface Selection {
  /** Each snapshot with the zxid that its file is named after. */
  readonly snapshots: readonly { readonly snapshot: SnapshotEntry; readonly afterZxid: bigint }[]
  readonly pieces: readonly Piece[]
}

export interface Materialized {
  /** A data directory with mode 0700, whose `version-2` has uncompressed files. */
  readonly directory: string
  readonly objects: readonly StoredObject[]
  /** A `jute.maxbuffer` that is large enough to read the files. */
  readonly juteMaxbuffer: number
  /** Deletes the directory. It is also deleted when the process exits. */
  remove(): Promise<void>
}

/** Throws `input.damaged-object` with the object as its `file`, `input.identity` and `stopped.output`. */
export async function materialize(
  repository: Repository,
  { snapshots, pieces }: Selection,
  { signal, progress }: TaskContext,
): Promise<Materialized> {
  await repository.decryption()
  const objects = [...snapshots.map(({ snapshot }) => snapshot), ...pieces.map(({ log }) => log)]
  const temporary = await temporaryDirectory('zkops-backup-', tmpdir())
  const versionDirectory = join(temporary.directory, 'version-2')
  const failed = new AbortController()
  const combinedSignal = AbortSignal.any([signal, failed.signal])
  const files: [string, AsyncIterable<Uint8Array>][] = [
    ...snapshots.map(({ snapshot, afterZxid }): (typeof files)[number] => [
      makeSnapshotName(afterZxid),
      objectBytes(repository, snapshot, combinedSignal),
    ]),
    ...groupSmallPieces(pieces).map((group): (typeof files)[number] => [
      makeLogName(group[0]!.fromZxid),
      logBytes(repository, group, combinedSignal),
    ]),
  ]
  let done = 0
  const total = objects.reduce((sum, { rawBytes }) => sum + rawBytes, 0)
  progress.start(`fetching from ${repository.store.location}`, total, 'bytes')
  try {
    mkdirSync(versionDirectory, { mode: 0o700 })
    await mapConcurrent(files, PARALLEL_FILES, async ([name, chunks]) => {
      const descriptor = openSync(join(versionDirectory, name), 'wx', 0o600)
      try {
        for await (const chunk of chunks) {
          writeFileSync(descriptor, chunk)
          progress.update((done += chunk.length))
        }
      } finally {
        closeSync(descriptor)
      }
    })
  } catch (error) {
    failed.abort(error)
    await temporary.remove()
    throw temporaryError(error)
  } finally {
    progress.finish()
  }
  return { directory: temporary.directory, objects, juteMaxbuffer: juteMaxbufferFor(objects), remove: temporary.remove }
}

/** A `jute.maxbuffer` that is large enough to read the objects. */
export function juteMaxbufferFor(objects: readonly StoredObject[]): number {
  return objects.reduce((maxSize, { largest }) => Math.max(maxSize, largest), DEFAULT_JUTE_MAXBUFFER)
}

function groupSmallPieces(pieces: readonly Piece[]): Piece[][] {
  const result: Piece[][] = []
  for (const piece of pieces) {
    const group = result.at(-1)
    const joins = group !== undefined && group.length < SMALL_PER_FILE && [group[0]!, piece].every(isSmall)
    if (joins && group.at(-1)!.toZxid + 1n === piece.fromZxid) group.push(piece)
    else result.push([piece])
  }
  return result
}

const isSmall = ({ log }: Piece): boolean => log.rawBytes <= SMALL_BYTES

async function* logBytes(
  repository: Repository,
  group: readonly Piece[],
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  yield writeLogHeader()
  if (group.length === 1) return yield* pieceBytes(repository, group[0]!, signal)
  const parts = await mapConcurrent(group, PARALLEL_SMALL, async (piece) => {
    const chunks: Buffer[] = []
    for await (const chunk of pieceBytes(repository, piece, signal)) chunks.push(chunk)
    return chunks
  })
  yield* parts.flat()
}
