/*
 * Checks the references of znodes to parents, ACLs and sessions, and detects duplicates. Most znodes need only a few
 * words of the kernel's table. Problems are counted, and the first of each kind is kept.
 */

import type { Finding } from '../../support/finding.ts'
import { textOf } from '../txnlog/filter.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from './kernel/kernel.ts'
import { nodeAt, nodeIndex, nodeKind, pathAt, STAT } from './node.ts'
import { type NodeLocation, nodeFindings, type Occurrences } from './node-findings.ts'
import type { NodeBatch } from './scan.ts'
import { type SessionTable, sessionTable } from './sessions.ts'
import { Siblings } from './siblings.ts'

/** A znode that does not follow its parent. A server accepts it if the parent appears anywhere earlier. */
export interface MisplacedNode extends NodeLocation {
  readonly parent: string
}

const ANY_FLAG = 0xff
const ANY_FLAG_BUT_OWNED = ANY_FLAG & ~NODE_FLAG.owned
const MAX_NAMED = 10
/** The longest path in a finding, in bytes. */
const MAX_PATH_BYTES = 4096
const MAX_STRAYS = 1 << 20
const ROOT_QUOTA = '/zookeeper/quota/zookeeper_limits'

export class NodeChecks {
  private sessions: SessionTable = sessionTable(new Uint8Array())
  private readonly siblings = new Siblings()
  private readonly noAcl = emptyOccurrences()
  private readonly noSession = emptyOccurrences()
  private readonly duplicates = emptyOccurrences()
  private readonly noSlash = emptyOccurrences()
  private readonly tooLong = emptyOccurrences()
  /** The znodes that do not follow their parents. The caller determines which of them are orphans. */
  readonly strays: MisplacedNode[] = []
  private quotaOfRoot: NodeLocation | undefined
  private quotaHasChildren = false
  lastPath: string | undefined

  setSessions(sessions: SessionTable): void {
    this.sessions = sessions
  }

  /** Must be called for every batch of a scan, in order. */
  batch(batch: NodeBatch): void {
    const { table, count } = batch
    for (let row = 0; row < count; row++) {
      // Once an undefined ACL is found, every znode is checked so that all its uses are counted.
      if (this.noAcl.count === 0) {
        // Likewise, every owned znode is checked once a session is found to be missing.
        const flagsToCheck = this.noSession.count === 0 ? ANY_FLAG_BUT_OWNED : ANY_FLAG
        row = nextFlagged(table, row, count, flagsToCheck)
      }
      if (row < count) this.check(batch, row)
    }

    // addRows stops at each duplicate, and returns `count` when there are no more.
    let duplicate = this.siblings.addRows(table, 0, count)
    while (duplicate < count) {
      recordOccurrence(this.duplicates, batch, duplicate)
      duplicate = this.siblings.addRows(table, duplicate + 1, count)
    }
    this.lastPath = pathText(batch, count - 1)
  }

  private check(batch: NodeBatch, row: number): void {
    const { view, table } = batch
    const flags = table[row * ROW_WORDS + ROW.flags]!
    const aclAt = table[row * ROW_WORDS + ROW.aclAt]!
    // The kernel flags the first use of each ACL reference, so a defined ACL is not looked up for every znode.
    if (flags & NODE_FLAG.firstUse || this.noAcl.count > 0) {
      const ref = view.getBigInt64(aclAt)
      if (batch.acls.list(ref) === undefined) recordOccurrence(this.noAcl, batch, row, ref)
    }
    if (flags & NODE_FLAG.owned) this.checkOwner(batch, row, aclAt + STAT.ephemeralOwner)
    if (flags & NODE_FLAG.system) this.checkQuota(batch, row)
    if (flags & NODE_FLAG.noSlash) recordOccurrence(this.noSlash, batch, row)
    if (flags & NODE_FLAG.overLimit) recordOccurrence(this.tooLong, batch, row)
    if (flags & NODE_FLAG.parentNotOpen && this.strays.length < MAX_STRAYS) {
      const path = textOf(pathAt(batch, row))
      this.strays.push({ ...locationOf(batch, row), parent: path.slice(0, path.lastIndexOf('/')) })
    }
  }

  private checkOwner(batch: NodeBatch, row: number, at: number): void {
    const { view } = batch
    // The session is looked up by its two 32-bit halves, which allocates no bigint.
    if (this.sessions.has(view.getInt32(at), view.getInt32(at + 4))) return
    const owner = view.getBigInt64(at)
    if (nodeKind(owner) === 'ephemeral') recordOccurrence(this.noSession, batch, row, owner)
  }

  /**
   * Looks for a quota on the root. A server takes each childless zookeeper_limits znode for a quota, on the path
   * between /zookeeper/quota and the first /zookeeper_limits. At or below ROOT_QUOTA that path is empty, and
   * PathTrie.addPath rejects it.
   */
  private checkQuota(batch: NodeBatch, row: number): void {
    const path = pathText(batch, row)
    if (this.quotaOfRoot !== undefined && path.startsWith(`${this.quotaOfRoot.path}/`)) this.quotaHasChildren = true
    if (path.startsWith(ROOT_QUOTA) && path.endsWith('/zookeeper_limits')) {
      this.quotaOfRoot = locationOf(batch, row)
      this.quotaHasChildren = false
    }
  }

  get overLimit(): number {
    return this.tooLong.count
  }

  get rootQuota(): boolean {
    return this.quotaOfRoot !== undefined && !this.quotaHasChildren
  }

  /** `orphans` are the misplaced znodes without an earlier parent. `fuzzy`: the tree changed during the snapshot. */
  findings(file: string, orphans: readonly MisplacedNode[], fuzzy: boolean): Finding[] {
    const { noSlash, duplicates, noAcl, noSession, tooLong } = this
    const rootQuota = this.rootQuota ? this.quotaOfRoot : undefined
    const problems = { orphans: orphanOccurrences(orphans), noSlash, duplicates, noAcl, noSession, tooLong, rootQuota }
    return nodeFindings(problems, file, fuzzy)
  }
}

/** The first node from `row` on with one of these flags, or `count`. */
function nextFlagged(table: Uint32Array, row: number, count: number, flags: number): number {
  const words = ROW_WORDS
  for (let at = row * words + ROW.flags; row < count && (table[at]! & flags) === 0; at += words) row++
  return row
}

function emptyOccurrences(): Occurrences {
  return { count: 0, first: undefined, named: new Set() }
}

function orphanOccurrences(orphans: readonly MisplacedNode[]): Occurrences {
  const [firstOrphan] = orphans
  if (firstOrphan === undefined) return emptyOccurrences()
  const { offset, path, zxid } = firstOrphan
  return { count: orphans.length, first: { offset, path, zxid }, named: new Set() }
}

function recordOccurrence(occurrences: Occurrences, batch: NodeBatch, row: number, name?: bigint): void {
  occurrences.count++
  occurrences.first ??= locationOf(batch, row)
  if (name !== undefined && occurrences.named.size < MAX_NAMED) occurrences.named.add(name)
}

function locationOf(batch: NodeBatch, row: number): NodeLocation {
  const offset = nodeIndex(batch, row) + batch.base
  return { offset, path: pathText(batch, row), zxid: nodeAt(batch, row).stat.mzxid }
}

/** Truncates long paths, because a damaged length could otherwise make each finding huge. */
function pathText(batch: NodeBatch, row: number): string {
  const path = pathAt(batch, row)
  if (path.length > MAX_PATH_BYTES) return `${textOf(path.subarray(0, MAX_PATH_BYTES))}…`
  return path.length === 0 ? '/' : textOf(path)
}
