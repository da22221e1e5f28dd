import { type DumpLogOptions, dumpLogs } from '../../../src/operations/log/dump.ts'
import { type VerifyLogResult, verifyLogs } from '../../../src/operations/log/verify.ts'
import { txnJson } from '../../../src/render/log/txn-json.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { noProgress } from '../../../src/support/progress.ts'

const COMMON = { juteMaxbuffer: 1_048_575, progress: noProgress }

export interface DumpOutput {
  readonly records: readonly Record<string, unknown>[]
  readonly findings: readonly Finding[]
  /** What decides between exit 0 and 3. */
  readonly readable: boolean
}

/** `log dump --format jsonl` in this process, parsed. */
export async function dump(logPaths: readonly string[], options: Partial<DumpLogOptions> = {}): Promise<DumpOutput> {
  const records: Record<string, unknown>[] = []
  const findings: Finding[] = []
  let readable = true
  const parts = dumpLogs({ ...COMMON, logPaths, filter: {}, signal: new AbortController().signal, ...options })
  for await (const part of parts) {
    if (part.kind === 'end') {
      findings.push(...part.findings)
      readable &&= part.readable
      continue
    }
    for (let row = 0; row < part.count; row++) {
      // as it is read back
      records.push(JSON.parse(JSON.stringify(txnJson(part, row, { data: true }))) as Record<string, unknown>)
    }
  }
  return { records, findings, readable }
}

/** `log verify` in this process. */
export function verify(logPaths: readonly string[], juteMaxbuffer = COMMON.juteMaxbuffer): Promise<VerifyLogResult> {
  return verifyLogs({ ...COMMON, logPaths, juteMaxbuffer, signal: new AbortController().signal })
}
