/*
 * The left snapshot of a diff: an index of znode offsets, with random access to their bytes. A plain file is reread in
 * place. The znodes of a compressed file, standard input or a replayed tree are copied to a temporary file.
 */

import { stat } from 'node:fs/promises'
import { requireIntact } from '../../../datadir/read/intact-snapshot.ts'
import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { isUncompressed } from '../../../datadir/write/values.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { type AclTable, aclTable } from '../../../formats/snapshot/acls.ts'
import { createNodePair, MAX_RECORD_BYTES, type NodePair } from '../../../formats/snapshot/kernel/node-pair.ts'
import { AFTER_DATA_BYTES, nodeIn, type SnapshotNode } from '../../../formats/snapshot/node.ts'
import { NodeIndex } from '../../../formats/snapshot/node-index.ts'
import { CACHE_BYTES, type CachedFile, openCached } from '../../../io/cached-file.ts'
import { throwFileError, ZkopsError } from '../../../support/errors.ts'
import { createTemporaryCopy, type NodeCopy } from './node-copy.ts'

export interface LeftSide {
  readonly index: NodeIndex
  readonly acls: AclTable
  /** Reads `length` bytes at a node's offset, or fewer at the end of the file. Valid until the next call. */
  bytes(offset: number, length: number): Buffer
  /** Reads the node at `offset`. Its fields are views that are valid until the next call. */
  node(offset: number): SnapshotNode
  /** The kernel that compares two nodes. */
  readonly pair: NodePair
  /** Loads the node at `offset` as the left side of `pair`, until the next read. Returns false if it is too large. */
  select(offset: number): boolean
  close(): Promise<void>
}

/** The size of the first attempt to read a node, which is enough for an ordinary record. */
const FIRST_READ_BYTES = 1 << 10
const LARGE_NODE_BYTES = 4 * FIRST_READ_BYTES
/** No indexed znode is this large, so a greater length means that the file has changed since it was indexed. */
const MAX_READ_BYTES = 256 << 20

/** Reads the entire snapshot. Throws `input.damaged-snapshot` if it is damaged, and `input.*` for file errors. */
export async function openLeftSide(snapshot: ReadableSnapshot, options: ReadSnapshotOptions): Promise<LeftSide> {
  const { file } = snapshot
  const isPlain = snapshot.open === undefined && (await isPlainFile(file, options.signal))
  const copy = isPlain ? undefined : await createTemporaryCopy()
  let cachedFile: CachedFile | undefined
  const close = async () => {
    await cachedFile?.close()
    await copy?.remove()
  }
  try {
    // The file is opened first, so it stays readable if it is deleted after indexing.
    const pair = createNodePair(CACHE_BYTES)
    cachedFile = await openCached(copy?.file ?? file, pair.cache)
    const { index, acls } = await indexNodes(snapshot, copy, options)
    const fileStart = copy?.startOffset() ?? 0
    return { index, acls, pair, ...nodeReader(cachedFile, fileStart, file, pair), close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Reads the snapshot once, to index its znodes and to fill the copy if there is one. */
async function indexNodes(
  snapshot: ReadableSnapshot,
  copy: NodeCopy | undefined,
  options: ReadSnapshotOptions,
): Promise<Pick<LeftSide, 'index' | 'acls'>> {
  const index = new NodeIndex()
  let acls = aclTable([])
  for await (const part of readSnapshot(snapshot, options)) {
    if (part.kind === 'acls') {
      acls = part.acls
    } else if (part.kind === 'nodes') {
      index.add(part)
      copy?.add(part)
    } else if (part.kind === 'end') {
      requireIntact(part, snapshot.file)
    }
  }
  index.finish()
  return { index, acls }
}

/** Callers pass offsets in the snapshot. `fileStart` is the snapshot offset at which `cachedFile` begins. */
function nodeReader(
  cachedFile: CachedFile,
  fileStart: number,
  file: string,
  pair: NodePair,
): Pick<LeftSide, 'bytes' | 'node' | 'select'> {
  const tryLoad = (offset: number, length: number): boolean =>
    pair.setLeft(cachedFile.locate(offset - fileStart, length), cachedFile.end())
  return {
    // The size of the record is unknown, so ever larger reads are tried until it fits.
    select: (offset) => tryLoad(offset, 1) || tryLoad(offset, LARGE_NODE_BYTES) || tryLoad(offset, MAX_RECORD_BYTES),
    bytes: (offset, length) => cachedFile.bytes(offset - fileStart, length),
    node(offset) {
      let length = FIRST_READ_BYTES
      for (;;) {
        const bytes = cachedFile.bytes(offset - fileStart, length)
        const node = nodeIn(bytes)
        if (node !== undefined) return node

        // The record did not fit, so it is read again with the length that it declares. The file must have changed if
        // that length was already read, extends past the end of the file, or is implausibly large.
        const neededBytes = bytes.length < INT_BYTES ? 0 : minRecordLength(bytes)
        if (neededBytes <= bytes.length || bytes.length < length || neededBytes > MAX_READ_BYTES) {
          throw fileChangedError(file, offset)
        }
        length = neededBytes
      }
    },
  }
}

/** The size of the first znode in `bytes`, or a lower bound if its data length is not included. */
function minRecordLength(bytes: Buffer): number {
  const dataAt = INT_BYTES + bytes.readUInt32BE(0)
  if (bytes.length < dataAt + INT_BYTES) return dataAt + INT_BYTES
  return dataAt + INT_BYTES + Math.max(0, bytes.readInt32BE(dataAt)) + AFTER_DATA_BYTES
}

export function fileChangedError(file: string, offset: number): ZkopsError {
  return new ZkopsError('input.changed', `${file} changed while it was being read`, {
    file,
    offset,
    hint: 'Run the command again on a copy.',
  })
}

async function isPlainFile(file: string, signal: AbortSignal): Promise<boolean> {
  if (file === '-') return false
  const status = await stat(file).catch(throwFileError(file))
  // A pipe can be read only once.
  if (!status.isFile() && !status.isDirectory()) return false
  return isUncompressed(file, signal)
}
