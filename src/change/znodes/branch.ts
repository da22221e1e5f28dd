/* The znodes from the root to the one being planned. Edits that depend on the children are added in post-order. */
import { PERM } from '../../formats/txnlog/perms.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import type { Access } from './access.ts'
import { isMasked } from './acl.ts'
import type { Connection } from './connection.ts'
import { MAX_INFERRED_SEQUENCE } from './counter-plan.ts'
import { anonymousPerms } from './default-acl.ts'
import type { EditList } from './edit-list.ts'
import { dataToBase64, type Edit, type ExpectedState, expectedStateOf, expectedStateOfNew } from './edits.ts'
import { type Acl, type Content, type FoundZnode, isEphemeral, isFound, type LiveZnode } from './model.ts'
import type { Observations } from './observations.ts'
import { requestBytes } from './request-size.ts'
import { counterOf, NO_SEQUENCE, type SavedCounter, sequenceOf } from './sequence.ts'
import { record } from './tally.ts'

export interface BranchOptions {
  readonly maxDeletes?: number | undefined
  /** The servers' jute.maxbuffer. */
  readonly packetBytes: number
}

export type DesiredState = { readonly [Field in keyof Content]?: Content[Field] | undefined }

/** A znode on the current branch. */
export interface Frame {
  readonly path: string
  readonly live: LiveZnode
  /** The ACL in effect while children are created and deleted; undefined if it is unreadable. */
  acl: readonly Acl[] | undefined
  /** Whether it can have children after the change. */
  exists: boolean
  /** A create that is deferred until it is known whether the znode will have children. */
  pending?: Content | undefined
  /** An ACL change that may revoke access. It is applied after the descendants' ACLs, so a resume can reach them. */
  restrict?: Edit
  remove?: boolean
  /** The value is written again after the create, to restore the data version. */
  isRewritten?: boolean
  /** The number of children that remain. */
  children: number
  /** The number of children that the change creates. */
  created: number
  highestSequence: number
  /** The highest child sequence number that can be used to infer an unknown counter. */
  trustedSequence: number
  readonly saved: SavedCounter | undefined
  readonly expires: boolean
}

/** The permissions needed to advance a counter and read it back. */
const ADVANCE_PERMS = PERM.create | PERM.delete | PERM.read

export interface Branch {
  top(): Frame | undefined
  push(live: LiveZnode, wanted?: DesiredState): Frame
  /** Closes the frames that are not ancestors of `path`, or all for null. Returns a promise only if it has to query the server. */
  leave(path: string | null): Promise<void> | undefined
  /** If the parent's counter is unknown, it is inferred from the names of all its former children. */
  noteName(path: string): void
  emitCreate(frame: Frame, shape: 'parent' | 'leaf'): void
  emitSet(path: string, data: Uint8Array | null, seen: ExpectedState): void
}

/** Records the sequence number in a child's name. Only a restored child is used to infer the counter. */
export function noteSequence(parent: Frame, path: string, origin: 'restored' | 'new'): void {
  const sequence = sequenceOf(path)
  // Every sequence number that the server has assigned is below the counter.
  if (sequence >= (parent.saved?.value ?? Number.POSITIVE_INFINITY)) return
  parent.highestSequence = Math.max(parent.highestSequence, sequence)
  if (origin === 'restored' && sequence < MAX_INFERRED_SEQUENCE) {
    parent.trustedSequence = Math.max(parent.trustedSequence, sequence)
  }
}

export function createBranch(
  connection: Connection,
  access: Access,
  edits: EditList,
  observed: Observations,
  { maxDeletes = Number.POSITIVE_INFINITY, packetBytes }: BranchOptions,
): Branch {
  const stack: Frame[] = []

  function push(live: LiveZnode, { counter: saved, type }: DesiredState = {}): Frame {
    const { path, acl } = live
    // An ephemeral znode cannot have children. One that may not be read is assumed to allow them.
    const exists = isFound(live) ? !isEphemeral(live) : live.state === 'denied'
    const children = live.stat?.numChildren ?? 0
    const expires = type === 'container' || type === 'ttl'
    const sequences = { highestSequence: NO_SEQUENCE, trustedSequence: NO_SEQUENCE }
    const frame = { path, live, acl, exists, children, created: 0, ...sequences, saved, expires }
    noteName(path)
    stack.push(frame)
    return frame
  }

  function noteName(path: string): void {
    const parent = stack.at(-1)
    if (parent === undefined) return
    const isCounterUnknown = parent.saved?.value === null
    if (isCounterUnknown && parent.path === parentPath(path)) noteSequence(parent, path, 'restored')
  }

  function leave(path: string | null): Promise<void> | undefined {
    while (stack.length > 0 && (path === null || !isWithin(path, stack.at(-1)!.path))) {
      const permissionCheck = close(stack.pop()!)
      if (permissionCheck !== undefined) return permissionCheck.then(() => leave(path))
    }
    return undefined
  }

  /** Adds the edits that had to wait until all descendants of the znode were planned. */
  function close(frame: Frame): Promise<void> | undefined {
    const { path, live } = frame
    // The first new child emits its parent's create, so one that is still pending is that of a leaf.
    emitCreate(frame, 'leaf')
    const permissionCheck = planCounter(frame)
    if (frame.restrict !== undefined) edits.add('restrict', frame.restrict)
    if (!frame.remove || !isFound(live) || edits.phases.delete.count >= maxDeletes) return permissionCheck
    if (frame.children > 0) record(observed.notEmpty, path)
    else emitDelete(live)
    return permissionCheck
  }

  /**
   * A parent's counter numbers its sequential children. A recreated parent starts again at 0, and could assign a name
   * such as `lock-0000000007` twice, so the counter is advanced. Returns a promise only if the server has to be asked
   * for the permission.
   */
  function planCounter(frame: Frame): Promise<void> | undefined {
    const { path, live, acl, saved, expires, highestSequence: highest, trustedSequence: trusted } = frame
    if (!frame.exists || acl === undefined) return undefined
    const hasSavedCounter = saved !== undefined && saved.value !== 0
    if (highest === NO_SEQUENCE && !hasSavedCounter) return undefined

    const counter = (live.stat === undefined ? 0 : counterOf(live.stat)) + frame.created
    const advance = edits.counters.examine({ path, counter, saved, highest, trusted, expires, isNew: !isFound(live) })
    if (advance === undefined) return undefined
    if (!advance.isNew) {
      return access.allowsChildren(path, acl).then((isAllowed) => {
        if (isAllowed) edits.counters.add(advance)
        else record(edits.counters.denied, advance)
      })
    }
    // The create is already planned by the time it is known whether the counter must be advanced.
    if (!access.grants(acl, ADVANCE_PERMS)) edits.amend(path, provisionalAcl(frame, acl))
    edits.counters.add(advance)
    return undefined
  }

  function emitDelete(live: FoundZnode): void {
    const { path, stat } = live
    edits.add('delete', { op: 'delete', path, seen: expectedStateOf(live), hadChildren: stat.numChildren > 0 })
    // An undo restores the counter with a create and a delete for each step that the children do not account for.
    observed.pairsToUndo += Math.max(0, counterOf(stat) - stat.numChildren)
    if (isEphemeral(live)) record(observed.ephemerals, path)
    else if (isMasked(live.acl)) record(observed.masked, path)
    const parent = stack.at(-1)
    if (parent?.path === parentPath(path)) parent.children--
  }

  /** Returns the ACL that a new znode has until the last step sets `acl`. */
  function provisionalAcl(frame: Frame, acl: readonly Acl[]): readonly Acl[] {
    const initialAcl = [...acl, access.ownEntry]
    record(observed.provisional, frame.path)
    // With ADMIN permission, a client can already give itself all the others.
    const isOpened = access.ownEntry.scheme === 'world' && (anonymousPerms(acl) & PERM.admin) === 0
    if (isOpened) record(observed.opened, frame.path)
    frame.restrict = { op: 'setacl', path: frame.path, acl, seen: expectedStateOfNew(initialAcl) }
    return initialAcl
  }

  function emitCreate(frame: Frame, shape: 'parent' | 'leaf'): void {
    if (frame.pending === undefined) return
    const { path, pending } = frame
    const { data, acl, type, ttlMs } = pending
    frame.pending = undefined
    const createBytes = requestBytes(
      connection.real(path),
      data?.length ?? 0,
      [...acl, access.ownEntry],
      type === 'ttl',
    )
    // A create request is longer than a set request, so the largest values can only be set afterwards.
    const setsValueLater = createBytes > packetBytes
    const permsForChildren = shape === 'parent' ? PERM.create | PERM.read : 0
    const permsForValue = setsValueLater || frame.isRewritten ? PERM.write | PERM.read : 0
    const initialAcl = access.grants(acl, permsForChildren | permsForValue) ? acl : provisionalAcl(frame, acl)
    const provisional = setsValueLater || initialAcl !== acl
    frame.acl = initialAcl
    edits.add('create', {
      op: 'create',
      path,
      data: setsValueLater ? null : dataToBase64(data),
      acl: initialAcl,
      type,
      ttlMs,
      provisional,
    })
    if (setsValueLater) emitSet(path, data, expectedStateOfNew(initialAcl))
  }

  function emitSet(path: string, data: Uint8Array | null, seen: ExpectedState): void {
    if (requestBytes(connection.real(path), data?.length ?? 0) > packetBytes) record(observed.tooLarge, path)
    edits.add('set', { op: 'set', path, data: dataToBase64(data), seen })
  }

  return { top: () => stack.at(-1), push, leave, noteName, emitCreate, emitSet }
}
