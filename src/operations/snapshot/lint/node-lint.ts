/* Checks znodes as they are read. Servers write them in depth-first order, so one entry per level is enough. */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { nodeIndex, pathAt, pathText, STAT } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { PERM, permsText } from '../../../formats/txnlog/perms.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import type { FindingCollector } from './collector.ts'

/** The overhead of a value in a response: the header of xid, zxid and error (16), a length (4) and the stat (68). */
const REPLY_BYTES = 16 + 4 + 68
/** The fraction of a limit at which warnings start. */
const WARNING_FRACTION = 0.8
const NOT_CACHED = -1
const LAST_SEQUENCE = 2 ** 31 - 1
const CRITICAL_SEQUENCE_FRACTION = 0.95
const MODIFYING_PERMS = PERM.write | PERM.create | PERM.delete | PERM.admin
/** Servers create these with the open ACL. */
const BUILT_IN: ReadonlySet<string> = new Set(['/zookeeper', '/zookeeper/quota'])

/** A znode whose descendants are being read. */
interface Level {
  pathBytes: number
  children: number
  listBytes: number
  /** Set when the first child is read. */
  path: string
}

export class NodeLint {
  private readonly collector: FindingCollector
  private readonly file: string
  private readonly limit: number
  private readonly levels: Level[] = []
  /** The depth of the previous znode, or -1 at the start. */
  private depth = -1
  private isOrdered = true
  /** The topmost world-writable znode of the current branch. Writable descendants are counted in its finding. */
  private writableSubtree:
    | { readonly path: string; readonly perms: number; readonly depth: number; nodes: number }
    | undefined
  /** The last ACL reference and its permissions. The reference is kept as two halves, to avoid a bigint per znode. */
  private lastRef: readonly [number, number] = [0, 0]
  private lastPerms = NOT_CACHED

  constructor(collector: FindingCollector, file: string, juteMaxbuffer: number) {
    this.collector = collector
    this.file = file
    this.limit = juteMaxbuffer
  }

  batch(batch: NodeBatch): void {
    const { table, view } = batch
    for (let row = 0; row < batch.count; row++) {
      const word = row * ROW_WORDS
      const flags = table[word + ROW.flags]!
      const at = table[word + ROW.at]!
      const dataAt = table[word + ROW.dataAt]!
      const aclAt = table[word + ROW.aclAt]!
      const dataBytes = aclAt - dataAt - INT_BYTES
      if (dataBytes + REPLY_BYTES >= this.limit * WARNING_FRACTION) this.reportLargeValue(batch, row, dataBytes)
      // The stored cversion is the number that the next sequential child gets.
      const counter = view.getInt32(aclAt + STAT.cversion)
      if (counter < 0 || counter >= LAST_SEQUENCE * WARNING_FRACTION) this.reportSequence(batch, row, counter)
      if (this.isOrdered) this.enterNode(batch, row, flags, dataAt - at - INT_BYTES)
      // The call above may have found this znode out of order.
      if (this.isOrdered) this.checkWorldWritable(batch, row, flags >>> DEPTH_SHIFT, aclAt)
    }
  }

  finish(): void {
    this.closeLevels(0)
    this.closeWritableSubtree(0)
  }

  /** Closes the finished subtrees and adds the znode to its parent. */
  private enterNode(batch: NodeBatch, row: number, flags: number, pathBytes: number): void {
    const depth = flags >>> DEPTH_SHIFT
    this.closeLevels(depth)
    if (flags & (NODE_FLAG.parentNotOpen | NODE_FLAG.noSlash)) {
      this.isOrdered = false
      this.collector.add('tree.unordered', () => ({
        severity: 'warning',
        message: 'the znode does not follow its parent: subtrees are not counted from here on',
        ...this.locationOf(batch, row),
      }))
      return
    }
    if (depth > 0) {
      const parent = this.levels[depth - 1]!
      if (parent.children++ === 0) parent.path = pathText(pathAt(batch, row).subarray(0, parent.pathBytes))
      const nameBytes = pathBytes - parent.pathBytes - '/'.length
      parent.listBytes += INT_BYTES + nameBytes
    }
    this.levels[depth] ??= { pathBytes: 0, children: 0, listBytes: 0, path: '' }
    const level = this.levels[depth]
    level.pathBytes = pathBytes
    level.children = 0
    level.listBytes = 0
    this.depth = depth
  }

  /** Closes all open znodes at this depth and deeper. */
  private closeLevels(depth: number): void {
    for (; this.depth >= depth; this.depth--) {
      const { children, listBytes, path } = this.levels[this.depth]!
      const bytes = REPLY_BYTES + listBytes
      if (bytes < this.limit * WARNING_FRACTION) continue
      this.collector.add('tree.children-near-limit', () => ({
        severity: bytes > this.limit ? 'error' : 'warning',
        message: `the list of ${children} children takes ${bytes} bytes, ${shareText(bytes, this.limit)} of jute.maxbuffer`,
        file: this.file,
        path,
        evidence: { children, bytes, limit: this.limit },
        remedy:
          'Delete children with zkops znode rm --recursive --keep-root, and find the application that creates them.',
      }))
    }
  }

  private reportLargeValue(batch: NodeBatch, row: number, dataBytes: number): void {
    const bytes = dataBytes + REPLY_BYTES
    this.collector.add('tree.node-near-limit', () => ({
      severity: bytes > this.limit ? 'error' : 'warning',
      message: `the value of ${dataBytes} bytes takes ${shareText(bytes, this.limit)} of jute.maxbuffer`,
      ...this.locationOf(batch, row),
      evidence: { dataBytes, bytes, limit: this.limit },
      remedy: 'Shrink or split the value, or start all servers and clients with a larger jute.maxbuffer.',
    }))
  }

  private reportSequence(batch: NodeBatch, row: number, counter: number): void {
    const isCritical = counter < 0 || counter >= LAST_SEQUENCE * CRITICAL_SEQUENCE_FRACTION
    this.collector.add('tree.sequence-near-overflow', () => ({
      severity: isCritical ? 'error' : 'warning',
      message:
        counter < 0
          ? `the sequence counter has overflowed (${counter}): new sequential children get negative numbers`
          : `the sequence counter is at ${counter}, ${shareText(counter, LAST_SEQUENCE)} of its maximum`,
      ...this.locationOf(batch, row),
      evidence: { counter, last: LAST_SEQUENCE },
      remedy: 'Move the application to a new parent znode.',
    }))
  }

  private checkWorldWritable(batch: NodeBatch, row: number, depth: number, aclAt: number): void {
    this.closeWritableSubtree(depth)
    const perms = this.permsOf(batch, aclAt)
    if (perms === 0) return
    if (this.writableSubtree !== undefined) {
      this.writableSubtree.nodes++
      return
    }
    const path = textOf(pathAt(batch, row)) || '/'
    if (path === '/') {
      this.reportWritableRoot(perms)
      return
    }
    // All clients create quota znodes with the open ACL.
    if (!BUILT_IN.has(path) && !path.startsWith('/zookeeper/quota/')) {
      this.writableSubtree = { path, perms, depth, nodes: 1 }
    }
  }

  /** The modifying permissions that the znode grants to world:anyone. */
  private permsOf({ view, acls }: NodeBatch, aclAt: number): number {
    const high = view.getUint32(aclAt)
    const low = view.getUint32(aclAt + INT_BYTES)
    if (this.lastPerms !== NOT_CACHED && this.lastRef[0] === high && this.lastRef[1] === low) return this.lastPerms
    this.lastRef = [high, low]
    this.lastPerms = worldPerms(acls.list(view.getBigInt64(aclAt))) & MODIFYING_PERMS
    return this.lastPerms
  }

  private reportWritableRoot(perms: number): void {
    this.collector.add('tree.world-writable', () => ({
      severity: 'info',
      message: `the root is world-writable (${permsText(perms)}), which is the default`,
      file: this.file,
      path: '/',
      evidence: { perms: permsText(perms) },
    }))
  }

  /** Reports the current world-writable subtree if a znode at this depth is outside it. */
  private closeWritableSubtree(depth: number): void {
    const subtree = this.writableSubtree
    if (subtree === undefined || depth > subtree.depth) return
    this.writableSubtree = undefined
    const { path, perms, nodes } = subtree
    this.collector.add('tree.world-writable', () => ({
      // Write access to this znode permits a reconfig.
      severity: path === '/zookeeper/config' ? 'error' : 'warning',
      message: `the znode is world-writable (${permsText(perms)})${descendantsText(nodes - 1)}`,
      file: this.file,
      path,
      evidence: { perms: permsText(perms), nodes },
      remedy: 'Set ACLs (setAcl -R) once all clients authenticate.',
    }))
  }

  private locationOf(batch: NodeBatch, row: number): Pick<Finding, 'file' | 'path' | 'offset'> {
    return { file: this.file, path: pathText(pathAt(batch, row)), offset: nodeIndex(batch, row) + batch.base }
  }
}

function descendantsText(count: number): string {
  if (count === 0) return ''
  return `, as ${count === 1 ? 'is' : 'are'} ${plural(count, 'znode')} below it`
}

function shareText(part: number, total: number): string {
  return `${((100 * part) / total).toFixed(1)} %`
}

/** The permission bits that an ACL grants to world:anyone. */
export function worldPerms(acl: AclList | undefined): number {
  let granted = 0
  for (const { perms, scheme, id } of acl ?? []) {
    if (scheme === null || id === null) continue
    if (textOf(scheme) === 'world' && textOf(id) === 'anyone') granted |= perms
  }
  return granted
}
