import { findLogs, logsFrom } from '../../../datadir/data-files.ts'
import { type ReadLogsOptions, readLogFiles } from '../../../datadir/read/read-logs.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { DIGEST_VERSION } from '../../../formats/txnlog/ops.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'

/** The tree digest after a transaction, as logged by 3.6 and later. */
export interface LogDigest {
  readonly value: bigint
  readonly file: string
}

/** Returns null if no log contains a digest for that transaction. Throws `input.*`. */
export async function logDigest(zxid: bigint, options: ReadLogsOptions): Promise<LogDigest | null> {
  if (options.logPaths.length === 0) return null
  const wanted = BigInt.asIntN(64, zxid)
  const logs = logsFrom((await findLogs(options.logPaths)).logs, wanted)
  for await (const part of readLogFiles(createKernel(), logs, {}, options)) {
    if (part.kind === 'end') continue
    for (let i = 0; i < part.count; i++) {
      const currentZxid = zxidAt(part, i)
      if (currentZxid < wanted) continue
      const digest = currentZxid > wanted ? null : txnAt(part, i).digest
      if (digest?.version !== DIGEST_VERSION) return null
      return { value: BigInt.asUintN(64, digest.value), file: part.log.file }
    }
  }
  return null
}
