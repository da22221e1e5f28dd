/* A quota on the root znode. Before 3.9.7, PathTrie.addPath rejects its empty path and ends the replay. */
import { type RecordBatch, zxidAt } from '../../formats/txnlog/scan.ts'
import type { Finding } from '../../support/finding.ts'
import type { Tree } from '../../tree/tree.ts'
import { dataFinding } from './findings.ts'
import type { NamedLog } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import type { Start } from './predict.ts'
import type { LoaderSettings } from './settings.ts'

const ROOT_QUOTA = '/zookeeper/quota/zookeeper_limits'

/** Returns a refusal if a transaction of the batch, which has been applied, created the quota. */
export function rootQuotaRefusal(tree: Tree, batch: RecordBatch, from: bigint, { file }: NamedLog): Refusal | null {
  const zxid = tree.lookup(ROOT_QUOTA)?.stat.czxid
  if (zxid === undefined || zxid < from) return null
  for (let row = 0; row < batch.count; row++) {
    if (zxidAt(batch, row) !== zxid) continue
    const [message, offset] = ['java.lang.IllegalArgumentException: Invalid path', batch.base + batch.table[2 * row]!]
    return { code: 'data.root-quota', message, file, offset, zxid, after: zxid - 1n }
  }
  return null
}

/** This finding also prevents the doctor from assuming that earlier releases start in the same way. */
export function rootQuotaFindings({ tree, refusal }: Start, { ignoresRootQuota }: LoaderSettings): readonly Finding[] {
  if (refusal !== null || !ignoresRootQuota || tree.lookup(ROOT_QUOTA) === undefined) return []
  const message = 'a quota is set on the root znode: this release ignores it, but releases before 3.9.7 do not start'
  return [{ ...dataFinding('data.root-quota', 'info', message, { path: ROOT_QUOTA }), remedy: `Delete ${ROOT_QUOTA}.` }]
}
