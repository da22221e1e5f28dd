/*
 * Tracks the state of the znodes below a path through the logs, and reports what each transaction changes.
 *
 * 1. A create begins a state, setData and setACL change it, and a delete ends it. The previous state is known only if
 *    these logs contain it.
 * 2. A closeSession removes the znodes that its record lists (3.6 and later) and those that the session is known to
 *    own.
 * 3. After a gap in the logs or a non-consecutive version, the contents of a znode are unknown: a member that received
 *    a snapshot has no records of the changes in between.
 *
 * One state per live znode below the path is kept in memory, with at most `KEPT_BYTES` of data in total. Beyond that,
 * the least recently set values are evicted and counted.
 */

import type { NodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { type AppliedOp, appliedOps, OP } from '../../formats/txnlog/ops.ts'
import type { AclList, Text, Txn, TxnBody, TxnHeader } from '../../formats/txnlog/types.ts'
import { parentPath } from '../../support/znode-path.ts'
import { aclPool } from './acl-pool.ts'
import { type Cause, sessionEnd, type ZnodeEvent, type ZnodeState } from './znode-events.ts'
import { immutableFields, type KnownZnode, traitsOf, ZnodeStates } from './znode-states.ts'

export interface WatchOptions {
  readonly watched: (path: string) => boolean
  readonly recursive: boolean
  /** If false, only sizes are kept. */
  readonly data: boolean
  readonly keptBytes?: number
}

/** The location of a transaction. */
export interface RecordLocation {
  readonly file: string
  readonly offset: number
}

const KEPT_BYTES = 64 << 20

/** A data version that did not increase, which means that the logs contain changes that the servers discarded. */
export interface VersionRegression {
  readonly path: string
  readonly zxid: bigint
  readonly from: number
  readonly to: number
}

export type WatchedZnodes = ReturnType<typeof watchZnodes>

export function watchZnodes({ watched, recursive, data, keptBytes = KEPT_BYTES }: WatchOptions) {
  const states = new ZnodeStates(keptBytes)
  const acls = aclPool()
  let isStateKnown = false
  let versionRegression: VersionRegression | null = null

  const nameOf = (text: Text): string | undefined => {
    const name = text === null ? undefined : textOf(text)
    return name !== undefined && watched(name) ? name : undefined
  }

  const valueParts = (bytes: Uint8Array | null): Pick<ZnodeState, 'data' | 'dataBytes'> => {
    const dataBytes = bytes?.length ?? null
    if (!data) return { dataBytes }
    // Copy the data, because the batch's buffer is reused.
    return { data: bytes === null ? null : bytes.slice(), dataBytes }
  }

  const create = (
    name: string,
    body: TxnBody & { readonly acl: AclList; readonly data: Uint8Array | null },
    sessionId: bigint,
  ): Change => {
    isStateKnown = true
    const unrecordedEnd = states.has(name)
    const kind = kindOf(body)
    const state = { ...valueParts(body.data), version: 0, acl: acls(body.acl), aversion: 0 }
    const traits = {
      kind,
      ...(kind === 'ephemeral' ? { owner: sessionId } : {}),
      ...(body.kind === 'createTTL' ? { ttlMs: body.ttlMs } : {}),
      version: 0,
    }
    states.put(name, { ...state, ...traits })
    const change = { path: name, change: 'created', ...traits, before: null, after: state } as const
    return unrecordedEnd ? { ...change, unrecordedEnd } : change
  }

  const remove = (name: string, cause: (node: KnownZnode) => Cause): Change => {
    isStateKnown = true
    const node = states.drop(name)
    const { kind, owner, ttlMs, ...before } = node
    return { path: name, change: 'deleted', cause: cause(node), ...traitsOf(node), before, after: null }
  }

  /** Applies a setData or setACL. `part` contains only the changed fields. */
  const set = (name: string, change: 'data' | 'acl', part: ZnodeState, zxid: bigint): Change => {
    const known = states.current(name)
    if (known.version !== undefined && part.version !== undefined && part.version !== -1) {
      const { version } = part
      if (version <= known.version) versionRegression ??= { path: name, zxid, from: known.version, to: version }
    }
    const isNext = follows(known.version, part.version) && follows(known.aversion, part.aversion)
    const node = isNext ? known : immutableFields(known)
    const next = { ...node, ...part }
    states.put(name, next)
    return { path: name, change, ...traitsOf(next), before: fieldsOf(node, part), after: part }
  }

  const operation = (
    type: number,
    body: TxnBody,
    { session: sessionId, zxid }: TxnHeader,
    inMulti: boolean,
  ): Change | undefined => {
    const name = 'path' in body ? nameOf(body.path) : undefined
    if (name === undefined) return undefined
    switch (body.kind) {
      case 'create':
      case 'createContainer':
      case 'createTTL':
        return create(name, body, sessionId)
      case 'setData':
        return set(name, 'data', { ...valueParts(body.data), version: body.version }, zxid)
      case 'setACL':
        return set(name, 'acl', { acl: acls(body.acl), aversion: body.version }, zxid)
      case 'delete':
        if (type === OP.deleteContainer) return remove(name, cleanupCause)
        return remove(name, () => (inMulti ? 'multi' : 'explicit'))
      default:
        return undefined
    }
  }

  const closeSession = ({ header, body }: Txn): Change[] => {
    const listed = body.kind === 'closeSession' ? (body.paths ?? []).map(nameOf) : []
    const names = new Set([...listed.filter((name) => name !== undefined), ...(states.ownedBy(header.session) ?? [])])
    const cause = sessionEnd(header.cxid)
    return [...names].map((name) => remove(name, () => cause))
  }

  return {
    /** Applies a transaction and returns its changes in order. */
    apply(txn: Txn, location: RecordLocation): ZnodeEvent[] {
      const { zxid, timeMs, session, cxid, type } = txn.header
      const head = { zxid, timeMs, session, cxid, ...location }
      if (type === OP.closeSession) {
        return closeSession(txn).map((change) => ({ ...head, type, inMulti: false, ...change }))
      }
      const inMulti = type === OP.multi
      const ops = appliedOps(type, txn.body)
      const events: ZnodeEvent[] = []
      let deleted: ReadonlySet<string> | undefined
      for (const op of ops) {
        const change = operation(op.type, op.body, txn.header, inMulti)
        if (change === undefined) continue
        if (change.cause === 'multi') deleted ??= deletedPaths(ops)
        const withParent = change.cause === 'multi' && deleted!.has(parentPath(change.path))
        events.push({ ...head, type: op.type, inMulti, ...change, ...(withParent ? { withParent } : {}) })
      }
      return events
    },
    /** The first version that did not increase. */
    versionRegression: (): VersionRegression | null => versionRegression,
    /** Records a gap in the logs at the current position. */
    recordGap: (): void => states.recordGap(),
    owns: (session: bigint): boolean => states.ownedBy(session) !== undefined,
    /** Whether any znode below the path may be an ephemeral that was created before these logs. */
    mayHoldUnknown: (): boolean => recursive || !isStateKnown,
    evictedCount: (): number => states.evictedCount,
  }
}

type Change = Pick<
  ZnodeEvent,
  'path' | 'change' | 'cause' | 'unrecordedEnd' | 'kind' | 'owner' | 'ttlMs' | 'version' | 'before' | 'after'
>

function kindOf(body: TxnBody): NodeKind {
  if (body.kind === 'createContainer') return 'container'
  if (body.kind === 'createTTL') return 'ttl'
  return body.kind === 'create' && body.ephemeral ? 'ephemeral' : 'persistent'
}

function cleanupCause({ kind }: KnownZnode): Cause {
  return kind === 'container' || kind === 'ttl' ? kind : 'container-or-ttl'
}

/** Whether `after` can be the next version. A reconfig always has -1. */
function follows(before: number | undefined, after: number | undefined): boolean {
  return before === undefined || after === undefined || after === -1 || after === ((before + 1) | 0)
}

/** Picks the fields of `node` that `part` also has. */
function fieldsOf(node: KnownZnode, part: ZnodeState): ZnodeState {
  return Object.fromEntries(Object.entries(node).filter(([field]) => field in part))
}

function deletedPaths(ops: readonly AppliedOp[]): ReadonlySet<string> {
  return new Set(ops.flatMap(({ body }) => (body.kind === 'delete' && body.path !== null ? [textOf(body.path)] : [])))
}
