/* The Session of the built-in client. */

import * as wire from '../../../formats/wire/requests.ts'
import { isCode } from '../../../support/errors.ts'
import { CONFIG, configOf } from '../config.ts'
import { BAD_ARGUMENTS, serverError } from '../errors.ts'
import { clientSettings } from '../settings.ts'
import type { OnEvent, OpenSession, Session, SessionOptions } from '../types.ts'
import { Batches } from './batches.ts'
import { Client } from './client.ts'
import { readInBatches, sendMulti, statInBatches } from './multi-requests.ts'
import { admitPath, isValidCreate } from './validate.ts'

const NO_NODE = -101

/** Throws as withSession does. */
export async function openBuiltin(options: SessionOptions): Promise<OpenSession> {
  const client = await Client.open({ ...options, replyLimit: options.replyLimit ?? clientSettings().replyLimit })
  return { session: operationsOf(client), close: () => client.close() }
}

function operationsOf(client: Client): Session {
  const { queue, watches } = client
  const send = <T>(what: string, path: string, request: wire.Request<T>, onReply?: (error: number) => void) =>
    admitPath(path)
      ? queue.submit({ request, what, path, onReply })
      : Promise.reject(serverError(BAD_ARGUMENTS, what, path))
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
    server: () => client.server,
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
