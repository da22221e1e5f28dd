/*
 * The requests of ZooDefs.OpCode with their bodies from zookeeper.jute. Text is a ustring.
 *
 *   type                       since   request                              reply
 *     1 create                         path data acls flags:int             path
 *     2 delete                         path version:int
 *     3 exists                         path watch:boolean                   stat
 *     4 getData                        path watch:boolean                   data stat
 *     5 setData                        path data version:int                stat
 *     6 getACL                         path                                 acls stat
 *     7 setACL                         path acls version:int                stat
 *     9 sync                           path                                 path
 *    12 getChildren2                   path watch:boolean                   names stat
 *    13 check (in a multi)             path version:int
 *    16 reconfig               3.5     joining leaving members version:long data stat
 *    19 createContainer        3.5     as create                            path stat
 *    21 createTTL              3.5     as create, ttl:long                  path stat
 *   100 auth                           0:int scheme credentials:buffer
 *   101 setWatches                     zxid:long data exist child (vectors of paths)
 *   102 sasl                           token:buffer                         token:buffer
 *   107 whoAmI                 3.7                                          vector of scheme user
 */
import type { JuteReader } from '../jute/reader.ts'
import { type JuteWriter, juteWriter } from '../jute/writer.ts'
import { OP } from '../txnlog/ops.ts'
import { PERM } from '../txnlog/perms.ts'
import { type Acl, readAcl, readData, readList, readNames, readStat, readText, writeAcl, writeText } from './records.ts'

/** A write has the op code of its transaction. */
export const REQUEST = {
  ...OP,
  exists: 3,
  getData: 4,
  getACL: 6,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  whoAmI: 107,
} as const

export interface Request<T> {
  readonly type: number
  readonly body: Uint8Array
  /** Decodes the body of a successful reply. Throws FormatError. */
  readonly read: (input: JuteReader) => T
}

export type CreateMode = 'persistent' | 'ephemeral' | 'sequential' | 'ephemeral-sequential' | 'container'

export interface CreateOptions {
  /** Default: all permissions for world:anyone. */
  readonly acl?: readonly Acl[] | undefined
  /** Only with the modes `persistent` and `sequential`. Servers need extendedTypesEnabled. */
  readonly ttlMs?: number | undefined
}

export const CREATE_FLAGS: Readonly<Record<CreateMode, number>> = {
  persistent: 0,
  ephemeral: 1,
  sequential: 2,
  'ephemeral-sequential': 3,
  container: 4,
}

const TTL_FLAGS = { persistent: 5, sequential: 6 } as const

const OPEN_ACL: readonly Acl[] = [{ perms: PERM.all, scheme: 'world', id: 'anyone' }]

const WRITES: ReadonlySet<number> = new Set([
  REQUEST.create,
  REQUEST.delete,
  REQUEST.setData,
  REQUEST.setACL,
  REQUEST.multi,
  REQUEST.reconfig,
  REQUEST.createContainer,
  REQUEST.createTTL,
])
const SINCE_3_5: ReadonlySet<number> = new Set([
  REQUEST.reconfig,
  REQUEST.createContainer,
  REQUEST.createTTL,
  REQUEST.multiRead,
  REQUEST.whoAmI,
])

export const isWrite = ({ type }: Request<unknown>): boolean => WRITES.has(type)

/** Whether some releases lack the request. They answer "unimplemented" out of order and close the connection. */
export const isOptional = ({ type }: Request<unknown>): boolean => SINCE_3_5.has(type)

export function request<T>(type: number, write: (output: JuteWriter) => void, read: Request<T>['read']): Request<T> {
  const output = juteWriter()
  write(output)
  return { type, body: output.result(), read }
}

const noop = (): void => {}

function pathRequest<T>(
  type: number,
  path: string,
  read: Request<T>['read'],
  writeRest: (output: JuteWriter) => void = noop,
) {
  const write = (output: JuteWriter): void => {
    writeText(output, path)
    writeRest(output)
  }
  return request(type, write, read)
}

const readValue = (input: JuteReader) => ({ data: readData(input), stat: readStat(input) })

export const PING = request(REQUEST.ping, noop, noop)
export const CLOSE_SESSION = request(REQUEST.closeSession, noop, noop)
export const WHO_AM_I = request(REQUEST.whoAmI, noop, (input) =>
  readList(input, () => ({ scheme: readText(input), user: readText(input) })),
)

export function createType(mode: CreateMode, { ttlMs }: CreateOptions): number {
  if (ttlMs !== undefined) return REQUEST.createTTL
  return mode === 'container' ? REQUEST.createContainer : REQUEST.create
}

/** Writes the fields that follow the path. */
export function writeCreate(
  output: JuteWriter,
  data: Uint8Array | null,
  mode: CreateMode,
  { acl, ttlMs }: CreateOptions,
): void {
  output.buffer(data)
  writeAcl(output, acl ?? OPEN_ACL)
  if (ttlMs === undefined) {
    output.int(CREATE_FLAGS[mode])
  } else {
    output.int(mode === 'sequential' ? TTL_FLAGS.sequential : TTL_FLAGS.persistent)
    output.long(BigInt(ttlMs))
  }
}

export function create(path: string, data: Uint8Array | null, mode: CreateMode, options: CreateOptions) {
  return pathRequest(createType(mode, options), path, readText, (output) => writeCreate(output, data, mode, options))
}

export const remove = (path: string, version: number) =>
  pathRequest(REQUEST.delete, path, noop, (output) => output.int(version))

export const exists = (path: string, watch: boolean) =>
  pathRequest(REQUEST.exists, path, readStat, (output) => output.boolean(watch))

export const getData = (path: string, watch: boolean) =>
  pathRequest(REQUEST.getData, path, readValue, (output) => output.boolean(watch))

export function getChildren(path: string, watch: boolean) {
  const read = (input: JuteReader) => ({ names: readNames(input), stat: readStat(input) })
  return pathRequest(REQUEST.getChildren2, path, read, (output) => output.boolean(watch))
}

export function setData(path: string, data: Uint8Array | null, version: number) {
  return pathRequest(REQUEST.setData, path, readStat, (output) => {
    output.buffer(data)
    output.int(version)
  })
}

export const getAcl = (path: string) =>
  pathRequest(REQUEST.getACL, path, (input) => ({ acl: readList(input, readAcl), stat: readStat(input) }))

export function setAcl(path: string, acl: readonly Acl[], version: number) {
  return pathRequest(REQUEST.setACL, path, noop, (output) => {
    writeAcl(output, acl)
    output.int(version)
  })
}

export const sync = (path: string) => pathRequest(REQUEST.sync, path, noop)

export function reconfig(joining: string | null, leaving: string | null, members: string | null, version: bigint) {
  const write = (output: JuteWriter): void => {
    for (const text of [joining, leaving, members]) writeText(output, text)
    output.long(version)
  }
  return request(REQUEST.reconfig, write, readData)
}

export function auth(scheme: string, credentials: string) {
  const write = (output: JuteWriter): void => {
    // Servers ignore the type field of an AuthPacket.
    output.int(0)
    writeText(output, scheme)
    writeText(output, credentials)
  }
  return request(REQUEST.auth, write, noop)
}

export const sasl = (token: Uint8Array) => request(REQUEST.sasl, (output) => output.buffer(token), readData)

export type WatchKind = 'data' | 'exist' | 'child'

/** The server immediately fires the watches whose znodes changed after `zxid`. */
export function setWatches(zxid: bigint, kind: WatchKind, paths: readonly string[]) {
  const write = (output: JuteWriter): void => {
    output.long(zxid)
    for (const list of ['data', 'exist', 'child']) {
      output.count(list === kind ? paths.length : 0)
      if (list === kind) for (const path of paths) writeText(output, path)
    }
  }
  return request(REQUEST.setWatches, write, noop)
}
