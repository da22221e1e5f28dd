/* Finds the secrets of known applications in znodes that any client can read. */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { isSecretPath } from '../../../formats/payload/secret-path.ts'
import { secretIn } from '../../../formats/payload/secrets.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { nodeAt } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { PERM } from '../../../formats/txnlog/perms.ts'
import type { FindingCollector } from './collector.ts'
import { worldPerms } from './node-lint.ts'

const CODE = 'tree.secret-readable'
/** Thousands of ledgers or jobs must not crowd out the other kinds of secrets. */
const MAX_PER_KIND = 10

/** Returns a function that reports the readable secrets of each batch. */
export function readableSecrets(collector: FindingCollector, file: string): (batch: NodeBatch) => void {
  const counts = new Map<string, number>()
  return (batch) => {
    const { bytes, table, acls } = batch
    for (let row = 0; row < batch.count; row++) {
      const at = table[row * ROW_WORDS + ROW.at]!
      if (!isSecretPath(bytes, at + INT_BYTES, table[row * ROW_WORDS + ROW.dataAt]!)) continue
      const { path, data, aclRef } = nodeAt(batch, row)
      const secret = (worldPerms(acls.list(aclRef)) & PERM.read) !== 0 ? secretIn(path, data) : undefined
      if (secret === undefined) continue
      const count = (counts.get(secret) ?? 0) + 1
      counts.set(secret, count)
      if (count > MAX_PER_KIND) {
        collector.omit(CODE)
        continue
      }
      collector.add(CODE, () => ({
        severity: 'warning',
        message: `the znode is world-readable and contains ${secret}`,
        file,
        path: textOf(path),
        offset: at + batch.base,
        evidence: { secret },
        remedy: "Enable ZooKeeper authentication in the application, restrict the znode's ACL, and replace the secret.",
      }))
    }
  }
}
