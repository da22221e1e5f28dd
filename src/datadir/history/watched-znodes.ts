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
/** The version that every reconfig logs. */
const RECONFIG_VERSION = -1

/** A data version that did not increase, which means that the logs contain changes that the servers discarded. */
export interface VersionRegression {
  readonly path: string
  readonly zxid: bigint
  readonly from: number
  readonly to: number
}

export function watchZnodes(options: WatchOptions): WatchedZnodes {
  return new WatchedZnodes(options)
}

export class WatchedZnodes {
  private readonly options: WatchOptions
  private readonly states: ZnodeStates
  private readonly internAcl = aclPool()
  private hasSeenCreateOrDelete = false
  private firstRegression: VersionRegression | null = null

  constructor(options: WatchOptions) {
    this.options = options
    this.states = new ZnodeStates(options.keptBytes ?? KEPT_BYTES)
  }

  /** Applies a transaction and returns its changes in order. */
  apply(txn: Txn, location: RecordLocation): ZnodeEvent[] {
    const { zxid, timeMs, session, cxid, type } = txn.header
    const head = { zxid, timeMs, session, cxid, ...location }
    if (type === OP.closeSession) {
      return this.closeSession(txn).map((change) => ({ ...head, type, inMulti: false, ...change }))
    }
    const inMulti = type === OP.multi
    const ops = appliedOps(type, txn.body)
    const events: ZnodeEvent[] = []
    let pathsDeletedByMulti: ReadonlySet<string> | undefined
    for (const op of ops) {
      const change = this.applyOperation(op, txn.header)
      if (change === undefined) continue
      // The cause `multi` marks a delete inside a multi. `withParent` says that the same multi deletes the parent too,
      // as a recursive delete does. The set is built only when such a delete is watched.
      if (change.cause === 'multi') pathsDeletedByMulti ??= deletedPaths(ops)
      const withParent = change.cause === 'multi' && pathsDeletedByMulti!.has(parentPath(change.path))
      const event = { ...head, type: op.type, inMulti, ...change }
      events.push(withParent ? { ...event, withParent } : event)
    }
    return events
  }

  /** The first version that did not increase. */
  versionRegression(): VersionRegression | null {
    return this.firstRegression
  }

  /** Records a gap in the logs at the current position. */
  recordGap(): void {
    this.states.recordGap()
  }

  owns(session: bigint): boolean {
    return this.states.ownedBy(session) !== undefined
  }

  /**
   * Whether a watched znode may be an ephemeral that was created before these logs. For a single znode, its first
   * create or delete settles that. A subtree may always contain znodes that the logs never mention.
   */
  mayHoldUnknown(): boolean {
    return this.options.recursive || !this.hasSeenCreateOrDelete
  }

  evictedCount(): number {
    return this.states.evictedCount
  }

  private applyOperation({ type, body }: AppliedOp, header: TxnHeader): Change | undefined {
    const path = 'path' in body ? this.watchedPath(body.path) : undefined
    if (path === undefined) return undefined
    switch (body.kind) {
      case 'create':
      case 'createContainer':
      case 'createTTL':
        return this.create(path, body, header.session)
      case 'setData':
        return this.update(path, 'data', { ...this.dataFields(body.data), version: body.version }, header.zxid)
      case 'setACL':
        return this.update(path, 'acl', { acl: this.internAcl(body.acl), aversion: body.version }, header.zxid)
      case 'delete':
        if (type === OP.deleteContainer) return this.remove(path, cleanupCause)
        return this.remove(path, () => (header.type === OP.multi ? 'multi' : 'explicit'))
      default:
        return undefined
    }
  }

  private closeSession({ header, body }: Txn): Change[] {
    const loggedPaths = body.kind === 'closeSession' ? (body.paths ?? []) : []
    const watchedPaths = loggedPaths.map((path) => this.watchedPath(path)).filter((path) => path !== undefined)
    const ownedPaths = this.states.ownedBy(header.session) ?? []
    const cause = sessionEnd(header.cxid)
    return [...new Set([...watchedPaths, ...ownedPaths])].map((path) => this.remove(path, () => cause))
  }

  private create(path: string, body: CreateBody, session: bigint): Change {
    this.hasSeenCreateOrDelete = true
    // If the znode is still known, these logs lack the record that deleted it.
    const unrecordedEnd = this.states.has(path)
    const state = { ...this.dataFields(body.data), version: 0, acl: this.internAcl(body.acl), aversion: 0 }
    const traits = initialTraits(body, session)
    this.states.put(path, { ...state, ...traits })
    const change = { path, change: 'created', ...traits, before: null, after: state } as const
    return unrecordedEnd ? { ...change, unrecordedEnd } : change
  }

  private remove(path: string, causeOf: (node: KnownZnode) => Cause): Change {
    this.hasSeenCreateOrDelete = true
    const node = this.states.drop(path)
    // The event has the traits at its top level, so they are left out of the previous state.
    const { kind, owner, ttlMs, ...before } = node
    return { path, change: 'deleted', cause: causeOf(node), ...traitsOf(node), before, after: null }
  }

  private update(path: string, change: 'data' | 'acl', changedFields: ZnodeState, zxid: bigint): Change {
    const storedNode = this.states.current(path)
    this.noteRegression(path, zxid, storedNode.version, changedFields.version)

    // A skipped version means that changes are missing from the logs, so only what cannot change is still known.
    const isConsecutive =
      isNextVersion(storedNode.version, changedFields.version) &&
      isNextVersion(storedNode.aversion, changedFields.aversion)
    const oldNode = isConsecutive ? storedNode : immutableFields(storedNode)
    const newNode = { ...oldNode, ...changedFields }
    this.states.put(path, newNode)
    return { path, change, ...traitsOf(newNode), before: fieldsOf(oldNode, changedFields), after: changedFields }
  }

  private noteRegression(path: string, zxid: bigint, from: number | undefined, to: number | undefined): void {
    if (from === undefined || to === undefined || to === RECONFIG_VERSION) return
    if (to <= from) this.firstRegression ??= { path, zxid, from, to }
  }

  /** Decodes a path. Returns undefined if it is not watched. */
  private watchedPath(text: Text): string | undefined {
    if (text === null) return undefined
    const path = textOf(text)
    return this.options.watched(path) ? path : undefined
  }

  private dataFields(bytes: Uint8Array | null): Pick<ZnodeState, 'data' | 'dataBytes'> {
    const dataBytes = bytes?.length ?? null
    if (!this.options.data) return { dataBytes }
    // Copy the data, because the batch's buffer is reused.
    return { data: bytes === null ? null : bytes.slice(), dataBytes }
  }
}

type Change = Pick<
  ZnodeEvent,
  'path' | 'change' | 'cause' | 'unrecordedEnd' | 'kind' | 'owner' | 'ttlMs' | 'version' | 'before' | 'after'
>

type CreateBody = TxnBody & { readonly acl: AclList; readonly data: Uint8Array | null }

function initialTraits(body: TxnBody, session: bigint): ReturnType<typeof traitsOf> {
  if (body.kind === 'createContainer') return { kind: 'container', version: 0 }
  if (body.kind === 'createTTL') return { kind: 'ttl', ttlMs: body.ttlMs, version: 0 }
  if (body.kind === 'create' && body.ephemeral) return { kind: 'ephemeral', owner: session, version: 0 }
  return { kind: 'persistent', version: 0 }
}

function cleanupCause({ kind }: KnownZnode): Cause {
  return kind === 'container' || kind === 'ttl' ? kind : 'container-or-ttl'
}

/** Whether `after` can be the next version. Versions overflow like a Java int. */
function isNextVersion(before: number | undefined, after: number | undefined): boolean {
  return before === undefined || after === undefined || after === RECONFIG_VERSION || after === ((before + 1) | 0)
}

/** Picks the fields of `node` that `part` also has. */
function fieldsOf(node: KnownZnode, part: ZnodeState): ZnodeState {
  return Object.fromEntries(Object.entries(node).filter(([field]) => field in part))
}

function deletedPaths(ops: readonly AppliedOp[]): ReadonlySet<string> {
  return new Set(ops.flatMap(({ body }) => (body.kind === 'delete' && body.path !== null ? [textOf(body.path)] : [])))
}
