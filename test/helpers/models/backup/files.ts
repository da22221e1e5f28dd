/* The transactions of the model, and ZooKeeper's file formats for them. Nothing here shares code with zkops. */
import { crc32 } from 'node:zlib'

export interface Znode {
  readonly data: string
  readonly czxid: bigint
  readonly mzxid: bigint
  readonly pzxid: bigint
  readonly ctime: number
  readonly mtime: number
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  /** The permissions of world:anyone. */
  readonly perms: number
  readonly owner: bigint
}

export interface State {
  /** The root has the empty path. Parents come before their children. */
  readonly znodes: ReadonlyMap<string, Znode>
  readonly sessions: readonly bigint[]
}

export type Operation =
  | { readonly kind: 'epoch' | 'open' | 'close' }
  /** `snapshot build` resets the ACLs, or removes the children of /app. No log contains it. */
  | { readonly kind: 'edit'; readonly empties: boolean }
  | { readonly kind: 'multi'; readonly operations: readonly Operation[] }
  | { readonly kind: 'create'; readonly path: string; readonly ephemeral: boolean }
  /** With `drifts`, the servers also gain a znode that no log explains, so the digests stop matching. */
  | { readonly kind: 'set' | 'delete' | 'acl'; readonly path: string; readonly drifts?: boolean }

/** A transaction with the state after it. The start of an epoch is a point too, but no log contains it. */
export interface Point extends State {
  readonly previous: Point | undefined
  readonly zxid: bigint
  readonly timeMs: number
  readonly session: bigint
  readonly operation: Operation
}

const ZERO: Znode = {
  data: '',
  czxid: 0n,
  mzxid: 0n,
  pzxid: 0n,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  perms: 31,
  owner: 0n,
}
const TIMEOUT_MS = 30_000

export const ORIGIN: Point = {
  previous: undefined,
  zxid: 0n,
  timeMs: 0,
  session: 0n,
  operation: { kind: 'epoch' },
  sessions: [],
  znodes: new Map(['', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'].map((path) => [path, ZERO])),
}

export const isTxn = ({ operation }: Point): boolean => operation.kind !== 'epoch' && operation.kind !== 'edit'

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

const ephemeralsOf = ({ znodes }: State, session: bigint): string[] =>
  [...znodes].filter(([, { owner }]) => owner === session).map(([path]) => path)

export function apply(previous: Point, zxid: bigint, timeMs: number, session: bigint, operation: Operation): Point {
  if (operation.kind === 'multi') {
    const last = operation.operations.reduce((state, one) => apply(state, zxid, timeMs, session, one), previous)
    return { ...last, previous, operation }
  }
  const znodes = new Map(previous.znodes)
  const change = (path: string, fields: (old: Znode) => Partial<Znode>): void =>
    void znodes.set(path, { ...znodes.get(path)!, ...fields(znodes.get(path)!) })
  const remove = (path: string): void => {
    znodes.delete(path)
    change(parentOf(path), () => ({ pzxid: zxid }))
  }
  const written = { data: `at ${timeMs}`, mzxid: zxid, mtime: timeMs }
  let { sessions } = previous
  if (operation.kind === 'open') sessions = [...sessions, session]
  else if (operation.kind === 'close') {
    sessions = sessions.filter((one) => one !== session)
    ephemeralsOf(previous, session).forEach(remove)
  } else if (operation.kind === 'create') {
    const owner = operation.ephemeral ? session : 0n
    znodes.set(operation.path, { ...ZERO, ...written, czxid: zxid, pzxid: zxid, ctime: timeMs, owner })
    change(parentOf(operation.path), ({ cversion }) => ({ cversion: cversion + 1, pzxid: zxid }))
  } else if (operation.kind === 'set') change(operation.path, ({ version }) => ({ ...written, version: version + 1 }))
  else if (operation.kind === 'delete') remove(operation.path)
  else if (operation.kind === 'acl')
    change(operation.path, ({ aversion }) => ({ aversion: aversion + 1, perms: 1 + (timeMs % 29) }))
  else if (operation.kind === 'edit') {
    for (const path of previous.znodes.keys()) {
      if (operation.empties && path.startsWith('/app/')) znodes.delete(path)
      else if (path.startsWith('/app')) change(path, () => ({ perms: 31 }))
    }
  }
  if ('drifts' in operation && operation.drifts) znodes.set(`/ghost-${timeMs}`, { ...ZERO })
  return { previous, zxid, timeMs, session, operation, znodes, sessions }
}

function int(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  bytes.writeInt32BE(value)
  return bytes
}

function long(value: bigint | number): Buffer {
  const bytes = Buffer.allocUnsafe(8)
  bytes.writeBigInt64BE(BigInt(value))
  return bytes
}

const text = (value: string): Buffer => Buffer.concat([int(value.length), Buffer.from(value)])
const acl = (perms: number): Buffer => Buffer.concat([int(1), int(perms), text('world'), text('anyone')])

function adler32(bytes: Buffer): number {
  let [a, b] = [1, 0]
  for (let i = 0; i < bytes.length; i++) b = (b + (a = (a + bytes[i]!) % 65_521)) % 65_521
  return b * 65_536 + a
}

function memoized<K extends object, V>(compute: (key: K, path: string) => V): (key: K, path?: string) => V {
  const known = new WeakMap<K, V>()
  return (key, path = '') => known.get(key) ?? known.set(key, compute(key, path)).get(key)!
}

const versions = (one: Znode): Buffer[] => [int(one.version), int(one.cversion), int(one.aversion), long(one.owner)]

function hashOf(one: Znode, path: string): number {
  const stat = [one.czxid, one.mzxid, one.pzxid, one.ctime, one.mtime].map(long)
  return crc32(Buffer.concat([Buffer.from(path + one.data), ...stat, ...versions(one)]))
}
const changedHashOf = memoized(hashOf)

function digestOf({ znodes }: State): Buffer {
  let sum = 0
  for (const [path, one] of znodes) {
    if (!path.startsWith('/zookeeper/')) sum += (one === ZERO ? hashOf : changedHashOf)(one, path)
  }
  return Buffer.concat([int(2), long(sum)])
}

function bodyOf({ operation, znodes, previous, session, zxid, timeMs }: Point, digests: boolean): Buffer[] {
  if (operation.kind === 'multi') {
    let state = previous!
    const parts = operation.operations.flatMap((one) => {
      const [type, ...body] = bodyOf((state = apply(state, zxid, timeMs, session, one)), digests)
      return [type!, int(Buffer.concat(body).length), ...body]
    })
    return [int(14), int(operation.operations.length), ...parts]
  }
  if (operation.kind === 'open') return [int(-10), int(TIMEOUT_MS)]
  if (!('path' in operation)) {
    const paths = ephemeralsOf(previous!, session)
    return digests ? [int(-11), int(paths.length), ...paths.map(text)] : [int(-11)]
  }
  const { path } = operation
  if (operation.kind === 'delete') return [int(2), text(path)]
  const { data, version, perms, aversion } = znodes.get(path)!
  if (operation.kind === 'acl') return [int(7), text(path), acl(perms), int(aversion)]
  if (operation.kind !== 'create') return [int(5), text(path), text(data), int(version)]
  const { cversion } = znodes.get(parentOf(path))!
  return [int(1), text(path), text(data), acl(31), Buffer.of(Number(operation.ephemeral)), int(cversion)]
}

const [plainRecord, digestRecord] = [false, true].map((digests) =>
  memoized((point: Point) => {
    const header = [long(point.session), int(1), long(point.zxid), long(point.timeMs)]
    const payload = Buffer.concat([...header, ...bodyOf(point, digests), ...(digests ? [digestOf(point)] : [])])
    return Buffer.concat([long(adler32(payload)), int(payload.length), payload, Buffer.from('B')])
  }),
)

export function logBytes(points: readonly Point[], digests: boolean): Buffer {
  const records = points.map((point) => (digests ? digestRecord : plainRecord)!(point))
  return Buffer.concat([Buffer.from('ZKLG'), int(2), long(0), ...records, Buffer.alloc(64)])
}

const znodeBytes = ([path, one]: readonly [string, Znode]): Buffer[] => [
  ...[text(path), text(one.data), long(one.perms), long(one.czxid), long(one.mzxid), long(one.ctime), long(one.mtime)],
  ...[...versions(one), long(one.pzxid)],
]

export function snapshotBytes(point: Point, digests: boolean): Buffer {
  const withChecksum = (bytes: Buffer): Buffer => Buffer.concat([bytes, long(adler32(bytes)), text('/')])
  const sessions = [int(point.sessions.length), ...point.sessions.flatMap((id) => [long(id), int(TIMEOUT_MS)])]
  const lists = [...new Set([...point.znodes.values()].map(({ perms }) => perms))]
  const cache = [int(lists.length), ...lists.flatMap((perms) => [long(perms), acl(perms)])]
  const tree = [...cache, ...[...point.znodes].flatMap(znodeBytes), text('/')]
  const body = withChecksum(Buffer.concat([Buffer.from('ZKSN'), int(2), long(-1), ...sessions, ...tree]))
  if (!digests) return body
  // The digest belongs to the last transaction, and not to the start of an epoch.
  let last = point
  while (last.operation.kind === 'epoch' && last.previous !== undefined) last = last.previous
  return withChecksum(Buffer.concat([body, long(last.zxid), digestOf(point)]))
}

export function readSnapshot(bytes: Buffer): State {
  let at = 16
  const readInt = (): number => bytes.readInt32BE((at += 4) - 4)
  const readLong = (): bigint => bytes.readBigInt64BE((at += 8) - 8)
  const readText = (length = Math.max(0, readInt())): string => bytes.toString('utf8', at, (at += length))
  const times = <T>(read: () => T): T[] => Array.from({ length: readInt() }, read)
  const sessions = times(() => [readLong(), readInt()][0] as bigint)
  const lists = new Map(
    times(() => [readLong(), times(() => [readInt(), readText(), readText()][0] as number)[0]!] as const),
  )
  const znodes = new Map<string, Znode>()
  for (let path = readText(); path !== '/'; path = readText()) {
    const [data, list, czxid, mzxid] = [readText(), readLong(), readLong(), readLong()]
    const [ctime, mtime, version, cversion, aversion] = [
      Number(readLong()),
      Number(readLong()),
      readInt(),
      readInt(),
      readInt(),
    ]
    const perms = lists.get(list) ?? 31
    znodes.set(path, {
      data,
      czxid,
      mzxid,
      ctime,
      mtime,
      version,
      cversion,
      aversion,
      perms,
      owner: readLong(),
      pzxid: readLong(),
    })
  }
  return { znodes, sessions }
}

/** Returns a text that is equal for equal trees. */
export function fingerprint({ znodes }: State): string {
  const lines = [...znodes]
    .filter(([path]) => !path.startsWith('/zookeeper'))
    .map(([path, n]) =>
      [
        path,
        n.czxid,
        n.mzxid,
        n.pzxid,
        n.ctime,
        n.mtime,
        n.version,
        n.cversion,
        n.aversion,
        n.owner,
        n.data,
        n.perms,
      ].join(),
    )
  return lines.sort().join('\n')
}
