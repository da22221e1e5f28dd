/* Groups edits into batches whose requests and replies stay small. */
import { undoEntryOf } from './conditions.ts'
import { dataBytes, type Edit, requestBytes, writeCountOf } from './edits.ts'
import { REPLY_BYTES } from './read.ts'
import { type UndoEntry, undoLines } from './undo-file.ts'

/** A client cannot read jute.maxbuffer, and the transaction is larger than the request, so a batch uses an eighth. */
export const PACKET_SHARE = 8
export const MAX_CONNECTION_FAILURES = 5

const BATCH_EDITS = 1000
/** The headers of an operation in a multi and in its transaction. */
const OPERATION_BYTES = 24

export interface Batch {
  readonly edits: readonly Edit[]
  /** The undo entries of creates, which do not depend on a read. */
  readonly entries: Buffer | undefined
  /** The size limit at the time when the batch was formed. */
  readonly maxBytes: number
}

export interface BatchOptions {
  readonly real: (path: string) => string
  readonly maxEdits: number
  /** The size limit of a request. It may shrink between batches. */
  readonly maxBytes: () => number
}

/** All edits must have the same operation. An edit that exceeds the size limit gets a batch of its own. */
export function* writeBatches(
  edits: Iterable<Edit>,
  { real, maxEdits, maxBytes }: BatchOptions,
): Generator<Batch, undefined> {
  let batch: Edit[] = []
  let request = 0
  let reply = 0
  for (const edit of edits) {
    const acl = 'acl' in edit ? edit.acl : []
    const bytesPerWrite = requestBytes(real(edit.path), 'data' in edit ? dataBytes(edit) : 0, acl) + OPERATION_BYTES
    const size = bytesPerWrite * writeCountOf(edit)
    // A second edit of the same znode depends on the version that results from the first.
    const isRepeated = edit.path === batch.at(-1)?.path
    const full = batch.length >= Math.min(BATCH_EDITS, maxEdits) || reply > REPLY_BYTES
    if (batch.length > 0 && (full || isRepeated || request + size > maxBytes())) {
      yield batchOf(batch, maxBytes())
      batch = []
      request = reply = 0
    }
    batch.push(edit)
    request += size
    reply += 'seen' in edit ? edit.seen.bytes : 0
  }
  if (batch.length > 0) yield batchOf(batch, maxBytes())
}

function batchOf(edits: readonly Edit[], maxBytes: number): Batch {
  const entryOf = (edit: Edit): UndoEntry => undoEntryOf(edit, { path: edit.path, state: 'missing' })
  return { edits, entries: edits[0]!.op === 'create' ? undoLines(edits.map(entryOf)) : undefined, maxBytes }
}
