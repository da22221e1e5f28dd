/*
 * Builds transaction log files from pieces, each of which is a zxid range of one stored log. A group of pieces becomes
 * one file: either a large piece, or small ones with consecutive zxids.
 */

import { writeLogHeader } from '../formats/txnlog/header.ts'
import { mapConcurrent } from '../support/pool.ts'
import { pieceBytes } from './download.ts'
import type { Piece } from './history.ts'
import type { Repository } from './repository.ts'

/** An archiver writes many small logs. They are fetched together and joined into one file. */
const SMALL_BYTES = 256 << 10
const PARALLEL_SMALL = 16
const SMALL_PER_FILE = 256

export function groupSmallPieces(pieces: readonly Piece[]): Piece[][] {
  const groups: Piece[][] = []
  for (const piece of pieces) {
    const group = groups.at(-1)
    if (group !== undefined && canAppend(group, piece)) group.push(piece)
    else groups.push([piece])
  }
  return groups
}

function canAppend(group: readonly Piece[], piece: Piece): boolean {
  if (group.length >= SMALL_PER_FILE || !isSmall(group[0]!) || !isSmall(piece)) return false
  return group.at(-1)!.toZxid + 1n === piece.fromZxid
}

const isSmall = ({ log }: Piece): boolean => log.rawBytes <= SMALL_BYTES

export async function* logBytes(
  repository: Repository,
  group: readonly Piece[],
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  yield writeLogHeader()
  if (group.length === 1) return yield* pieceBytes(repository, group[0]!, signal)
  const parts = await mapConcurrent(group, PARALLEL_SMALL, async (piece) => {
    const chunks: Buffer[] = []
    for await (const chunk of pieceBytes(repository, piece, signal)) chunks.push(Buffer.from(chunk))
    return chunks
  })
  // The parts are joined, because each write is a trip to the thread pool.
  for (let at = 0; at < parts.length; at += PARALLEL_SMALL) {
    yield Buffer.concat(parts.slice(at, at + PARALLEL_SMALL).flat())
  }
}
