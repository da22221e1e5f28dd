/* The Session of the native client. */
import { EVENT_TYPES } from '../../../formats/wire/records.ts'
import { CREATE_FLAGS } from '../../../formats/wire/requests.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../../support/errors.ts'
import { CONFIG, configOf } from '../config.ts'
import { outcomeUnknown } from '../errors.ts'
import type { CreateMode, OnEvent, Session, ZnodeStat } from '../types.ts'
import type { Companion } from './companion.ts'
import type { NativeClient, NativeStat, NativeWatcher } from './load.ts'

const CONNECTED = 3

/** Runs one operation of the client with its deadline and typed errors. */
export type Run = <T>(what: string, path: string, operation: (client: NativeClient) => Promise<T>) => Promise<T>

export interface SessionParts {
  readonly client: NativeClient
  readonly run: Run
  readonly lost: Promise<ZkopsError>
  readonly companion: Companion
}

/** The addon does not say whether a request had been sent when it failed in one of these ways. */
const UNANSWERED = ['server.connection-loss', 'server.timeout', 'server.operation-timeout', 'server.closing']

export function operationsOf({ client, run, lost, companion }: SessionParts): Session {
  const runRead: Run = (...request) => companion.native('read', () => run(...request))
  const write: Run = (...request) =>
    companion
      .native('write', () => run(...request))
      .catch((error) => Promise.reject(isCode(error, ...UNANSWERED) ? outcomeUnknown(error) : error))
  const read: Session['read'] = async (path, onEvent) => {
    const [stat, data] = await runRead('get', path, (native) =>
      onEvent === undefined ? native.get(path, false) : native.w_get(path, watcher(onEvent)),
    )
    return { data, stat: statOf(stat) }
  }
  return {
    id: BigInt(`0x${client.client_id}`),
    client: 'native',
    timeoutMs: client.timeout,
    readOnly: false,
    lost,
    isConnected: () => client.state === CONNECTED,
    read,
    async create(path, data, mode = 'persistent', options = {}) {
      const plain = options.acl === undefined && options.ttlMs === undefined
      // The addon cannot send null data. An ephemeral must be created by this session, so it gets an empty value.
      if (plain && (data !== null || isEphemeral(mode))) {
        return write('create', path, (native) => native.create(path, Buffer.from(data ?? []), CREATE_FLAGS[mode]))
      }
      if (isEphemeral(mode)) throw unsupported(`create the ephemeral znode ${path} with an ACL or a TTL`)
      return companion.builtin('write', (session) => session.create(path, data, mode, options))
    },
    get: async (path) => (await read(path)).data,
    exists: async (path, onEvent) => {
      const operation = (native: NativeClient) =>
        onEvent === undefined ? native.exists(path, false) : native.w_exists(path, watcher(onEvent))
      const stat = await runRead('stat', path, operation).then(statOf, ignoreCodes('server.no-node'))
      return stat ?? null
    },
    children: async (path, onEvent) => {
      const [names, stat] = await runRead('list', path, (native) =>
        onEvent === undefined ? native.get_children2(path, false) : native.w_get_children2(path, watcher(onEvent)),
      )
      return { names: names ?? [], stat: statOf(stat) }
    },
    set: async (path, data, version = -1) =>
      data === null
        ? companion.builtin('write', (session) => session.set(path, data, version))
        : statOf(await write('set', path, (native) => native.set(path, Buffer.from(data), version))),
    setAcl: async (path, acl, version = -1) => {
      const entries = acl.map(({ perms, scheme, id }) => ({ perms, scheme, auth: id }))
      await write('set the ACL of', path, (native) => native.set_acl(path, version, entries))
    },
    delete: async (path, version = -1) => {
      await write('delete', path, (native) => native.delete_(path, version))
    },
    sync: async (path) => {
      await runRead('sync', path, (native) => native.sync(path))
      companion.synced()
    },
    config: async () => configOf((await runRead('read', CONFIG, (native) => native.getconfig(false)))[1]),
    reconfig: async ({ joining, leaving, members, version }) => {
      // The addon takes the version as a double.
      if (version > BigInt(Number.MAX_SAFE_INTEGER)) {
        throw new ZkopsError('server.bad-arguments', `cannot send configuration version ${version}: too large`)
      }
      const send = (native: NativeClient) => native.reconfig(joining, leaving, members, Number(version))
      return configOf((await write('reconfigure', CONFIG, send))[1])
    },
    acl: (path) => companion.builtin('read', (session) => session.acl(path)),
    whoAmI: () => companion.builtin('read', (session) => session.whoAmI()),
    multiRead: (ops) => companion.builtin('read', (session) => session.multiRead(ops)),
    multiStat: (paths) => companion.builtin('read', (session) => session.multiStat(paths)),
    async multi(ops) {
      const ephemeral = ops.find((op) => op.type === 'create' && isEphemeral(op.mode))
      if (ephemeral !== undefined) throw unsupported(`create the ephemeral znode ${ephemeral.path} in a multi`)
      return companion.builtin('write', (session) => session.multi(ops))
    },
  }
}

const isEphemeral = (mode: CreateMode | undefined): boolean => mode?.startsWith('ephemeral') === true

function unsupported(what: string): ZkopsError {
  return new ZkopsError('usage', `the native client cannot ${what}`, {
    hint: 'Unset ZKOPS_CLIENT to use the built-in client.',
  })
}

/** The addon needs a new function for each watch. It also passes session events (-1) to watchers, which ignore them. */
function watcher(onEvent: OnEvent): NativeWatcher {
  let fired = false
  return (type, _state, path) => {
    const event = EVENT_TYPES[type]
    if (event === undefined || fired) return
    fired = true
    onEvent({ type: event, path })
  }
}

/** Zxids are exact below 2^53: up to epoch 2,097,151. */
function statOf(stat: NativeStat): ZnodeStat {
  const { version, cversion, aversion, dataLength, numChildren } = stat
  return {
    czxid: BigInt(stat.czxid),
    mzxid: BigInt(stat.mzxid),
    pzxid: BigInt(stat.pzxid),
    ctime: BigInt(stat.ctime.getTime()),
    mtime: BigInt(stat.mtime.getTime()),
    version,
    cversion,
    aversion,
    dataLength,
    numChildren,
    ephemeralOwner: BigInt.asIntN(64, BigInt(`0x${stat.ephemeralOwner}`)),
  }
}
