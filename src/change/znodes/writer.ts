/*
 * Applies edits in batches. For each batch it reads the znodes again, leaves out those that differ from the plan,
 * saves the old content, and sends one multi. If that fails, the edits are sent singly to find the ones in conflict.
 * After a lost reply it reads the znodes to see what was applied, and never repeats a write blindly.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { isTransient } from '../../net/client/errors.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { CounterAdvancerOptions } from './advance.ts'
import { CREATED, conflictReason, DELETED, isApplied, NO_PARENT, readStates, undoEntryOf } from './conditions.ts'
import { dataBytes, type Edit, requestBytes, writeCountOf } from './edits.ts'
import { type Conflict, record } from './model.ts'
import { REPLY_BYTES } from './read.ts'
import { sendMulti, sendOne } from './requests.ts'
import { counterOf } from './sequence.ts'
import { type UndoEntry, type UndoWriter, undoLines } from './undo-file.ts'

/** A client cannot read jute.maxbuffer, and the transaction is larger than the request, so a batch uses an eighth. */
export const PACKET_SHARE = 8
export const MAX_CONNECTION_FAILURES = 5

const BATCH_EDITS = 1000
/** The headers of an operation in a multi and in its transaction. */
const OPERATION_BYTES = 24

interface Batch {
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
function* writeBatches(edits: Iterable<Edit>, { real, maxEdits, maxBytes }: BatchOptions): Generator<Batch, undefined> {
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

export interface WriterOptions extends CounterAdvancerOptions {
  readonly undo: UndoWriter
  /** Selects the conflicts that do not keep the change from its goal. Their writes are left out silently. */
  readonly isHarmless?: ((conflict: Conflict) => boolean) | undefined
}

export interface Writer {
  /** The number of writes that were or may have been applied. */
  readonly written: number
  /** The paths that were left out because of a conflict. */
  readonly skipped: ReadonlySet<string>
  /** All edits must have the same operation. Throws `server.*` and `stopped.journal`. */
  write(edits: Iterable<Edit>, onProgress: (done: number) => void): Promise<void>
}

const REASONS: Readonly<Record<string, string>> = {
  'server.node-exists': CREATED,
  'server.bad-version': 'changed by another client',
  'server.not-empty': 'has children that the plan does not delete',
  'server.no-children-for-ephemerals': 'the parent is ephemeral',
  'server.no-auth': 'permission denied',
}

interface Pending {
  readonly edit: Edit
  /** The position of its entry in the batch of the undo file. */
  readonly index: number
}

const editsOf = (pending: readonly Pending[]): Edit[] => pending.map(({ edit }) => edit)

export function createWriter({ connection, undo, rate, packetBytes, conflicts, isHarmless }: WriterOptions): Writer {
  const skipped = new Set<string>()
  let batchBytes = packetBytes / PACKET_SHARE
  let written = 0

  const batches = (edits: Iterable<Edit>): Generator<Batch, undefined> =>
    writeBatches(edits, { real: connection.real, maxEdits: rate.batchSize, maxBytes: () => batchBytes })

  function skip({ path }: Edit, reason: string): void {
    if (!skipped.has(path) && !isHarmless?.({ path, reason })) record(conflicts, { path, reason })
    skipped.add(path)
  }

  /** Returns the edits whose znodes still match the plan, with their undo entries. */
  async function filterUnchanged(planned: readonly Edit[]): Promise<{ edits: Edit[]; entries: Buffer }> {
    await connection.recover()
    const states = await readStates(connection, planned)
    const edits: Edit[] = []
    const entries: UndoEntry[] = []
    for (const [index, edit] of planned.entries()) {
      const live = states[index]!
      // Skip further edits of a znode that another client created first.
      if (edit.op !== 'create' && edit.seen.czxid === null && skipped.has(edit.path)) continue
      if (edit.op === 'delete' && live.state === 'missing') continue
      const obstacle = conflictReason(edit, live)
      if (obstacle !== undefined) {
        skip(edit, obstacle)
      } else {
        edits.push(edit.op === 'delete' ? { ...edit, savedCounter: counterOf(live.stat!) } : edit)
        entries.push(undoEntryOf(edit, live))
      }
    }
    return { edits, entries: undoLines(entries) }
  }

  async function writeBatch(batch: Batch, whileWaiting: () => void): Promise<void> {
    const { edits, entries } = batch.entries ? { ...batch, entries: batch.entries } : await filterUnchanged(batch.edits)
    if (edits.length === 0) return
    await undo.begin(entries)
    written += edits.length
    await send(edits, whileWaiting)
  }

  async function send(batch: readonly Edit[], whileWaiting: () => void): Promise<void> {
    const all = batch.map((edit, index): Pending => ({ edit, index }))
    const unapplied: number[] = []
    let failures = 0
    let useMulti = all.length > 1 && all[0]!.edit.op !== 'setacl'
    let zxid: string | null = null
    let fatal: unknown

    /** After a lost reply, an edit that fails now may have been applied before. */
    const abandon = ({ edit, index }: Pending, reason?: string): void => {
      if (reason !== undefined) skip(edit, reason)
      if (failures === 0) unapplied.push(index)
    }
    /** Servers delete empty containers automatically. The undo still has to recreate the container for its children. */
    const handleMissing = (one: Pending): void => {
      if (one.edit.op !== 'delete') {
        abandon(one, one.edit.op === 'create' ? NO_PARENT : DELETED)
      } else if (!one.edit.hadChildren) {
        abandon(one)
      }
    }
    const recheck = async (pending: readonly Pending[]): Promise<Pending[]> => {
      if (failures === 0 && pending[0]!.edit.op === 'create') return [...pending]
      if (failures > 0) await connection.recover()
      const states = await readStates(connection, editsOf(pending))
      return pending.filter((one, index) => {
        const live = states[index]!
        if (failures > 0 && isApplied(one.edit, live)) return false
        const obstacle = conflictReason(one.edit, live)
        if (obstacle === undefined) return true
        if (live.state === 'missing') handleMissing(one)
        else abandon(one, obstacle)
        return false
      })
    }

    // No request can be made conditional on the creation zxid, so it is compared again after the slow disk write.
    let pendingEdits = await recheck(all)
    while (pendingEdits.length > 0) {
      const edits = editsOf(pendingEdits)
      const replies = Promise.allSettled(
        useMulti ? [sendMulti(connection, edits)] : edits.map((edit) => sendOne(connection, edit)),
      )
      // The request is sent at the end of this turn of the event loop.
      await nextTurn()
      whileWaiting()
      const results = await replies
      connection.signal.throwIfAborted()
      const errors: unknown[] = results.map((result) => (result.status === 'rejected' ? result.reason : undefined))
      if (errors.every((error) => error === undefined)) {
        const [only] = results
        if (results.length === 1 && pendingEdits.length === all.length && only?.status === 'fulfilled') {
          zxid = only.value
        }
        break
      }
      const failed = useMulti ? pendingEdits : pendingEdits.filter((_, index) => errors[index] !== undefined)
      const lost = errors.find(isTransient)
      if (lost !== undefined) {
        if (++failures === MAX_CONNECTION_FAILURES) throw droppedRequest(lost, failed[0]!.edit)
        // A server also drops the connection when a request exceeds its jute.maxbuffer.
        if (useMulti && failures > 1) batchBytes /= PACKET_SHARE
        useMulti &&= failures === 1
        pendingEdits = await recheck(failed)
      } else if (useMulti) {
        useMulti = false
        pendingEdits = await recheck(failed)
      } else {
        const open = new Set(failures === 0 ? failed : await recheck(failed))
        for (const [index, one] of pendingEdits.entries()) {
          if (!open.has(one)) continue
          const code = errors[index] instanceof ZkopsError ? errors[index].code : ''
          if (code === 'server.no-node') handleMissing(one)
          else abandon(one, REASONS[code])
          if (code !== 'server.no-node' && REASONS[code] === undefined) fatal ??= errors[index]
        }
        break
      }
    }
    written -= unapplied.length
    await undo.end(zxid, unapplied)
    if (fatal !== undefined) throw fatal
  }

  return {
    get written() {
      return written
    },
    skipped,
    async write(edits, onProgress) {
      let done = 0
      const remaining = batches(edits)
      let ahead: IteratorResult<Batch, undefined> | undefined
      // The next batch is formed while the server applies the current one.
      const peek = (): Batch | undefined => (ahead ??= remaining.next()).value
      for (let next = peek(); next !== undefined; next = peek()) {
        ahead = undefined
        for (const batch of next.maxBytes === batchBytes ? [next] : batches(next.edits)) {
          await rate.take(batch.edits.length)
          connection.signal.throwIfAborted()
          await writeBatch(batch, peek)
          onProgress((done += batch.edits.length))
        }
      }
    },
  }
}

function droppedRequest(cause: ZkopsError, edit: Edit): ZkopsError {
  const message = `the write to ${edit.path} (${dataBytes(edit)} B) was not answered in ${MAX_CONNECTION_FAILURES} attempts`
  const hint = 'Check that the ensemble is stable, and that the value is below the jute.maxbuffer of the servers.'
  return new ZkopsError(cause.code, message, { hint, cause })
}
