/*
 * Splits edits into batches that each fit into one multi. A batch is limited by its number of edits, the size of its
 * request, and the size of the old values that are read for the undo file.
 */

import { undoEntryOf } from './conditions.ts'
import { dataBytes, type Edit, writeCountOf } from './edits.ts'
import { REPLY_BYTES } from './read.ts'
import { requestBytes } from './request-size.ts'
import { type UndoEntry, undoLines } from './undo-file.ts'

const BATCH_EDITS = 1000
/** The headers of an operation in a multi and in its transaction. */
const OPERATION_BYTES = 24

export interface Batch {
  readonly edits: readonly Edit[]
  /**
   * The undo entries of a batch of creates. Undefined for other operations, whose entries need a read of the znodes.
   */
  readonly entries: Buffer | undefined
  /** The size limit at the time when the batch was formed. */
  readonly maxBytes: number
}

export interface BatchOptions {
  /** Converts the path of an edit to the path on the server, which includes the chroot. */
  readonly real: (path: string) => string
  readonly maxEdits: number
  /** The size limit of a request. It may shrink between batches. */
  readonly maxBytes: () => number
}

/** All edits must have the same operation. An edit that exceeds the size limit gets a batch of its own. */
export function* splitIntoBatches(
  edits: Iterable<Edit>,
  { real, maxEdits, maxBytes }: BatchOptions,
): Generator<Batch, undefined> {
  let batch: Edit[] = []
  let requestSize = 0
  // The size of the old values, which are read before the batch is written.
  let replySize = 0
  for (const edit of edits) {
    const acl = 'acl' in edit ? edit.acl : []
    const bytesPerWrite = requestBytes(real(edit.path), 'data' in edit ? dataBytes(edit) : 0, acl) + OPERATION_BYTES
    const size = bytesPerWrite * writeCountOf(edit)
    // A second edit of the same znode depends on the version that results from the first, so it starts a new batch.
    const isRepeated = edit.path === batch.at(-1)?.path
    const isFull = batch.length >= Math.min(BATCH_EDITS, maxEdits) || replySize > REPLY_BYTES
    const mustStartNew = isFull || isRepeated || requestSize + size > maxBytes()
    if (batch.length > 0 && mustStartNew) {
      yield createBatch(batch, maxBytes())
      batch = []
      requestSize = 0
      replySize = 0
    }
    batch.push(edit)
    requestSize += size
    replySize += 'seen' in edit ? edit.seen.bytes : 0
  }
  if (batch.length > 0) yield createBatch(batch, maxBytes())
}

function createBatch(edits: readonly Edit[], maxBytes: number): Batch {
  const entryOf = (edit: Edit): UndoEntry => undoEntryOf(edit, { path: edit.path, state: 'missing' })
  return { edits, entries: edits[0]!.op === 'create' ? undoLines(edits.map(entryOf)) : undefined, maxBytes }
}
