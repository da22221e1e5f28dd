import type { ZnodeStat } from '../../../formats/wire/records.ts'
import { ZkopsError } from '../../../support/errors.ts'

/** A stat as the addon returns it: zxids as doubles, times as dates, and the owner as hexadecimal digits. */
export interface NativeStat
  extends Pick<ZnodeStat, 'version' | 'cversion' | 'aversion' | 'dataLength' | 'numChildren'> {
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly ctime: Date
  readonly mtime: Date
  readonly ephemeralOwner: string
}

export type NativeAcl = readonly { readonly perms: number; readonly scheme: string; readonly auth: string }[]

/** Session events come with type -1. The function must be a new one for every call: the addon stores its client on it. */
export type NativeWatcher = (type: number, state: number, path: string) => void

type WithStat<T> = readonly [stat: NativeStat, data: T]

/**
 * The subset of the addon's promise class that zkops uses. The addon's own declarations are partly wrong (get,
 * getconfig). get_acl is deliberately omitted: see companion.ts.
 */
export interface NativeClient {
  /** 0 after init means that it failed. */
  readonly state: number
  /** Hexadecimal digits. */
  readonly client_id: string
  /** The negotiated session timeout, in milliseconds. */
  readonly timeout: number
  init(config: Readonly<Record<string, unknown>>): unknown
  close(): unknown
  on(event: 'connect' | 'connecting' | 'close', listener: (...args: unknown[]) => void): unknown
  /** `ttl` is valid only with a TTL create mode. */
  create(path: string, data: string | Buffer, flags: number, ttl?: number): Promise<string>
  exists(path: string, watch: boolean): Promise<NativeStat>
  w_exists(path: string, watcher: NativeWatcher): Promise<NativeStat>
  get(path: string, watch: boolean): Promise<WithStat<Buffer | null>>
  w_get(path: string, watcher: NativeWatcher): Promise<WithStat<Buffer | null>>
  get_children2(path: string, watch: boolean): Promise<readonly [names: string[] | null, stat: NativeStat]>
  w_get_children2(path: string, watcher: NativeWatcher): Promise<readonly [names: string[] | null, stat: NativeStat]>
  set(path: string, data: string | Buffer, version: number): Promise<NativeStat>
  set_acl(path: string, version: number, acl: NativeAcl): Promise<unknown>
  delete_(path: string, version: number): Promise<unknown>
  sync(path: string): Promise<unknown>
  getconfig(watch: boolean): Promise<WithStat<Buffer | null>>
  reconfig(
    joining: string | null,
    leaving: string | null,
    members: string | null,
    version: number,
  ): Promise<WithStat<Buffer | null>>
  /** Requires a callback. The code is 0 even for a wrong password. */
  add_auth(scheme: string, auth: string, callback: (code: number) => void): number
}

export type NativeClientClass = new (config: Readonly<Record<string, unknown>>) => NativeClient

/**
 * Loads the optional native client, which is imported nowhere else. It is compiled at install time, so it may be
 * absent (`--omit=optional`, no compiler) or installed but not built (install scripts not allowed).
 * Throws `environment.native-client`.
 */
export async function loadNativeClient(): Promise<NativeClientClass> {
  try {
    const { default: module } = await import('zookeeper')
    return ((module as { Promise?: unknown }).Promise ?? module) as unknown as NativeClientClass
  } catch (error) {
    throw new ZkopsError(
      'environment.native-client',
      `the native ZooKeeper client (npm package zookeeper) ${loadProblem(error)}`,
      {
        hint: 'Unset ZKOPS_CLIENT to use the built-in client. The Debian package and the archive of zkops contain the native one. With make, a C++ compiler and Python, you can also install zkops again with npm install -g --allow-scripts=zookeeper (zkops help install).',
        cause: error,
      },
    )
  }
}

function loadProblem(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  const abi = /NODE_MODULE_VERSION (\d+)/.exec(message)?.[1]
  // A symbol of V8 or Node.js can fail to link before the ABI version is compared.
  if (abi !== undefined || /did not self-register|symbol.*_ZNK?(2v8|4node)/is.test(message)) {
    const built = abi === undefined ? '' : ` (ABI ${abi})`
    return `was built for another Node.js version${built} and must be rebuilt for ${process.version} (ABI ${process.versions.modules})`
  }
  const failedToLink = (error as { code?: unknown } | null)?.code === 'ERR_DLOPEN_FAILED'
  return failedToLink ? `cannot be loaded: ${message.split('\n', 1)[0]}` : 'is not installed or not built'
}
