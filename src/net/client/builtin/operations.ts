/* The Session of the built-in client. */

import { type Failure, multi, multiRead } from '../../../formats/wire/multi.ts'
import { multiStat } from '../../../formats/wire/multi-stat.ts'
import * as wire from '../../../formats/wire/requests.ts'
import { type ErrorCode, isCode } from '../../../support/errors.ts'
import { CONFIG, configOf } from '../config.ts'
import { BatchRefused, errorCodeOf, MultiError, serverError } from '../errors.ts'
import { readSingly, statSingly } from '../fallbacks.ts'
import { clientSettings } from '../settings.ts'
import type {
  CreateMode,
  LazyStat,
  MultiOp,
  OnEvent,
  OpenSession,
  ReadOp,
  ReadResult,
  Session,
  SessionOptions,
} from '../types.ts'
import { Client } from './client.ts'

/** After throttling, the batch size doubles once this many consecutive batches have succeeded. */
const BATCHES_BEFORE_GROWTH = 2
/** Parts are formed only when they are sent, so that a new batch size applies immediately. */
const PARTS_IN_FLIGHT = 4
/** At size 1, this many ordinary requests count as one part. */
const SINGLES = 16

export interface BatchRead<Op, Result> {
  together(ops: readonly Op[]): Promise<readonly Result[]>
  singly(ops: readonly Op[]): Promise<readonly Result[]>
  /** Whether an operation failed for a reason other than the state of its znode. */
  isFailure(result: Result): boolean
}

/**
 * Sends the operations of a multiRead in batches that the server accepts. Its limits (multiRead.maxOps and
 * multiRead.maxResponseBytes) cannot be queried, so each rejection halves the batch size, down to single requests.
 */
class Batches {
  #size = Number.POSITIVE_INFINITY
  /** The batch size after the last rejection that was not caused by overload. */
  #limit = Number.POSITIVE_INFINITY
  /** The server logs each such rejection, so larger batches are retried with increasing backoff. */
  #limitBackoff = 16
  #served = 0

  /** Returns one result per operation, in order. */
  async read<Op, Result>(ops: readonly Op[], reader: BatchRead<Op, Result>): Promise<readonly Result[]> {
    if (ops.length <= this.#size) return this.#readPart(ops, reader)
    const parts: (readonly Result[])[] = []
    let from = 0
    const work = async (): Promise<void> => {
      while (from < ops.length) {
        const part = ops.slice(from, (from += this.#size === 1 ? SINGLES : this.#size))
        const index = parts.push([]) - 1
        parts[index] = await this.#readPart(part, reader)
      }
    }
    await Promise.all(Array.from({ length: PARTS_IN_FLIGHT }, work))
    return parts.flat()
  }

  async #readPart<Op, Result>(ops: readonly Op[], reader: BatchRead<Op, Result>): Promise<readonly Result[]> {
    const size = this.#size
    let results: readonly Result[]
    try {
      results = await (size === 1 ? reader.singly(ops) : reader.together(ops))
    } catch (error) {
      if (isCode(error, 'server.unimplemented') && size > 1) return reader.singly(ops)
      if (!(error instanceof BatchRefused)) throw error
      const half = Math.ceil(ops.length / 2)
      if (ops.length === 1) return reader.singly(ops)
      this.#shrink(half, error)
      return [...(await this.read(ops.slice(0, half), reader)), ...(await this.read(ops.slice(half), reader))]
    }
    if (ops.length >= size && size === this.#size) this.#grow()
    if (size === 1 || !results.some(reader.isFailure)) return results
    return Promise.all(
      results.map(async (one, i) => (reader.isFailure(one) ? (await reader.singly([ops[i]!]))[0]! : one)),
    )
  }

  #shrink(size: number, error: BatchRefused): void {
    if (size >= this.#size) return
    this.#size = size
    this.#served = 0
    if (error.code === 'server.throttled') return
    this.#limit = size
    this.#limitBackoff *= 2
  }

  #grow(): void {
    if (++this.#served < (this.#size < this.#limit ? BATCHES_BEFORE_GROWTH : this.#limitBackoff)) return
    this.#size = this.#size < this.#limit ? Math.min(this.#limit, this.#size * 2) : this.#size * 2
    this.#served = 0
  }
}

const BAD_ARGUMENTS = -8
const NO_NODE = -101
const ABSENT: readonly ErrorCode[] = ['server.no-node', 'server.no-auth']
/** Matches relative paths and those with an empty or relative segment. Servers check this only for some requests. */
const MALFORMED = /^(?!\/)|\/\/|.\/$|\/\.\.?(?:\/|$)|\0/s
const VERBS = { create: 'create', setData: 'set', delete: 'delete', check: 'check' } as const

/** Throws as withSession does. */
export async function openBuiltin(options: SessionOptions): Promise<OpenSession> {
  const client = await Client.open({ ...options, replyLimit: options.replyLimit ?? clientSettings().replyLimit })
  return { session: operationsOf(client), close: () => client.close() }
}

function operationsOf(client: Client): Session {
  const { queue, watches } = client
  const send = <T>(what: string, path: string, request: wire.Request<T>, onReply?: (error: number) => void) =>
    MALFORMED.test(path)
      ? Promise.reject(serverError(BAD_ARGUMENTS, what, path))
      : queue.submit({ request, what, path, onReply })
  const batches = new Batches()
  const sendBatch = <T>(request: wire.Request<T>, first: string, count: number): Promise<T> =>
    queue.submit({ request, what: 'read', path: subjectOf(first, count), batch: true })
  /** `missing` is the kind of watch that the server sets if the znode does not exist. */
  const watchRegistrar = (path: string, onEvent: OnEvent | undefined, kind: wire.WatchKind, missing?: wire.WatchKind) =>
    onEvent &&
    ((error: number): void => {
      const set = error === 0 ? kind : error === NO_NODE ? missing : undefined
      if (set !== undefined) watches.add(set, path, onEvent)
    })

  const session: Session = {
    client: 'builtin',
    get id() {
      return BigInt.asUintN(64, client.granted.sessionId)
    },
    get timeoutMs() {
      return client.granted.timeoutMs
    },
    get readOnly() {
      return client.granted.readOnly
    },
    lost: client.lost,
    lastZxid: () => client.lastZxid,
    isConnected: () => client.connected,
    async create(path, data, mode = 'persistent', options = {}) {
      if (!isValidCreate(path, mode, options.ttlMs)) throw serverError(BAD_ARGUMENTS, 'create', path)
      return queue.submit({ request: wire.create(path, data, mode, options), what: 'create', path })
    },
    get: async (path) => (await session.read(path)).data,
    read: (path, onEvent) =>
      send('get', path, wire.getData(path, onEvent !== undefined), watchRegistrar(path, onEvent, 'data')),
    exists(path, onEvent) {
      const request = wire.exists(path, onEvent !== undefined)
      const reply = send('stat', path, request, watchRegistrar(path, onEvent, 'data', 'exist'))
      return reply.catch((error) => (isCode(error, 'server.no-node') ? null : Promise.reject(error)))
    },
    children: (path, onEvent) =>
      send('list', path, wire.getChildren(path, onEvent !== undefined), watchRegistrar(path, onEvent, 'child')),
    acl: (path) => send('read the ACL of', path, wire.getAcl(path)),
    whoAmI: () => queue.submit({ request: wire.WHO_AM_I, what: 'query', path: 'the session identity' }),
    set: (path, data, version = -1) => send('set', path, wire.setData(path, data, version)),
    setAcl: (path, acl, version = -1) => send('set the ACL of', path, wire.setAcl(path, acl, version)),
    delete: (path, version = -1) => send('delete', path, wire.remove(path, version)),
    sync: (path) => send('sync', path, wire.sync(path)),
    config: async () => configOf((await send('read', CONFIG, wire.getData(CONFIG, false))).data),
    reconfig: async ({ joining, leaving, members, version }) =>
      configOf(await send('reconfigure', CONFIG, wire.reconfig(joining, leaving, members, version))),
    async multi(ops) {
      if (ops.length === 0) return []
      ops.forEach(checkOp)
      const path = subjectOf(ops[0]!.path, ops.length)
      const results = await queue.submit({ request: multi(ops), what: 'change', path })
      if (results.every((result) => result.type !== 'failure')) return results
      // The first operation that has an error code caused the rollback.
      const errors = results.map((result) => (result.type === 'failure' ? result.error : 0))
      const index = Math.max(0, errors.findIndex(Boolean))
      throw new MultiError(index, serverError(errors[index], VERBS[ops[index]!.type], ops[index]!.path))
    },
    async multiRead(ops) {
      if (ops.length === 0) return []
      const malformed = ops.find(({ path }) => MALFORMED.test(path))
      if (malformed !== undefined) throw serverError(BAD_ARGUMENTS, 'read', malformed.path)
      if (queue.lacks(MULTI_READ)) return readSingly(session, ops)
      return batches.read<ReadOp, ReadResult>(ops, {
        together: async (part) =>
          (await sendBatch(multiRead(part), part[0]!.path, part.length)).map((one) =>
            one.type === 'failure' ? errorResult(one) : one,
          ),
        singly: (part) => readSingly(session, part),
        isFailure: (one) => one.type === 'error' && !ABSENT.includes(one.code),
      })
    },
    async multiStat(paths) {
      if (paths.length === 0) return []
      if (queue.lacks(MULTI_READ)) return statSingly(session, paths)
      return batches.read<string, LazyStat | ErrorCode>(paths, {
        together: async (part) =>
          (await sendBatch(multiStat(part), part[0]!, part.length)).map((one) =>
            typeof one === 'number' ? errorCodeOf(one) : one,
          ),
        singly: (part) => statSingly(session, part),
        isFailure: (one) => typeof one === 'string' && !ABSENT.includes(one),
      })
    },
  }
  return session
}

const MULTI_READ = multiRead([])

const errorResult = ({ error }: Failure) => ({ type: 'error', code: errorCodeOf(error) }) as const

function subjectOf(first: string, count: number): string {
  return count === 1 ? first : `${first} (first of ${count} operations)`
}

/** The name of a sequential znode may be empty, because the server appends the number. */
function isValidCreate(path: string, mode: CreateMode, ttlMs: number | undefined): boolean {
  if (MALFORMED.test(mode.endsWith('sequential') ? `${path}0` : path)) return false
  return ttlMs === undefined || (Number.isSafeInteger(ttlMs) && (mode === 'persistent' || mode === 'sequential'))
}

function checkOp(op: MultiOp, index: number): void {
  const valid =
    op.type === 'create' ? isValidCreate(op.path, op.mode ?? 'persistent', op.ttlMs) : !MALFORMED.test(op.path)
  if (!valid) throw new MultiError(index, serverError(BAD_ARGUMENTS, VERBS[op.type], op.path))
}
