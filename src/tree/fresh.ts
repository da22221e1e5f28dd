/* The system znodes with which a new server starts. */

import { juteWriter } from '../formats/jute/writer.ts'
import { FIRST_FREE } from '../formats/kernel/kernel.ts'
import { OPEN_ACL_REF } from '../formats/snapshot/acls.ts'
import { STAT, STAT_BYTES } from '../formats/snapshot/node.ts'
import { PERM } from '../formats/txnlog/perms.ts'
import { encodeAcls } from '../formats/txnlog/txn/acl.ts'
import type { AclList } from '../formats/txnlog/types.ts'
import { NO_ROW } from './kernel/tree-kernel.ts'
import { RULE } from './rules.ts'
import type { Tree } from './tree.ts'

const CONFIG_PATH = '/zookeeper/config'
const CONFIG_ACL_REF = 1n
const CONFIG_ACL: AclList = [{ perms: PERM.read, scheme: Buffer.from('world'), id: Buffer.from('anyone') }]
/** A server sets the ACL of /zookeeper/config with version -1, which stays in the stat. */
const CONFIG_AVERSION = -1

/** Loads the tree of a server without a snapshot (DataTree's constructor), with /zookeeper/config since 3.5. */
export function loadFresh(tree: Tree, hasConfig = (tree.rules & RULE.containers) !== 0): void {
  const { kernel } = tree
  const paths = ['', '/zookeeper', '/zookeeper/quota']
  if (hasConfig) {
    const acl = encodeAcls(CONFIG_ACL)
    kernel.log.bytes().set(acl, FIRST_FREE)
    kernel.addAcl(CONFIG_ACL_REF, FIRST_FREE, acl.length)
    paths.push(CONFIG_PATH)
  }

  for (const path of paths) {
    const record = encodeEmptyZnode(path)
    kernel.log.bytes().set(record, FIRST_FREE)
    // The value is empty, so its file offset and file number do not matter.
    kernel.loadNodes(FIRST_FREE, FIRST_FREE + record.length, tree.limit, 0, 0)
  }
}

/** Encodes a system znode as a snapshot stores it. */
function encodeEmptyZnode(path: string): Uint8Array {
  const isConfig = path === CONFIG_PATH
  const stat = Buffer.alloc(STAT_BYTES)
  if (isConfig) stat.writeInt32BE(CONFIG_AVERSION, STAT.aversion - STAT.czxid)

  const output = juteWriter()
  output.buffer(Buffer.from(path))
  output.buffer(new Uint8Array())
  output.long(isConfig ? CONFIG_ACL_REF : OPEN_ACL_REF)
  output.bytes(stat)
  return output.result()
}

/** Converts a tree that began with loadFresh to that of a server before 3.5, which has no /zookeeper/config. */
export function removeConfigZnode({ kernel }: Tree): void {
  const configRow = kernel.find(Buffer.from(CONFIG_PATH))
  const { containers, ttls } = kernel.counts()
  if (configRow === NO_ROW) return

  const usesNewerFeatures = kernel.stat(configRow).mzxid !== 0n || containers + ttls !== 0
  if (!usesNewerFeatures) kernel.deleteRow(configRow, 0n)
}
