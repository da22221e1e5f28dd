/*
 * Applies edits in batches. For each batch it reads the znodes again, leaves out those that differ from the plan,
 * saves the old content, and sends one multi. If that fails, the edits are sent singly to find the ones in conflict.
 * After a lost reply it reads the znodes to see what was applied, and never repeats a write blindly.
 */

import type { CounterAdvancerOptions } from './advance.ts'
import { conflictReason, readStates, undoEntryOf } from './conditions.ts'
import type { Edit } from './edits.ts'
import type { Conflict, LiveZnode } from './model.ts'
import { sendBatch } from './send-batch.ts'
import { counterOf } from './sequence.ts'
import { type Batch, splitIntoBatches } from './split-batches.ts'
import { record } from './tally.ts'
import { type UndoEntry, type UndoWriter, undoLines } from './undo-file.ts'

/** A client cannot read jute.maxbuffer, and the transaction is larger than the request, so a batch uses an eighth. */
export const PACKET_SHARE = 8

export interface WriterOptions extends CounterAdvancerOptions {
  readonly undo: UndoWriter
  /** Selects the conflicts that do not keep the change from its goal. Their writes are left out silently. */
  readonly isHarmless?: ((conflict: Conflict) => boolean) | undefined
  /** Called after each batch, once the run has written anything. */
  readonly onWritten?: (() => Promise<void>) | undefined
}

export class Writer {
  /** The number of writes that were or may have been applied. */
  written = 0
  /** The paths that were left out because of a conflict. */
  readonly skipped = new Set<string>()
  private readonly options: WriterOptions
  private batchBytes: number

  constructor(options: WriterOptions) {
    this.options = options
    this.batchBytes = options.packetBytes / PACKET_SHARE
  }

  /** All edits must have the same operation. Throws `server.*` and `stopped.journal`. */
  async write(edits: Iterable<Edit>, onProgress: (done: number) => void): Promise<void> {
    const { connection, rate } = this.options
    const remainingBatches = this.batches(edits)
    let lookahead: IteratorResult<Batch, undefined> | undefined
    // The next batch is formed while the server applies the current one.
    const peek = (): Batch | undefined => {
      lookahead ??= remainingBatches.next()
      return lookahead.value
    }

    let done = 0
    for (let nextBatch = peek(); nextBatch !== undefined; nextBatch = peek()) {
      lookahead = undefined
      // A batch that was formed before the size limit shrank is split again.
      const batches = nextBatch.maxBytes === this.batchBytes ? [nextBatch] : this.batches(nextBatch.edits)
      for (const batch of batches) {
        await rate.take(batch.edits.length)
        connection.signal.throwIfAborted()
        await this.writeBatch(batch, peek)
        done += batch.edits.length
        onProgress(done)
      }
    }
  }

  private batches(edits: Iterable<Edit>): Generator<Batch, undefined> {
    const { connection, rate } = this.options
    return splitIntoBatches(edits, { real: connection.real, maxEdits: rate.batchSize, maxBytes: () => this.batchBytes })
  }

  private async writeBatch(batch: Batch, whileWaiting: () => void): Promise<void> {
    const { connection, undo, onWritten } = this.options
    // Creates already have their undo entries. All other edits are first compared with the live znodes.
    const { edits, entries } = batch.entries
      ? { edits: batch.edits, entries: batch.entries }
      : await this.filterUnchanged(batch.edits)
    if (edits.length === 0) return
    await undo.begin(entries)
    // The edits count as written until the reply shows otherwise, because `sendBatch` may throw after it has sent them.
    this.written += edits.length

    const { zxid, unapplied, fatal } = await sendBatch(edits, {
      connection,
      whileWaiting,
      onConflict: (edit, reason) => this.skip(edit, reason),
      onOversized: () => {
        this.batchBytes /= PACKET_SHARE
      },
    })
    this.written -= unapplied.length
    await undo.end(zxid, unapplied)
    if (this.written > 0) await onWritten?.()
    if (fatal !== undefined) throw fatal
  }

  /** Returns the edits whose znodes still match the plan, with their undo entries. */
  private async filterUnchanged(planned: readonly Edit[]): Promise<{ edits: Edit[]; entries: Buffer }> {
    const { connection } = this.options
    await connection.recover()
    const states = await readStates(connection, planned)
    const edits: Edit[] = []
    const entries: UndoEntry[] = []
    for (const [index, edit] of planned.entries()) {
      const live = states[index]!
      if (this.isObsolete(edit, live)) continue
      const conflict = conflictReason(edit, live)
      if (conflict !== undefined) {
        this.skip(edit, conflict)
      } else {
        edits.push(edit.op === 'delete' ? { ...edit, savedCounter: counterOf(live.stat!) } : edit)
        entries.push(undoEntryOf(edit, live))
      }
    }
    return { edits, entries: undoLines(entries) }
  }

  /**
   * Whether the edit is dropped without a new conflict: the znode to delete is already gone, or the edit depends on a
   * create of this change (its czxid is null) that was skipped.
   */
  private isObsolete(edit: Edit, live: LiveZnode): boolean {
    if (edit.op === 'delete' && live.state === 'missing') return true
    return edit.op !== 'create' && edit.seen.czxid === null && this.skipped.has(edit.path)
  }

  private skip({ path }: Edit, reason: string): void {
    const { skipped } = this
    const { conflicts, isHarmless } = this.options
    if (!skipped.has(path) && !isHarmless?.({ path, reason })) record(conflicts, { path, reason })
    skipped.add(path)
  }
}
