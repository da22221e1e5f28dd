/* The JavaScript equivalent of assembly/apply.ts, for decoded transactions: DataTree.processTxn and its callees. */

import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { CONTAINER_OWNER } from '../../formats/snapshot/node.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import { encodeAcls } from '../../formats/txnlog/txn/acl.ts'
import type { AclList, MultiTxn, Text, Txn, TxnBody, TxnHeader } from '../../formats/txnlog/types.ts'
import { RULE } from '../rules.ts'
import type { PlainAcls } from './plain-acls.ts'
import type { PlainNode, PlainNodes } from './plain-nodes.ts'
import type { ValueLocation } from './tree-kernel.ts'

type Outcome = 'ok' | 'noNode' | 'nodeExists' | 'unreadable'
type Locate = (data: Uint8Array) => ValueLocation

const NULL_VALUE: ValueLocation = { length: -1, source: 0, offset: 0 }
const TTL = 0xffn << 56n

export function plainApply(nodes: PlainNodes, acls: PlainAcls, sessions: Map<bigint, number>, rules: number) {
  const has = (rule: number) => (rules & rule) !== 0
  const ignored = { noNode: 0, nodeExists: 0, unreadable: 0, skippedOps: 0 }
  let aclMissingAt: bigint | null = null
  let header: TxnHeader = { session: 0n, cxid: 0, zxid: 0n, timeMs: 0n, type: 0 }
  let locate: Locate = () => NULL_VALUE

  const count = (outcome: Outcome) => {
    if (outcome !== 'ok') ignored[outcome]++
  }
  const checkAclDefined = ({ acl }: PlainNode) => {
    if (acl !== OPEN_ACL_REF && !acls.lists.has(acl)) aclMissingAt ??= header.zxid
  }
  const locationOf = (data: Uint8Array | null) => (data === null ? NULL_VALUE : locate(data))
  /** Sets a parent's cversion and pzxid. -1 means the current cversion plus one. */
  const setCversion = (node: PlainNode, parentCversion: number, onlyIfHigher: boolean) => {
    const { stat } = node
    const cversion = parentCversion === -1 ? stat.cversion + 1 : parentCversion
    if (onlyIfHigher && cversion <= stat.cversion) return
    stat.cversion = cversion
    stat.pzxid = header.zxid
    nodes.changed(node)
  }
  const setPzxid = (node: PlainNode) => {
    node.stat.pzxid = header.zxid
    nodes.changed(node)
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: Mirrors DataTree.createNode branch by branch, with one rule for each difference between releases.
  function create(
    path: string,
    data: Uint8Array | null,
    acl: AclList,
    owner: bigint,
    parentCversion: number,
    isPlainCreate: boolean,
  ): Outcome {
    const slash = path.lastIndexOf('/')
    if (slash < 0) return 'unreadable'
    const parent = nodes.get(path.slice(0, slash))
    if (parent === undefined) return 'noNode'
    checkAclDefined(parent)
    const name = path.slice(slash + 1)
    let list = has(RULE.aclFirst) ? acls.convert(serializeAcl(acl)) : OPEN_ACL_REF
    const existing = nodes.get(path)
    if (has(RULE.existsByPath) ? existing !== undefined : parent.children.has(name)) {
      if (has(RULE.aclRepair)) existing!.acl = list
      if (isPlainCreate || has(RULE.adjustAll)) setCversion(parent, parentCversion, true)
      return 'nodeExists'
    }
    setCversion(parent, parentCversion, has(RULE.cversionUp))
    if (!has(RULE.aclFirst)) list = acls.convert(serializeAcl(acl))
    if (existing !== undefined) nodes.remove(existing)
    parent.children.add(name)
    const { zxid, timeMs } = header
    const times = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: timeMs, mtime: timeMs }
    const stat = { ...times, version: 0, cversion: 0, aversion: 0, ephemeralOwner: owner }
    nodes.put(path, list, stat, data, locationOf(data))
    return 'ok'
  }

  function remove(path: string): Outcome {
    const slash = path.lastIndexOf('/')
    if (slash < 0) return 'unreadable'
    const parent = nodes.get(path.slice(0, slash))
    const name = path.slice(slash + 1)
    const node = nodes.get(path)
    return has(RULE.parentFirst) ? removeParentFirst(node, parent, name) : removeNodeFirst(node, parent, name)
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
    for (const path of paths ?? []) count(remove(path))
  }

  function multi({ ops }: MultiTxn): void {
    if (ops === null || ops.some(({ type }) => type === OP.error)) return
    let attempted = 0
    for (const { type, body } of ops) {
      if (!isSupportedInMulti(type)) break
      const outcome = applyOperation(type, body)
      count(outcome)
      attempted++
      if (outcome === 'unreadable') break
    }
    ignored.skippedOps += ops.length - attempted
  }

  function isSupportedInMulti(type: number): boolean {
    if (type === OP.create2) return has(RULE.create2InMulti)
    if (type === OP.createContainer || type === OP.deleteContainer || type === OP.createTTL) return has(RULE.containers)
    return type === OP.create || type === OP.delete || type === OP.setData || type === OP.check
  }

  function applyOperation(type: number, body: TxnBody): Outcome {
    switch (body.kind) {
      case 'create': {
        const owner = body.ephemeral ? header.session : 0n
        return create(pathOf(body.path), body.data, body.acl, owner, body.parentCversion ?? -1, type === OP.create)
      }
      case 'createContainer':
        return create(pathOf(body.path), body.data, body.acl, CONTAINER_OWNER, body.parentCversion, false)
      case 'createTTL':
        return create(
          pathOf(body.path),
          body.data,
          body.acl,
          BigInt.asIntN(64, body.ttlMs | TTL),
          body.parentCversion,
          false,
        )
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
        if (has(RULE.closeList)) for (const path of body.paths ?? []) count(remove(pathOf(path)))
        killSession(header.session)
      } else {
        count(applyOperation(header.type, body))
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
  return acl && Buffer.from(encodeAcls(acl)).toString('latin1')
}
