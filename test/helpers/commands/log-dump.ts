import { type DumpLogOptions, dumpLogs } from '../../../src/operations/log/dump.ts'
import { type VerifyLogResult, verifyLogs } from '../../../src/operations/log/verify.ts'
import { txnJson } from '../../../src/render/log/txn-json.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { noProgress } from '../../../src/support/progress.ts'

const COMMON = { juteMaxbuffer: 1_048_575, progress: noProgress }

export interface DumpOutput {
  readonly records: readonly Record<string, unknown>[]
  readonly findings: readonly Finding[]
  /** False if the command would exit with 3. */
  readonly readable: boolean
}

/** Runs `log dump --format jsonl` in this process and parses the output. */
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
      // The round trip gives the values that a reader of the output gets.
      records.push(JSON.parse(JSON.stringify(txnJson(part, row, { data: true }))) as Record<string, unknown>)
    }
  }
  return { records, findings, readable }
}

/** Runs `log verify` in this process. */
export function verify(logPaths: readonly string[], juteMaxbuffer = COMMON.juteMaxbuffer): Promise<VerifyLogResult> {
  return verifyLogs({ ...COMMON, logPaths, juteMaxbuffer, signal: new AbortController().signal })
}
