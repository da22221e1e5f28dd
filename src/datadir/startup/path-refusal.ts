/*
 * Finds paths that make a replay throw: a quota on the root, and those in which DataTree.createNode and deleteNode search
 * in vain for the last slash.
 */

import { SLASH } from '../../formats/snapshot/node.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import type { Text, TxnBody } from '../../formats/txnlog/types.ts'
import type { Finding } from '../../support/finding.ts'
import type { Tree } from '../../tree/tree.ts'
import { dataFinding } from './findings.ts'
import type { NamedLog } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import type { Start } from './predict.ts'
import type { LoaderSettings } from './settings.ts'

/** Returns the refusal for the first such path in rows [row, end) of a batch. */
export function pathRefusal(batch: RecordBatch, row: number, end: number, { file }: NamedLog): Refusal | undefined {
  for (let i = row; i < end; i++) {
    const { header, body } = txnAt(batch, i)
    const exception = bodyException(body)
    if (exception === undefined) continue
    const { zxid } = header
    return { code: 'log.undecodable', message: exception, file, offset: recordOffset(batch, i), zxid, after: zxid - 1n }
  }
  return undefined
}

function bodyException(body: TxnBody): string | undefined {
  switch (body.kind) {
    case 'create':
    case 'createContainer':
    case 'createTTL':
    case 'delete':
      return pathException(body.path)
    case 'closeSession':
      return body.paths?.map(pathException).find((exception) => exception !== undefined)
    case 'multi': {
      if (body.ops === null || body.ops.some(({ type }) => type === OP.error)) return undefined
      // An undecodable operation ends the multi without an exception.
      const undecodableIndex = body.ops.findIndex((op) => op.body.kind === 'unknown')
      const appliedOps = undecodableIndex === -1 ? body.ops : body.ops.slice(0, undecodableIndex)
      return appliedOps.map((op) => bodyException(op.body)).find((exception) => exception !== undefined)
    }
    default:
      return undefined
  }
}

function pathException(path: Text): string | undefined {
  if (path === null) return 'java.lang.NullPointerException'
  return path.includes(SLASH) ? undefined : 'java.lang.StringIndexOutOfBoundsException'
}

/** A quota on the root znode. Before 3.8.8 and 3.9.7, PathTrie.addPath rejects its empty path and ends the replay. */
export const ROOT_QUOTA = '/zookeeper/quota/zookeeper_limits'

/** Returns a refusal if a transaction of the batch, which has been applied, created the quota. */
export function rootQuotaRefusal(tree: Tree, batch: RecordBatch, from: bigint, { file }: NamedLog): Refusal | null {
  const zxid = tree.lookup(ROOT_QUOTA)?.stat.czxid
  if (zxid === undefined || zxid < from) return null
  for (let row = 0; row < batch.count; row++) {
    if (zxidAt(batch, row) !== zxid) continue
    const message = 'java.lang.IllegalArgumentException: Invalid path'
    const offset = recordOffset(batch, row)
    return { code: 'data.root-quota', message, file, offset, zxid, after: zxid - 1n }
  }
  return null
}

/** This finding also prevents the doctor from assuming that earlier releases start in the same way. */
export function rootQuotaFindings({ tree, refusal }: Start, { ignoresRootQuota }: LoaderSettings): readonly Finding[] {
  if (refusal !== null || !ignoresRootQuota || tree.lookup(ROOT_QUOTA) === undefined) return []
  const message =
    'a quota is set on the root znode: this release ignores it, but releases before 3.8.8 and 3.9.7 do not start'
  return [{ ...dataFinding('data.root-quota', 'info', message, { path: ROOT_QUOTA }), remedy: `Delete ${ROOT_QUOTA}.` }]
}
