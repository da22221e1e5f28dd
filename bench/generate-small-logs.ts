import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeLogName } from '../src/datadir/names.ts'
import { LOG_HEADER_BYTES } from '../src/formats/txnlog/header.ts'
import { FIELD, RECORD_OVERHEAD } from '../src/formats/txnlog/ops.ts'
import { generateTree } from './generate-tree.ts'

/** About 4 kB. */
const TXNS_PER_LOG = 13
const PADDING = Buffer.alloc(64)

/** The records of an intact log, with their framing. */
export function recordsOf(file: string): Buffer[] {
  const bytes = readFileSync(file)
  const records: Buffer[] = []
  for (let at = LOG_HEADER_BYTES; at < bytes.length;) {
    const length = bytes.readUInt32BE(at + FIELD.length)
    if (length === 0) break
    records.push(bytes.subarray(at, at + length + RECORD_OVERHEAD))
    at += length + RECORD_OVERHEAD
  }
  return records
}

export function filesOf(directory: string, kind: 'log' | 'snapshot'): string[] {
  const folder = join(directory, 'version-2')
  return readdirSync(folder).flatMap((name) => (name.startsWith(`${kind}.`) ? [join(folder, name)] : []))
}

/** Writes a data directory with a small snapshot and `count` small logs. */
export async function generateSmallLogs(directory: string, count: number): Promise<void> {
  await generateTree(directory, 1000, count * TXNS_PER_LOG)
  const file = filesOf(directory, 'log')[0]!
  const header = readFileSync(file).subarray(0, LOG_HEADER_BYTES)
  const records = recordsOf(file)
  rmSync(file)
  for (let at = 0; at < records.length; at += TXNS_PER_LOG) {
    const name = makeLogName(records[at]!.readBigUInt64BE(FIELD.zxid))
    const bytes = Buffer.concat([header, ...records.slice(at, at + TXNS_PER_LOG), PADDING])
    writeFileSync(join(directory, 'version-2', name), bytes)
  }
}
