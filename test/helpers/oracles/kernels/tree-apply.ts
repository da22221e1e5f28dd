/* The JavaScript equivalent of assembly/apply.ts, for decoded transactions: DataTree.processTxn and its callees. */

import { OPEN_ACL_REF } from '../../../../src/formats/snapshot/acls.ts'
import { CONTAINER_OWNER } from '../../../../src/formats/snapshot/node.ts'
import { OP } from '../../../../src/formats/txnlog/ops.ts'
import { encodeAcls } from '../../../../src/formats/txnlog/txn/acl.ts'
import type { AclList, MultiTxn, Text, Txn, TxnBody, TxnHeader } from '../../../../src/formats/txnlog/types.ts'
import type { ValueLocation } from '../../../../src/tree/kernel/tree-kernel.ts'
import { RULE } from '../../../../src/tree/rules.ts'
import type { PlainAcls } from './tree-acls.ts'
import type { PlainNode, PlainNodes } from './tree-nodes.ts'

type Outcome = 'ok' | 'noNode' | 'nodeExists' | 'unreadable'
type Locate = (data: Uint8Array) => ValueLocation

const NULL_VALUE: ValueLocation = { length: -1, source: 0, offset: 0 }
/** The top byte of ephemeralOwner marks a TTL node, and the low bytes hold its time to live. */
const TTL_OWNER_MARK = 0xffn << 56n
/** In place of a parent's cversion, this means its current cversion plus one. */
const NEXT_CVERSION = -1

/** The fields that all kinds of create transactions have. */
interface CreateFields {
  readonly path: Text
  readonly data: Uint8Array | null
  readonly acl: AclList
  readonly parentCversion?: number | null
}

/**
 * Applies transactions as the release that `rules` describes would; each bit is explained in ../rules.ts. A replay over
 * a fuzzy snapshot repeats some changes, so an operation that fails is counted in `ignored` and does not throw.
 */
export function plainApply(nodes: PlainNodes, acls: PlainAcls, sessions: Map<bigint, number>, rules: number) {
  const hasRule = (rule: number) => (rules & rule) !== 0
  const ignored = { noNode: 0, nodeExists: 0, unreadable: 0, skippedOps: 0 }
  let aclMissingAt: bigint | null = null
  // The transaction being applied, and where its values are in the log. `txn` sets both.
  let header: TxnHeader = { session: 0n, cxid: 0, zxid: 0n, timeMs: 0n, type: 0 }
  let locate: Locate = () => NULL_VALUE

  const countIfIgnored = (outcome: Outcome) => {
    if (outcome !== 'ok') ignored[outcome]++
  }
  const checkAclDefined = ({ acl }: PlainNode) => {
    if (acl !== OPEN_ACL_REF && !acls.lists.has(acl)) aclMissingAt ??= header.zxid
  }
  const locationOf = (data: Uint8Array | null) => (data === null ? NULL_VALUE : locate(data))
  /** Sets a parent's cversion and pzxid. */
  const setCversion = (node: PlainNode, parentCversion: number) => {
    node.stat.cversion = parentCversion === NEXT_CVERSION ? node.stat.cversion + 1 : parentCversion
    setPzxid(node)
  }
  const raiseCversion = (node: PlainNode, parentCversion: number) => {
    if (parentCversion === NEXT_CVERSION || parentCversion > node.stat.cversion) setCversion(node, parentCversion)
  }
  const setPzxid = (node: PlainNode) => {
    node.stat.pzxid = header.zxid
    nodes.changed(node)
  }

  function create(type: number, body: CreateFields, owner: bigint): Outcome {
    const { data, acl } = body
    const path = pathOf(body.path)
    const parentCversion = body.parentCversion ?? NEXT_CVERSION
    const slash = path.lastIndexOf('/')
    if (slash < 0) return 'unreadable'
    const parent = nodes.get(path.slice(0, slash))
    if (parent === undefined) return 'noNode'
    checkAclDefined(parent)
    const name = path.slice(slash + 1)
    // Converting an ACL registers it in the table. Some releases do that even if the znode turns out to exist.
    let aclId = hasRule(RULE.aclFirst) ? acls.convert(serializeAcl(acl)) : OPEN_ACL_REF
    const existingNode = nodes.get(path)
    const exists = hasRule(RULE.existsByPath) ? existingNode !== undefined : parent.children.has(name)
    if (exists) {
      if (hasRule(RULE.aclRepair)) existingNode!.acl = aclId
      if (type === OP.create || hasRule(RULE.adjustAll)) raiseCversion(parent, parentCversion)
      return 'nodeExists'
    }

    if (hasRule(RULE.cversionUp)) raiseCversion(parent, parentCversion)
    else setCversion(parent, parentCversion)
    if (!hasRule(RULE.aclFirst)) aclId = acls.convert(serializeAcl(acl))
    if (existingNode !== undefined) nodes.remove(existingNode)
    parent.children.add(name)
    const { zxid, timeMs } = header
    const times = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: timeMs, mtime: timeMs }
    const stat = { ...times, version: 0, cversion: 0, aversion: 0, ephemeralOwner: owner }
    nodes.put(path, aclId, stat, data, locationOf(data))
    return 'ok'
  }

  function remove(path: string): Outcome {
    const slash = path.lastIndexOf('/')
    if (slash < 0) return 'unreadable'
    const parent = nodes.get(path.slice(0, slash))
    const name = path.slice(slash + 1)
    const node = nodes.get(path)
    return hasRule(RULE.parentFirst) ? removeParentFirst(node, parent, name) : removeNodeFirst(node, parent, name)
  }

  function removeParentFirst(node: PlainNode | undefined, parent: PlainNode | undefined, name: string): Outcome {
    if (parent === undefined) return 'noNode'
    parent.children.delete(name)
    if (header.zxid > parent.stat.pzxid) setPzxid(parent)

    if (node === undefined) return 'noNode'
    checkAclDefined(node)
    checkAclDefined(parent)
    acls.release(node.acl)
    nodes.remove(node)
    return 'ok'
  }

  function removeNodeFirst(node: PlainNode | undefined, parent: PlainNode | undefined, name: string): Outcome {
    if (node === undefined) return 'noNode'
    acls.release(node.acl)
    nodes.remove(node)

    if (parent === undefined) return 'noNode'
    parent.children.delete(name)
    setPzxid(parent)
    return 'ok'
  }

  function setData(path: string, data: Uint8Array | null, version: number): Outcome {
    const node = nodes.get(path)
    if (node === undefined) return 'noNode'
    checkAclDefined(node)
    node.stat.mtime = header.timeMs
    node.stat.mzxid = header.zxid
    node.stat.version = version
    nodes.setValue(node, data, locationOf(data))
    return 'ok'
  }

  function setAcl(path: string, acl: AclList, version: number): Outcome {
    const node = nodes.get(path)
    if (node === undefined) return 'noNode'
    acls.release(node.acl)
    node.stat.aversion = version
    node.acl = acls.convert(serializeAcl(acl))
    nodes.changed(node)
    return 'ok'
  }

  function killSession(session: bigint): void {
    const paths = nodes.ephemerals.get(session)
    nodes.ephemerals.delete(session)
    for (const path of paths ?? []) countIfIgnored(remove(path))
  }

  /** A failed multi changes nothing. Otherwise, the first unsupported or unreadable operation ends it. */
  function multi({ ops }: MultiTxn): void {
    if (ops === null || ops.some(({ type }) => type === OP.error)) return
    let attemptedOps = 0
    for (const { type, body } of ops) {
      if (!isSupportedInMulti(type)) break
      const outcome = applyOperation(type, body)
      countIfIgnored(outcome)
      attemptedOps++
      if (outcome === 'unreadable') break
    }
    ignored.skippedOps += ops.length - attemptedOps
  }

  function isSupportedInMulti(type: number): boolean {
    if (type === OP.create2) return hasRule(RULE.create2InMulti)
    if (type === OP.createContainer || type === OP.deleteContainer || type === OP.createTTL) {
      return hasRule(RULE.containers)
    }
    return type === OP.create || type === OP.delete || type === OP.setData || type === OP.check
  }

  function applyOperation(type: number, body: TxnBody): Outcome {
    switch (body.kind) {
      case 'create':
        return create(type, body, body.ephemeral ? header.session : 0n)
      case 'createContainer':
        return create(type, body, CONTAINER_OWNER)
      case 'createTTL':
        return create(type, body, BigInt.asIntN(64, body.ttlMs | TTL_OWNER_MARK))
      case 'delete':
        return remove(pathOf(body.path))
      case 'setData':
        return setData(pathOf(body.path), body.data, body.version)
      case 'setACL':
        return setAcl(pathOf(body.path), body.acl, body.version)
      case 'unknown':
        return 'unreadable'
      default:
        return 'ok'
    }
  }

  return {
    ignored,
    listMissingAt: () => aclMissingAt,
    delete(path: string, zxid: bigint): void {
      header = { ...header, zxid }
      remove(path)
    },
    txn(txn: Txn, locateValue: Locate): void {
      header = txn.header
      locate = locateValue
      const { body } = txn
      if (body.kind === 'multi') {
        multi(body)
      } else if (body.kind === 'createSession') {
        sessions.set(header.session, body.timeoutMs)
      } else if (body.kind === 'closeSession') {
        sessions.delete(header.session)
        if (hasRule(RULE.closeList)) for (const path of body.paths ?? []) countIfIgnored(remove(pathOf(path)))
        killSession(header.session)
      } else {
        countIfIgnored(applyOperation(header.type, body))
      }
    },
  }
}

/** "/" is an alias of the root, and null becomes an invalid path. */
function pathOf(path: Text): string {
  const text = path === null ? '?' : Buffer.from(path.buffer, path.byteOffset, path.length).toString('latin1')
  return text === '/' ? '' : text
}

function serializeAcl(acl: AclList): string | null {
  return acl === null ? null : Buffer.from(encodeAcls(acl)).toString('latin1')
}
