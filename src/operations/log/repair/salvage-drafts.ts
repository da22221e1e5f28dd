/* Builds the output files for salvaged logs, with the plan steps that describe them. */

import { basename, join } from 'node:path'
import { makeLogName } from '../../../datadir/names.ts'
import { writeLogHeader } from '../../../formats/txnlog/header.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type PlanStep, reversibleStep } from '../../../support/change.ts'
import { draftBytes, type FileDraft, type LogDraft, type Piece } from './drafts.ts'
import type { LocatedGap } from './gaps.ts'
import type { Fill } from './peer-records.ts'
import { piecesOf } from './runs.ts'
import type { SalvagedLog } from './salvaged.ts'

/** The standard header that every server writes. */
export const HEADER: Piece = { kind: 'bytes', bytes: writeLogHeader() }

/**
 * Builds the logs with their gaps filled. A filled gap between two logs becomes a separate log. `start` is inserted
 * before the first record, and `end` after the last.
 */
export function draftsOf(
  salvaged: readonly SalvagedLog[],
  fills: ReadonlyMap<LocatedGap, Fill> = new Map(),
  { start, end }: { readonly start?: Fill | undefined; readonly end?: Fill | undefined } = {},
): LogDraft[] {
  const fillsByNextRecord = new Map(
    [...fills].map(([{ right }, fill]) => [`${right.file}:${right.record.offset}`, fill]),
  )
  // Each output log is a list of parts, which are salvaged runs or the records that fill a gap.
  const logs: Fill[][] = []
  for (const { survey, chain } of salvaged) {
    const { file } = survey.log
    const parts: Fill[] = []
    for (const run of chain) {
      const fill = fillsByNextRecord.get(`${file}:${run.from}`)
      // A gap before the first run of a log is between two logs.
      if (fill !== undefined && parts.length === 0) logs.push([fill])
      else if (fill !== undefined) parts.push(fill)
      parts.push({ ...run, pieces: piecesOf(file, run) })
    }
    if (parts.length > 0) logs.push(parts)
  }
  if (start !== undefined) logs[0]?.unshift(start)
  if (end !== undefined) logs.at(-1)?.push(end)
  return logs.map((parts) => ({
    name: makeLogName(parts[0]!.firstZxid),
    pieces: [HEADER, ...parts.flatMap(({ pieces }) => pieces)],
    records: parts.reduce((sum, { records }) => sum + records, 0),
    firstZxid: parts[0]!.firstZxid,
    lastZxid: parts.at(-1)!.lastZxid,
  }))
}

/** Builds one file in quarantine/ for each rejected range of bytes, except for ranges of zeros. */
export function quarantineDrafts(salvaged: readonly SalvagedLog[]): FileDraft[] {
  const drafts: FileDraft[] = []
  const names = new Set<string>()
  for (const { survey, rejected } of salvaged) {
    const { file } = survey.log
    for (const { from, to, zero: isAllZeros } of rejected) {
      if (isAllZeros) continue
      const baseName = `${file === '-' ? 'stdin' : basename(file)}.bytes-${from}-${to}`
      // Logs from different directories may have the same name.
      let name = baseName
      for (let n = 2; names.has(name); n++) name = `${baseName}.${n}`
      names.add(name)
      drafts.push({ name: join('quarantine', name), pieces: [{ kind: 'range', file, from, to }] })
    }
  }
  return drafts
}

export function stepsOf(
  logs: readonly LogDraft[],
  quarantined: readonly FileDraft[],
  output: string,
): Omit<PlanStep, 'n'>[] {
  return [
    ...logs.map(({ name, records, firstZxid, lastZxid }) =>
      reversibleStep('write', join(output, name), `${records} records, ${hex64(firstZxid)} to ${hex64(lastZxid)}`),
    ),
    ...quarantined.map((draft) =>
      reversibleStep('quarantine', join(output, draft.name), `${draftBytes(draft)} B of invalid or misplaced records`),
    ),
  ]
}
