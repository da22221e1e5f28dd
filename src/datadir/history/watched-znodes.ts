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
import { KnownZnode, ZnodeStates } from './znode-states.ts'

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

export class WatchedZnodes {
  private readonly options: WatchOptions
  private readonly states: ZnodeStates
  private readonly internAcl = aclPool()

  /** Cleared by a caller that only counts the remaining events. They then have no values. */
  keepsValues: boolean
  private hasSeenCreateOrDelete = false
  /** The first version that did not increase. */
  firstRegression: VersionRegression | null = null

  constructor(options: WatchOptions) {
    this.options = options
    this.keepsValues = options.data
    this.states = new ZnodeStates(options.keptBytes ?? KEPT_BYTES)
  }

  /** Applies a transaction and returns its changes in order. */
  apply(txn: Txn, location: RecordLocation): ZnodeEvent[] {
    const { header } = txn
    if (header.type === OP.closeSession) {
      return this.closeSession(txn).map((change) => eventOf(change, header.type, header, location, false))
    }
    const ops = appliedOps(header.type, txn.body)
    const events: ZnodeEvent[] = []
    let pathsDeletedByMulti: ReadonlySet<string> | undefined
    for (const op of ops) {
      const change = this.applyOperation(op, header)
      if (change === undefined) continue
      // The cause `multi` marks a delete inside a multi. `withParent` says that the same multi deletes the parent too,
      // as a recursive delete does. The set is built only when such a delete is watched.
      if (change.cause === 'multi') pathsDeletedByMulti ??= deletedPaths(ops)
      const withParent = change.cause === 'multi' && pathsDeletedByMulti!.has(parentPath(change.path))
      events.push(eventOf(change, op.type, header, location, withParent))
    }
    return events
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
    return this.states.values.evictedCount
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
        return this.updateData(path, body.data, body.version, header.zxid)
      case 'setACL':
        return this.updateAcl(path, this.internAcl(body.acl), body.version)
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
    const undeleted = this.states.get(path)
    if (undeleted !== undefined) this.states.delete(path, undeleted)

    const kind = kindOf(body)
    const node = this.states.add(path, kind === 'ephemeral' ? session : undefined)
    const data = this.setData(node, body.data, 0)
    node.acl = this.internAcl(body.acl)
    node.aversion = 0
    node.kind = kind
    if (body.kind === 'createTTL') node.ttlMs = body.ttlMs
    const unrecordedEnd = undeleted !== undefined
    return { path, change: 'created', node, before: null, after: stateOf(node, data), unrecordedEnd }
  }

  private remove(path: string, causeOf: (node: KnownZnode) => Cause): Change {
    this.hasSeenCreateOrDelete = true
    const node = this.states.get(path) ?? new KnownZnode()
    const before = stateOf(node, this.dataOf(node))
    this.states.delete(path, node)
    return { path, change: 'deleted', node, before, after: null, cause: causeOf(node) }
  }

  private updateData(path: string, data: Uint8Array | null, version: number, zxid: bigint): Change {
    const node = this.states.get(path) ?? this.states.add(path)
    this.noteRegression(path, zxid, node.version, version)
    if (!isNextVersion(node.version, version)) this.states.forgetContents(node)
    const before = dataStateOf(node, this.dataOf(node))
    const after = dataStateOf(node, this.setData(node, data, version))
    return { path, change: 'data', node, before, after }
  }

  private updateAcl(path: string, acl: AclList, aversion: number): Change {
    const node = this.states.get(path) ?? this.states.add(path)
    if (!isNextVersion(node.aversion, aversion)) this.states.forgetContents(node)
    const before = { acl: node.acl, aversion: node.aversion }
    node.acl = acl
    node.aversion = aversion
    return { path, change: 'acl', node, before, after: { acl, aversion } }
  }

  private noteRegression(path: string, zxid: bigint, from: number | undefined, to: number): void {
    if (from === undefined || to === RECONFIG_VERSION) return
    if (to <= from) this.firstRegression ??= { path, zxid, from, to }
  }

  /** Decodes a path. Returns undefined if it is not watched. */
  private watchedPath(text: Text): string | undefined {
    if (text === null) return undefined
    const path = textOf(text)
    return this.options.watched(path) ? path : undefined
  }

  /** Returns a copy of the data for the event, because the batch's buffer is reused. */
  private setData(node: KnownZnode, data: Uint8Array | null, version: number): Data {
    node.version = version
    node.dataBytes = data?.length ?? null
    if (!this.keepsValues) return undefined
    this.states.values.release(node)
    if (data === null) return null
    this.states.values.keep(node, data)
    return Buffer.from(data)
  }

  private dataOf(node: KnownZnode): Data {
    if (!this.keepsValues) return undefined
    return node.dataBytes === null ? null : this.states.values.get(node)
  }
}

interface Change extends Pick<ZnodeEvent, 'path' | 'change' | 'cause' | 'unrecordedEnd' | 'before' | 'after'> {
  /** The znode after the change, or before its deletion. */
  readonly node: KnownZnode
}

type Data = ZnodeState['data']

type CreateBody = TxnBody & { readonly acl: AclList; readonly data: Uint8Array | null }

/** Names every field, so that all events have one shape. Spreading the parts takes several times as long. */
function eventOf(
  { path, change, cause, unrecordedEnd, node, before, after }: Change,
  type: number,
  header: TxnHeader,
  { file, offset }: RecordLocation,
  withParent: boolean,
): ZnodeEvent {
  return {
    zxid: header.zxid,
    timeMs: header.timeMs,
    session: header.session,
    cxid: header.cxid,
    file,
    offset,
    type,
    inMulti: header.type === OP.multi,
    path,
    change,
    cause,
    withParent: withParent || undefined,
    unrecordedEnd: unrecordedEnd || undefined,
    kind: node.kind,
    owner: node.owner,
    ttlMs: node.ttlMs,
    version: node.version,
    before,
    after,
  }
}

function stateOf({ dataBytes, version, acl, aversion }: KnownZnode, data: Data): ZnodeState {
  return { data, dataBytes, version, acl, aversion }
}

function dataStateOf({ dataBytes, version }: KnownZnode, data: Data): ZnodeState {
  return { data, dataBytes, version }
}

function kindOf(body: CreateBody): NodeKind {
  if (body.kind === 'createContainer') return 'container'
  if (body.kind === 'createTTL') return 'ttl'
  return body.kind === 'create' && body.ephemeral ? 'ephemeral' : 'persistent'
}

function cleanupCause({ kind }: KnownZnode): Cause {
  return kind === 'container' || kind === 'ttl' ? kind : 'container-or-ttl'
}

/** If not, changes are missing from the logs, and the contents are unknown. Versions overflow like a Java int. */
function isNextVersion(before: number | undefined, after: number): boolean {
  return before === undefined || after === RECONFIG_VERSION || after === ((before + 1) | 0)
}

function deletedPaths(ops: readonly AppliedOp[]): ReadonlySet<string> {
  return new Set(ops.flatMap(({ body }) => (body.kind === 'delete' && body.path !== null ? [textOf(body.path)] : [])))
}
