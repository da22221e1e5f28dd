/*
 * A worker thread that encodes, compresses and writes one row group while the main thread collects the next. This module is also
 * the worker's entry point. The main thread waits synchronously, so one group is in flight however many a batch of input yields.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker, workerData } from 'node:worker_threads'
import { groupEncoder } from '../../formats/parquet/encoder.ts'
import type { GroupMetadata, Page, RowGroup } from '../../formats/parquet/types.ts'
import { writeFully } from '../../io/pieces.ts'
import { attempt, systemErrorCode } from '../../support/errors.ts'

export interface EncoderThread {
  /** False until the thread has started, and after `stop`. A thread that cannot start is never ready. */
  isReady(): boolean
  /** Copies the group and starts to write it. Any earlier group must have been collected. */
  send(group: RowGroup, offset: number): void
  /** Waits for the group that was sent, if there is one, and rethrows its write error. */
  collect(): GroupMetadata | undefined
  stop(): Promise<void>
}

interface Setup {
  readonly fd: number
  readonly port: MessagePort
  readonly state: Int32Array
}

/** `buffer` holds the pages of the group. It moves back and forth between the threads. */
interface Request {
  readonly group: RowGroup
  readonly offset: number
  readonly buffer: ArrayBuffer
}

/** An error loses its `code` when it is cloned. */
type Reply = { readonly buffer: ArrayBuffer } & (
  | { readonly metadata: GroupMetadata }
  | { readonly error: Error; readonly code: string | undefined }
)

/** A typed array must start at a multiple of its element size. */
const ALIGNMENT_BYTES = 8
const STATE = { starting: 0, idle: 1, busy: 2 } as const

/** The thread appends to `fd`, which must stay open until `stop` has resolved. */
export function startEncoderThread(fd: number): EncoderThread {
  const { port1: port, port2 } = new MessageChannel()
  const state = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  const worker = startWorker({ fd, port: port2, state })
  let buffer = new ArrayBuffer(0)
  let isSent = false
  let termination: Promise<unknown> | undefined
  return {
    isReady: () => termination === undefined && Atomics.load(state, 0) !== STATE.starting,
    send(group, offset) {
      const neededBytes = pagesBytes(group)
      // The spare space saves an allocation for each slightly larger group.
      if (neededBytes > buffer.byteLength) buffer = new ArrayBuffer(2 * neededBytes)
      Atomics.store(state, 0, STATE.busy)
      port.postMessage({ group: copyInto(buffer, group), offset, buffer } satisfies Request, [buffer])
      isSent = true
    },
    collect() {
      if (!isSent) return undefined
      isSent = false
      while (Atomics.load(state, 0) === STATE.busy) Atomics.wait(state, 0, STATE.busy)
      const reply = receiveMessageOnPort(port)!.message as Reply
      buffer = reply.buffer
      if ('error' in reply) throw Object.assign(reply.error, { code: reply.code })
      return reply.metadata
    },
    async stop() {
      termination ??= Promise.resolve(worker?.terminate())
      buffer = new ArrayBuffer(0)
      port.close()
      await termination
    },
  }
}

/** If the thread cannot start, for example at a limit on threads, it is never ready and the caller does its work. */
function startWorker(setup: Setup): Worker | undefined {
  const options = { workerData: { parquetEncoder: setup }, transferList: [setup.port] }
  return attempt(() => new Worker(new URL(import.meta.url), options).on('error', () => {}))
}

function alignedBytes(array: ArrayBufferView | undefined): number {
  return Math.ceil((array?.byteLength ?? 0) / ALIGNMENT_BYTES) * ALIGNMENT_BYTES
}

function pagesBytes({ chunks }: RowGroup): number {
  const arrays = chunks.flatMap(({ pages }) => pages.flatMap((page) => Object.values(page)))
  return arrays.reduce((sum: number, array: ArrayBufferView) => sum + alignedBytes(array), 0)
}

function copyInto(buffer: ArrayBuffer, group: RowGroup): RowGroup {
  let at = 0
  const copy = <T extends Page['values']>(array: T): T => {
    const ArrayType = array instanceof Int32Array ? Int32Array : Uint8Array
    const target = new ArrayType(buffer, at, array.length)
    target.set(array)
    at += alignedBytes(array)
    return target as T
  }
  const copyPage = ({ values, definitionLevels, repetitionLevels }: Page): Page => {
    const page = { values: copy(values), definitionLevels: copy(definitionLevels) }
    return repetitionLevels === undefined ? page : { ...page, repetitionLevels: copy(repetitionLevels) }
  }
  return { ...group, chunks: group.chunks.map((chunk) => ({ ...chunk, pages: chunk.pages.map(copyPage) })) }
}

function serve({ fd, port, state }: Setup): void {
  const encode = groupEncoder((bytes) => writeFully(fd, bytes))
  port.on('message', ({ group, offset, buffer }: Request) => {
    try {
      port.postMessage({ buffer, metadata: encode(group, offset) } satisfies Reply, [buffer])
    } catch (error) {
      port.postMessage({ buffer, error: error as Error, code: systemErrorCode(error) } satisfies Reply, [buffer])
    } finally {
      Atomics.store(state, 0, STATE.idle)
      Atomics.notify(state, 0)
    }
  })
  Atomics.store(state, 0, STATE.idle)
}

if (workerData?.parquetEncoder) serve(workerData.parquetEncoder)
