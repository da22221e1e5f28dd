/* The Session of the built-in client. */

import { type Failure, multi, multiRead } from '../../../formats/wire/multi.ts'
import { multiStat } from '../../../formats/wire/multi-stat.ts'
import * as wire from '../../../formats/wire/requests.ts'
import { type ErrorCode, isCode } from '../../../support/errors.ts'
import { CONFIG, configOf } from '../config.ts'
import { BAD_ARGUMENTS, errorCodeOf, MultiError, serverError } from '../errors.ts'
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
import { Batches } from './batches.ts'
import { Client } from './client.ts'
import type { RequestQueue } from './queue.ts'

const NO_NODE = -101
/** These are valid results for one znode, and do not mean that its batch has failed. */
const ZNODE_STATE_ERRORS: readonly ErrorCode[] = ['server.no-node', 'server.no-auth']
/**
 * Matches, in this order, paths like "a", "/a//b", "/a/" and "/a/../b", and those with a NUL character. Servers check
 * this only for some requests.
 */
const MALFORMED_PATH = /^(?!\/)|\/\/|.\/$|\/\.\.?(?:\/|$)|\0/s
const VERBS = { create: 'create', setData: 'set', delete: 'delete', check: 'check' } as const

/** Throws as withSession does. */
export async function openBuiltin(options: SessionOptions): Promise<OpenSession> {
  const client = await Client.open({ ...options, replyLimit: options.replyLimit ?? clientSettings().replyLimit })
  return { session: operationsOf(client), close: () => client.close() }
}

function operationsOf(client: Client): Session {
  const { queue, watches } = client
  const send = <T>(what: string, path: string, request: wire.Request<T>, onReply?: (error: number) => void) =>
    MALFORMED_PATH.test(path)
      ? Promise.reject(serverError(BAD_ARGUMENTS, what, path))
      : queue.submit({ request, what, path, onReply })
  const batches = new Batches()
  /**
   * Returns the reply handler that records a watch once the server has set it. `missing` is the kind of watch that the
   * server sets if the znode does not exist.
   */
  const watchRegistrar = (
    path: string,
    onEvent: OnEvent | undefined,
    kind: wire.WatchKind,
    missing?: wire.WatchKind,
  ) => {
    if (onEvent === undefined) return undefined
    return (error: number): void => {
      if (error === 0) watches.add(kind, path, onEvent)
      else if (error === NO_NODE && missing !== undefined) watches.add(missing, path, onEvent)
    }
  }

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
    multi: (ops) => sendMulti(queue, ops),
    multiRead: (ops) => readInBatches({ session, queue, batches }, ops),
    multiStat: (paths) => statInBatches({ session, queue, batches }, paths),
  }
  return session
}

async function sendMulti(queue: RequestQueue, ops: readonly MultiOp[]): ReturnType<Session['multi']> {
  if (ops.length === 0) return []
  ops.forEach(checkOp)
  const path = subjectOf(ops[0]!.path, ops.length)
  const results = await queue.submit({ request: multi(ops), what: 'change', path })
  if (results.every((result) => result.type !== 'failure')) return results

  // The first operation that has an error code caused the rollback.
  const errors = results.map((result) => (result.type === 'failure' ? result.error : 0))
  const index = Math.max(0, errors.findIndex(Boolean))
  throw new MultiError(index, serverError(errors[index], VERBS[ops[index]!.type], ops[index]!.path))
}

interface BatchSender {
  /** Sends single requests where the server accepts no batch. */
  readonly session: Session
  readonly queue: RequestQueue
  readonly batches: Batches
}

function sendBatch<T>(queue: RequestQueue, request: wire.Request<T>, first: string, count: number): Promise<T> {
  return queue.submit({ request, what: 'read', path: subjectOf(first, count), batch: true })
}

async function readInBatches(
  { session, queue, batches }: BatchSender,
  ops: readonly ReadOp[],
): Promise<readonly ReadResult[]> {
  if (ops.length === 0) return []
  const malformed = ops.find(({ path }) => MALFORMED_PATH.test(path))
  if (malformed !== undefined) throw serverError(BAD_ARGUMENTS, 'read', malformed.path)
  if (queue.lacks(MULTI_READ)) return readSingly(session, ops)
  return batches.read<ReadOp, ReadResult>(ops, {
    async together(part) {
      const results = await sendBatch(queue, multiRead(part), part[0]!.path, part.length)
      return results.map((result) => (result.type === 'failure' ? errorResult(result) : result))
    },
    singly: (part) => readSingly(session, part),
    isFailure: (result) => result.type === 'error' && !ZNODE_STATE_ERRORS.includes(result.code),
  })
}

async function statInBatches(
  { session, queue, batches }: BatchSender,
  paths: readonly string[],
): Promise<readonly (LazyStat | ErrorCode)[]> {
  if (paths.length === 0) return []
  if (queue.lacks(MULTI_READ)) return statSingly(session, paths)
  return batches.read<string, LazyStat | ErrorCode>(paths, {
    async together(part) {
      const results = await sendBatch(queue, multiStat(part), part[0]!, part.length)
      return results.map((result) => (typeof result === 'number' ? errorCodeOf(result) : result))
    },
    singly: (part) => statSingly(session, part),
    isFailure: (result) => typeof result === 'string' && !ZNODE_STATE_ERRORS.includes(result),
  })
}

/** Never sent. It identifies the request type, which `multiStat` uses too, for `queue.lacks`. */
const MULTI_READ = multiRead([])

const errorResult = ({ error }: Failure) => ({ type: 'error', code: errorCodeOf(error) }) as const

function subjectOf(first: string, count: number): string {
  return count === 1 ? first : `${first} (first of ${count} operations)`
}

/** The name of a sequential znode may be empty, because the server appends the number. */
function isValidCreate(path: string, mode: CreateMode, ttlMs: number | undefined): boolean {
  if (MALFORMED_PATH.test(mode.endsWith('sequential') ? `${path}0` : path)) return false
  if (ttlMs === undefined) return true
  return Number.isSafeInteger(ttlMs) && (mode === 'persistent' || mode === 'sequential')
}

function checkOp(op: MultiOp, index: number): void {
  const isValid =
    op.type === 'create' ? isValidCreate(op.path, op.mode ?? 'persistent', op.ttlMs) : !MALFORMED_PATH.test(op.path)
  if (!isValid) throw new MultiError(index, serverError(BAD_ARGUMENTS, VERBS[op.type], op.path))
}
