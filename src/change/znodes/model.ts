/* The znode types that changes read and write. Paths are relative to the chroot, and streams are in tree order. */

import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { Acl, ZnodeStat } from '../../net/client/types.ts'
import type { SavedCounter } from './sequence.ts'

export type { Acl, ZnodeStat }

/** The parts of a znode that the client API can write. */
export interface Content {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
  readonly type: Exclude<NodeKind, 'ephemeral'>
  readonly ttlMs?: number | undefined
  /** The sequence counter to restore, if the znode existed before. */
  readonly counter?: SavedCounter | undefined
  /** The znode's previous data version, if the source records it. */
  readonly version?: number | undefined
}

/** The content of a new znode. Without an ACL, it gets the one that default-acl.ts chooses. */
export interface NewContent extends Omit<Content, 'acl'> {
  readonly acl: readonly Acl[] | undefined
}

/** A znode on a running ensemble. */
export interface LiveZnode {
  readonly path: string
  /** `denied`: neither the ACL nor the stat can be read. `missing`: it does not exist, or was deleted during a walk. */
  readonly state: 'found' | 'denied' | 'missing'
  readonly stat?: ZnodeStat
  readonly acl?: readonly Acl[]
  /** Undefined if the data was not requested or is unreadable. */
  readonly data?: Uint8Array | null
  /** The caller has no permission to read the data or the child list. */
  readonly unreadable?: boolean
  /** The error with which the server failed to serve a `denied` znode; see `Connection.keepsFaults`. */
  readonly fault?: string
}

export interface FoundZnode extends LiveZnode {
  readonly state: 'found'
  readonly stat: ZnodeStat
  readonly acl: readonly Acl[]
}

export const isFound = (znode: LiveZnode): znode is FoundZnode => znode.state === 'found'

const CONTAINER_OWNER = -(2n ** 63n)

/** Servers before 3.5.4 report the raw owner of a container, which is not a session. */
export function isEphemeral({ stat }: FoundZnode): boolean {
  return stat.ephemeralOwner !== 0n && stat.ephemeralOwner !== CONTAINER_OWNER
}

export const pathsOf = (items: readonly { readonly path: string }[]): string[] => items.map(({ path }) => path)

const SLASH = 0x2f

/** Tree order: depth first, with a parent before its children and siblings sorted by name. */
export function comparePaths(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x === y) continue
    if (x === SLASH) return -1
    return y === SLASH ? 1 : x - y
  }
  return a.length - b.length
}

/** The path that `path` has when the subtree `from` is placed at `to`. */
export function rebase(path: string, from: string, to: string): string {
  if (path === from) return to
  return `${to === '/' ? '' : to}${from === '/' ? path : path.slice(from.length)}`
}

/** The servers' own subtree, which holds quotas and the membership. */
export const SYSTEM_PATH = '/zookeeper'

export function sameData(a: Uint8Array | null | undefined, b: Uint8Array | null | undefined): boolean {
  if (a == null || b == null) return a === null && b === null
  return Buffer.compare(a, b) === 0
}

/** A znode that the change would write, but leaves unchanged for the given reason. */
export interface Conflict {
  readonly path: string
  readonly reason: string
}
