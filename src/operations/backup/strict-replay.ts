/* Detects transactions that a server could not have logged in the state that precedes them. */

import { OP } from '../../formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import type { Tree } from '../../tree/tree.ts'

const UNSET_CVERSION = -1

/** Versions overflow as Java's int does. */
const nextVersion = (version: number): number => (version + 1) | 0

interface Versions {
  readonly version: number
  readonly cversion: number
  /** False for ephemeral, container and TTL znodes, which can disappear without a transaction that names them. */
  readonly isPersistent: boolean
}

/** Tracks znode existence, znode versions and sessions, starting from a tree. */
export class StrictReplay {
  readonly #tree: Tree
  /** The znodes that the replay has changed, which override the tree. A value of undefined marks a deleted znode. */
  readonly #changed = new Map<string, Versions | undefined>()
  readonly #sessions: Set<bigint>

  constructor(tree: Tree) {
    this.#tree = tree
    this.#sessions = new Set(tree.sessions().keys())
  }

  /** Returns the kind of state that the transaction conflicts with, if any. */
  apply({ header: { session }, body }: Txn): 'tree' | 'sessions' | undefined {
    if (body.kind === 'createSession') this.#sessions.add(session)
    const bodies = body.kind === 'multi' ? (body.ops ?? []).map((op) => op.body) : [body]
    // A failed multi changes nothing.
    if (body.kind === 'multi' && body.ops?.some(({ type }) => type === OP.error)) return undefined
    if (!bodies.every((operation) => this.#fits(operation))) return 'tree'
    // Only operations on a znode are checked, and only if they have a session and some sessions are known.
    const isUnknownSession = 'path' in body && session !== 0n && this.#sessions.size > 0 && !this.#sessions.has(session)
    return isUnknownSession ? 'sessions' : undefined
  }

  /** Records the effect of one operation, and returns whether it is consistent with the state before it. */
  #fits(body: TxnBody): boolean {
    if (!('path' in body) || body.path === null) return true
    const path = Buffer.from(body.path).toString()
    // Servers change these znodes without transactions.
    if (/^\/zookeeper(\/|$)/.test(path)) return true

    const znode = this.#get(path)
    if (body.kind === 'delete') {
      this.#changed.set(path, undefined)
      return true
    }
    if (body.kind === 'setData') {
      this.#changed.set(path, znode === undefined ? undefined : { ...znode, version: body.version })
      return znode !== undefined && body.version === nextVersion(znode.version)
    }
    // Only creations have a `parentCversion`. Any other operation only needs its znode to exist.
    return 'parentCversion' in body ? this.#fitsCreate(path, znode, body) : znode !== undefined
  }

  /**
   * Records a creation. It is consistent if no persistent znode has the path and the parent's cversion grows by one.
   */
  #fitsCreate(path: string, znode: Versions | undefined, body: Extract<TxnBody, { parentCversion: unknown }>): boolean {
    const parentPath = path.slice(0, path.lastIndexOf('/')) || '/'
    const parent = this.#get(parentPath)
    if (parent === undefined || znode?.isPersistent) return false
    const expectedCversion = nextVersion(parent.cversion)
    const cversion =
      body.parentCversion === null || body.parentCversion === UNSET_CVERSION ? expectedCversion : body.parentCversion
    this.#changed.set(parentPath, { ...parent, cversion })
    this.#changed.set(path, { version: 0, cversion: 0, isPersistent: body.kind === 'create' && !body.ephemeral })
    return cversion === expectedCversion
  }

  #get(path: string): Versions | undefined {
    if (this.#changed.has(path)) return this.#changed.get(path)
    const stat = this.#tree.lookup(path)?.stat
    if (stat === undefined) return undefined
    return { version: stat.version, cversion: stat.cversion, isPersistent: stat.ephemeralOwner === 0n }
  }
}
