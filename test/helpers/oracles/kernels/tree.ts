/*
 * The tree in plain JavaScript, structured as in the server: a map of paths, and a set of children in each node. It is
 * the oracle of src/tree/kernel/assembly/.
 */

import { INT_BYTES } from '../../../../src/formats/jute/sizes.ts'
import { FIRST_FREE, TABLE_ROWS } from '../../../../src/formats/kernel/kernel.ts'
import { OPEN_ACL_REF } from '../../../../src/formats/snapshot/acls.ts'
import { AFTER_DATA_BYTES, STAT } from '../../../../src/formats/snapshot/node.ts'
import { DIGEST_BYTES, decodeTxn } from '../../../../src/formats/txnlog/decode.ts'
import { OP, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from '../../../../src/formats/txnlog/ops.ts'
import type { Txn, TxnDigest } from '../../../../src/formats/txnlog/types.ts'
import { maxOf } from '../../../../src/support/bigint.ts'
import { ZkopsError } from '../../../../src/support/errors.ts'
import {
  type Charset,
  NO_ROW,
  REPLAY,
  readStatAt,
  statBytesOf,
  type TreeKernel,
  type ValueLocation,
} from '../../../../src/tree/kernel/tree-kernel.ts'
import { RULE } from '../../../../src/tree/rules.ts'
import { plainKernel } from './log.ts'
import { plainAcls } from './tree-acls.ts'
import { plainApply } from './tree-apply.ts'
import { type FramedNode, frameNode, latin1, pathStop } from './tree-load.ts'
import { type PlainNode, plainNodes } from './tree-nodes.ts'
import { compareDigest, countApplied, replayState } from './tree-replay.ts'
import { plainWalk } from './tree-walk.ts'

export function createPlainTree(): TreeKernel {
  const log = plainKernel()
  const view = () => new DataView(log.bytes().buffer)
  let acls = plainAcls()
  let sessions = new Map<bigint, number>()
  let nodes = plainNodes(true, true)
  let apply = plainApply(nodes, acls, sessions, 0)
  let highestZxid = 0n
  let highestTimeMs = 0n
  let replay = replayState({ from: 0n, awaited: null })

  let rules = 0
  let hasExtendedTypes = true

  function clear(): void {
    acls = plainAcls()
    sessions = new Map()
    nodes = plainNodes(hasExtendedTypes, (rules & RULE.containers) !== 0)
    apply = plainApply(nodes, acls, sessions, rules)
    highestZxid = 0n
    highestTimeMs = 0n
  }

  /** The digest that a server reads from a record. For closeSession, it depends on the release (RULE.closeByFlag). */
  const trailingDigest = ({ header, body, digest }: Txn, payloadAt: number, end: number): TxnDigest | null => {
    if (header.type !== OP.closeSession || (rules & RULE.closeByFlag) === 0) return digest
    if ((rules & RULE.closeList) !== 0) return body.kind === 'closeSession' && body.hasBody ? digest : null
    // This server expects no list of paths, so it takes whatever follows the header for the digest.
    const at = payloadAt + TXN_HEADER_BYTES
    return end - at < DIGEST_BYTES ? null : { version: view().getInt32(at), value: view().getBigInt64(at + INT_BYTES) }
  }

  function addNode(input: DataView, { path, valueAt, aclAt }: FramedNode, value: ValueLocation): void {
    const acl = input.getBigInt64(aclAt)
    const stat = readStatAt(input, aclAt, STAT)
    const duplicateNode = nodes.get(path)
    if (duplicateNode !== undefined) nodes.remove(duplicateNode)
    acls.use(acl)
    if ((rules & RULE.ownListIds) !== 0) acls.keepId(acl)
    nodes.put(path, acl, stat, value.length < 0 ? null : log.bytes().subarray(valueAt, aclAt), value)
    const slash = path.lastIndexOf('/')
    if (slash >= 0) nodes.get(path.slice(0, slash))!.children.add(path.slice(slash + 1))

    // Every server rewrites this znode when it starts.
    if (path === '/zookeeper/config') return
    highestZxid = [stat.czxid, stat.mzxid, stat.pzxid].reduce(maxOf, highestZxid)
    highestTimeMs = [stat.ctime, stat.mtime].reduce(maxOf, highestTimeMs)
  }

  const nodeOf = (row: number): PlainNode => nodes.byRow(row)
  const nameOf = (row: number): Uint8Array => bytesOf(lastName(nodeOf(row).path))
  return {
    log,
    open(ruleFlags, extendedTypes, bufferBytes) {
      rules = ruleFlags
      if (!log.reserve(FIRST_FREE + bufferBytes)) {
        throw new ZkopsError('input.too-large', 'not enough memory to load the tree')
      }
      hasExtendedTypes = extendedTypes
      clear()
    },
    reset: () => clear(),
    addSession: (id, timeoutMs) => void sessions.set(id, timeoutMs),
    addAcl: (id, at, length) => acls.add(id, latin1(log.bytes().subarray(at, at + length))),
    loadNodes(from, to, limit, base, source) {
      const input = view()
      for (let at = from; ;) {
        const node = frameNode(log.bytes(), input, at, to, limit)
        if ('stop' in node) return node
        const stop = pathStop(nodes, node.path)
        if (stop !== undefined) return { stop, at }
        addNode(input, node, { length: node.valueLength, source, offset: base + node.valueAt })
        at = node.aclAt + AFTER_DATA_BYTES
      }
    },
    purgeAcls: () => acls.purge(),
    highest: () => ({ highestZxid, highestTimeMs }),
    openReplay: (start) => {
      replay = replayState(start)
    },
    replay(from, count, base, source) {
      const table = log.table()
      for (let i = from; i < Math.min(count, TABLE_ROWS); i++) {
        // The table has two words per record: its position and the length of its payload.
        const payloadAt = table[2 * i]! + RECORD_HEAD_BYTES
        const end = payloadAt + table[2 * i + 1]!
        const txn = decodeTxn(log.bytes(), payloadAt, end)
        if (replay.firstZxid === null && txn.header.zxid < replay.from) continue
        apply.txn(txn, (data) => ({ length: data.length, source, offset: base + data.byteOffset }))
        countApplied(replay, nodes, txn.header)
        // A fuzzy snapshot is ahead of the log until the zxid of its own digest, so no digest can match before that.
        if (replay.awaited !== null) continue

        // The replay returns to its caller whenever the digests begin or cease to match.
        const wasMatching = replay.matching
        compareDigest(replay, nodes, txn.header.type, trailingDigest(txn, payloadAt, end))
        if (replay.matching === wasMatching) continue
        replay.stop = replay.matching ? REPLAY.recovered : REPLAY.mismatch
        return i + 1
      }
      replay.stop = REPLAY.done
      return count
    },
    state: () => ({ ...replay, ignored: { ...apply.ignored }, listMissingAt: apply.listMissingAt() }),
    setMatching() {
      replay.matching = true
      replay.undigested = 0
      replay.mismatches--
    },
    deleteRow: (row, zxid) => apply.delete(nodeOf(row).path, zxid),
    counts: () => ({ ...nodes.counts(), sessions: sessions.size }),
    digest: () => nodes.digest(),
    charset: () => nodes.charset(),
    digestIn(charset: Charset, keep) {
      const previousCharset = nodes.charset()
      nodes.setCharset(charset)
      const digest = nodes.digest()
      if (!keep) nodes.setCharset(previousCharset)
      return digest
    },
    digestOf: (row) => nodes.digestOf(nodeOf(row)),
    digestWithPzxid: (row, pzxid) => nodes.digestOf({ ...nodeOf(row), stat: { ...nodeOf(row).stat, pzxid } }),
    find: (path) => nodes.get(latin1(path))?.row ?? NO_ROW,
    rows: () => Uint32Array.from(nodes.all(), (node) => node.row),
    walkRows(root) {
      return plainWalk(this, root)
    },
    largestValue: () => [...nodes.all()].reduce((largest, { value }) => Math.max(largest, value.length), 0),
    hasUndefinedAcl: () => [...nodes.all()].some(({ acl }) => acl !== OPEN_ACL_REF && !acls.lists.has(acl)),
    parentOf(row) {
      const { path } = nodeOf(row)
      const parent = nodes.get(path.slice(0, Math.max(0, path.lastIndexOf('/'))))
      if (path === '' || parent === undefined) return NO_ROW
      // An orphan is not in any child set.
      return parent.children.has(lastName(path)) ? parent.row : NO_ROW
    },
    isLeaf: (row) => nodeOf(row).children.size === 0,
    pathOf: (row) => bytesOf(nodeOf(row).path),
    pathView: (row) => bytesOf(nodeOf(row).path),
    copyPath(row, into, at) {
      const path = bytesOf(nodeOf(row).path)
      if (at + path.length <= into.byteLength) copyTo(into, at, path)
      return path.length
    },
    nameOf,
    nameView: nameOf,
    stat: (row) => ({ ...nodeOf(row).stat }),
    statBytes: (row) => statBytesOf(nodeOf(row).stat),
    copyStat: (row, into, at) => copyTo(into, at, statBytesOf(nodeOf(row).stat)),
    value: (row) => nodeOf(row).value,
    aclId: (row) => nodeOf(row).acl,
    ownerOf: (row) => nodeOf(row).stat.ephemeralOwner,
    acls: () => new Map([...acls.lists].map(([id, list]) => [id, bytesOf(list)])),
    sessions: () => new Map(sessions),
    deadEphemerals() {
      const deadSessions = [...nodes.ephemerals].filter(([session]) => !sessions.has(session))
      return new Map(deadSessions.map(([session, paths]) => [session, [...paths].map((path) => nodes.get(path)!.row)]))
    },
    memoryBytes: () => 0,
  }
}

function copyTo({ buffer, byteOffset }: DataView, at: number, bytes: Uint8Array): void {
  new Uint8Array(buffer, byteOffset + at).set(bytes)
}

const lastName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'))
