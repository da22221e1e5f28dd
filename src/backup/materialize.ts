/* Writes stored snapshots and transactions into a temporary data directory. */

import { mkdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeLogName, makeSnapshotName } from '../datadir/names.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../formats/txnlog/scan.ts'
import { type ArrivingFile, createArrivingFile } from '../io/arriving-file.ts'
import { temporaryDirectory, temporaryError } from '../io/temporary-directory.ts'
import { mapConcurrent } from '../support/pool.ts'
import { noProgress, type Progress, type TaskContext } from '../support/progress.ts'
import { objectBytes } from './download.ts'
import type { SnapshotEntry, StoredObject } from './format.ts'
import type { Piece } from './history.ts'
import { groupSmallPieces, logBytes } from './join-logs.ts'
import type { Repository } from './repository.ts'

const PARALLEL_FILES = 2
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

/** Reads the files while they arrive. They are not yet verified, so its result counts only if the fetch succeeds. */
export type EarlyReader = (files: Materialized, progress: Progress) => Promise<void>

interface Transfer {
  readonly file: ArrivingFile
  readonly chunks: AsyncIterable<Uint8Array>
}

/**
 * Throws `input.damaged-object` with the object as its `file`, `input.identity` and `stopped.output`. An error of
 * `readEarly` is thrown only if all objects are intact.
 */
export async function materialize(
  repository: Repository,
  { snapshots, pieces }: Selection,
  { signal, progress }: TaskContext,
  readEarly?: EarlyReader,
): Promise<Materialized> {
  // A missing or wrong identity fails here, before any file is created.
  await repository.decryption()
  const objects = [...snapshots.map(({ snapshot }) => snapshot), ...pieces.map(({ log }) => log)]
  const { directory, remove } = await temporaryDirectory('zkops-backup-', tmpdir())
  const materialized = { directory, objects, juteMaxbuffer: juteMaxbufferFor(objects), remove }
  const versionDirectory = join(directory, 'version-2')

  const abortOnFailure = new AbortController()
  const combinedSignal = AbortSignal.any([signal, abortOnFailure.signal])
  const transfers: Transfer[] = []
  let earlyRead: Promise<void> | undefined
  const totalBytes = objects.reduce((sum, { rawBytes }) => sum + rawBytes, 0)
  progress.start(`fetching from ${repository.store.location}`, totalBytes, 'bytes')
  try {
    mkdirSync(versionDirectory, { mode: 0o700 })
    for (const { snapshot, afterZxid } of snapshots) {
      const file = createArrivingFile(join(versionDirectory, makeSnapshotName(afterZxid)), signal, snapshot.rawBytes)
      transfers.push({ file, chunks: objectBytes(repository, snapshot, combinedSignal) })
    }
    for (const group of groupSmallPieces(pieces)) {
      const file = createArrivingFile(join(versionDirectory, makeLogName(group[0]!.fromZxid)), signal)
      transfers.push({ file, chunks: logBytes(repository, group, combinedSignal) })
    }

    let isFetched = false
    const readerProgress = phasesWhen(() => isFetched, progress)
    earlyRead = readEarly?.(materialized, readerProgress)
    // The failure is reported after the transfer.
    earlyRead?.catch(() => {})
    // A replay cannot begin until it has the snapshot, so the logs must not compete with it.
    await transferInStages([transfers.slice(0, snapshots.length), transfers.slice(snapshots.length)], progress)
    isFetched = true
    await earlyRead
    return materialized
  } catch (error) {
    abortOnFailure.abort(error)
    for (const { file } of transfers) file.fail(error)
    await Promise.allSettled([earlyRead])
    await remove()
    throw temporaryError(error)
  } finally {
    for (const { file } of transfers) file.unregister()
    progress.finish()
  }
}

/** Shows only the phases that start while `isShown` holds, because there is one progress line. */
function phasesWhen(isShown: () => boolean, progress: Progress): Progress {
  let phaseProgress = noProgress
  return {
    ...noProgress,
    start(...phase) {
      phaseProgress = isShown() ? progress : noProgress
      phaseProgress.start(...phase)
    },
    update: (done) => phaseProgress.update(done),
  }
}

async function transferInStages(stages: readonly (readonly Transfer[])[], progress: Progress): Promise<void> {
  let done = 0
  const onWritten = (bytes: number): void => {
    done += bytes
    progress.update(done)
  }
  for (const transfers of stages) {
    await mapConcurrent(transfers, PARALLEL_FILES, ({ file, chunks }) => file.fill(chunks, onWritten))
  }
}

/** A `jute.maxbuffer` that is large enough to read the objects. */
export function juteMaxbufferFor(objects: readonly StoredObject[]): number {
  return objects.reduce((maxSize, { largest }) => Math.max(maxSize, largest), DEFAULT_JUTE_MAXBUFFER)
}
