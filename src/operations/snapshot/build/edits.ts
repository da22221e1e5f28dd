/* Offline changes to a restored tree: emptying a parent, resetting the ACLs of a subtree, and dropping sessions. */
import { OPEN_ACL_REF } from '../../../formats/snapshot/acls.ts'
import { nodeKind } from '../../../formats/snapshot/node.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Loss, MAX_LOSS_ZNODES } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { plural } from '../../../support/plural.ts'
import { NO_ROW } from '../../../tree/kernel/tree-kernel.ts'
import { childIndex, rowOf, type Tree } from '../../../tree/tree.ts'

export interface TreeEdits {
  /** The znodes whose descendants are removed. */
  readonly empty?: readonly string[] | undefined
  /** The subtrees that get the open ACL. */
  readonly resetAcl?: readonly string[] | undefined
}

export interface EditedTree {
  /** The ACL reference that a row has in the result. */
  readonly aclOf: (row: number) => bigint
  /** The first removed paths, and the size of all removed values. */
  readonly removed: { readonly znodes: readonly string[]; readonly bytes: number }
  /** One sentence for each edit and for each of its consequences. Empty if no edit was requested. */
  readonly notes: readonly string[]
}

const CONFIG_PATH = '/zookeeper/config'
const REQUIRED_PARENTS = ['/', '/zookeeper']

export function hasEdits({ empty = [], resetAcl = [] }: TreeEdits): boolean {
  return empty.length + resetAcl.length > 0
}

/** Throws `usage` for edits that would make the tree unusable or make the members diverge. */
export function checkEdits(edits: TreeEdits & { readonly keepEpoch?: boolean | undefined }): void {
  const requiredParent = edits.empty?.find((path) => REQUIRED_PARENTS.includes(path))
  if (requiredParent !== undefined) {
    throw new ZkopsError('usage', `cannot empty ${requiredParent}: every server requires znodes below it`)
  }
  if (edits.keepEpoch && hasEdits(edits)) {
    throw new ZkopsError('usage', '--keep-epoch cannot be combined with --empty or --reset-acl', {
      hint: 'An edited member that rejoins would keep a different tree. Omit --keep-epoch and replace the data of all members.',
    })
  }
}

/** Changes the tree in memory. Throws `input.no-znode` if a path does not exist. */
export function editTree(tree: Tree, zxid: bigint, edits: TreeEdits): EditedTree {
  const { kernel } = tree
  if (!hasEdits(edits)) return { aclOf: kernel.aclId, removed: { znodes: [], bytes: 0 }, notes: [] }
  const { empty = [], resetAcl = [] } = edits
  const missingPath = [...empty, ...resetAcl].find((path) => rowOf(tree.kernel, path) === NO_ROW)
  if (missingPath !== undefined) {
    throw new ZkopsError('input.no-znode', `${missingPath} does not exist at ${hex64(zxid)}`, {
      hint: 'Check the path with zkops snapshot ls. It must include the chroot of the application.',
    })
  }

  const { removed, notes: emptyNotes } = emptyParents(tree, zxid, empty)
  const { openedRows: openAclRows, notes: aclNotes } = planAclResets(tree, resetAcl)
  const notes = [...emptyNotes, ...aclNotes]
  notes.push(
    "the edits are not transactions, so other members cannot receive them: stop all servers, and replace each member's version-2 in dataDir and dataLogDir",
  )
  return { aclOf: (row) => (openAclRows.has(row) ? OPEN_ACL_REF : kernel.aclId(row)), removed, notes }
}

function emptyParents(tree: Tree, zxid: bigint, paths: readonly string[]): Pick<EditedTree, 'removed' | 'notes'> {
  const { kernel } = tree
  const removed = { znodes: [] as string[], bytes: 0 }
  const notes: string[] = []
  // Sorting puts a parent first, so a path below it is already gone and is not counted twice.
  for (const path of [...new Set(paths)].sort()) {
    const [parent, ...descendants] = subtreeRows(tree, path)
    if (parent === undefined) continue
    addToRemoved(tree, descendants, removed)
    for (const row of descendants.toReversed()) kernel.deleteRow(row, zxid)
    notes.push(...emptiedNotes(tree, path, descendants.length))
  }

  removed.znodes.sort()
  return { removed, notes }
}

/** Selects the rows that are written with the open ACL. The tree itself keeps its ACLs. */
function planAclResets(tree: Tree, paths: readonly string[]): { openedRows: ReadonlySet<number>; notes: string[] } {
  const { kernel } = tree
  const notes: string[] = []
  const openAclRows = new Set<number>()
  // Write access to /zookeeper/config allows reconfiguration, so its ACL is reset only if it is specified explicitly.
  const protectedRow = paths.includes(CONFIG_PATH) ? NO_ROW : rowOf(tree.kernel, CONFIG_PATH)
  for (const path of new Set(paths)) {
    const subtree = subtreeRows(tree, path)
    const changedRows = subtree.filter((row) => row !== protectedRow && kernel.aclId(row) !== OPEN_ACL_REF)
    for (const row of changedRows) openAclRows.add(row)
    const configNote = subtree.includes(protectedRow) ? `; ${CONFIG_PATH} keeps its ACL` : ''
    notes.push(
      `${path}: the ACL of ${changedRows.length} of ${plural(subtree.length, 'znode')} becomes world:anyone:cdrwa${configNote}`,
    )
  }
  if (openAclRows.size > 0) notes.push('any client can read and change these znodes until you run zkops znode setacl')
  return { openedRows: openAclRows, notes }
}

function emptiedNotes(tree: Tree, path: string, count: number): readonly string[] {
  const { cversion, ephemeralOwner } = tree.kernel.stat(rowOf(tree.kernel, path))
  const note = `${path} is emptied: ${plural(count, 'znode')} removed; its data, ACL and sequence counter (${cversion}) are kept`
  const kind = nodeKind(ephemeralOwner)
  if (kind !== 'container' && kind !== 'ttl') return [note]
  return [note, `${path} is a ${kind === 'ttl' ? 'TTL' : kind} znode, so the server may delete it once it is empty`]
}

/** The rows of a znode and its descendants, parents first. */
function subtreeRows(tree: Tree, path: string): readonly number[] {
  const top = rowOf(tree.kernel, path)
  if (top === NO_ROW) return []
  const children = childIndex(tree.kernel)
  const rows = [top]
  // Each row's children are appended to `rows`, and the loop goes on to visit them too.
  for (const row of rows) children.push(row, rows)
  return rows
}

/** The sessions and ephemerals that were removed. */
export interface Dropped extends Pick<Loss, 'znodes' | 'bytes'> {
  readonly sessions: number
  /** The number of ephemerals. */
  readonly count: number
}

/** Deletes every ephemeral, as a starting server does for unknown sessions. */
export function dropSessions(tree: Tree, zxid: bigint): Dropped {
  const { kernel } = tree
  const sessions = kernel.sessions()
  // A session id of server 255 can look like a TTL marker, so any owner in the session table counts as a session.
  const isEphemeral = (owner: bigint): boolean => nodeKind(owner) === 'ephemeral' || sessions.has(owner)
  const rows = [...kernel.rows()].filter((row) => isEphemeral(kernel.ownerOf(row)))
  const removed = { znodes: [] as string[], bytes: 0 }
  addToRemoved(tree, rows, removed)
  for (const row of rows) kernel.deleteRow(row, zxid)
  return { sessions: sessions.size, count: rows.length, znodes: removed.znodes.sort(), bytes: removed.bytes }
}

/** Adds the rows' paths, up to the limit, and the sizes of their values to `removed`. */
function addToRemoved({ kernel }: Tree, rows: readonly number[], removed: { znodes: string[]; bytes: number }): void {
  for (const row of rows) {
    if (removed.znodes.length < MAX_LOSS_ZNODES) removed.znodes.push(textOf(kernel.pathOf(row)))
    removed.bytes += Math.max(0, kernel.value(row).length)
  }
}
