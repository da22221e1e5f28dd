/* Builds the output files for salvaged logs, and the plan steps that describe them. */
import { basename, join } from 'node:path'
import { makeLogName } from '../../../datadir/names.ts'
import { writeLogHeader } from '../../../formats/txnlog/header.ts'
import { type PlanStep, reversibleStep } from '../../../support/change.ts'
import { hex64 } from '../../../support/hex.ts'
import type { FileDraft, LogDraft, Piece } from './drafts.ts'
import type { LocatedGap } from './gaps.ts'
import type { Fill } from './peer-records.ts'
import { piecesOf, type Run } from './runs.ts'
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
  const byRight = new Map([...fills].map(([{ right }, fill]) => [`${right.file}:${right.record.offset}`, fill]))
  const drafts: LogDraft[] = []
  for (const { survey, chain } of salvaged) {
    if (chain.length === 0) continue
    const { file } = survey.log
    const pieces: Piece[] = [HEADER]
    let records = 0
    const fillBefore = (run: Run) => byRight.get(`${file}:${run.from}`)
    for (const [i, run] of chain.entries()) {
      const found = fillBefore(run)
      if (found !== undefined && i > 0) {
        pieces.push(...found.pieces)
        records += found.records
      } else if (found !== undefined) drafts.push(betweenLogs(found))
      pieces.push(...piecesOf(file, run))
      records += run.records
    }
    const firstZxid = chain[0]!.firstZxid
    drafts.push({ name: makeLogName(firstZxid), pieces, records, firstZxid, lastZxid: chain.at(-1)!.lastZxid })
  }
  const [first] = drafts
  if (first !== undefined && start !== undefined) {
    const { pieces, records, firstZxid } = start
    drafts[0] = {
      name: makeLogName(firstZxid),
      firstZxid,
      lastZxid: first.lastZxid,
      records: first.records + records,
      pieces: [HEADER, ...pieces, ...first.pieces.slice(1)],
    }
  }
  const last = drafts.at(-1)
  if (last !== undefined && end !== undefined) {
    const { pieces, records, lastZxid } = end
    const all = [...last.pieces, ...pieces]
    drafts[drafts.length - 1] = { ...last, pieces: all, records: last.records + records, lastZxid }
  }
  return drafts
}

function betweenLogs({ pieces, records, firstZxid, lastZxid }: Fill): LogDraft {
  return { name: makeLogName(firstZxid), pieces: [HEADER, ...pieces], records, firstZxid, lastZxid }
}

export function quarantineDrafts(salvaged: readonly SalvagedLog[]): FileDraft[] {
  const drafts: FileDraft[] = []
  const names = new Set<string>()
  for (const { survey, rejected } of salvaged) {
    const { file } = survey.log
    for (const { from, to, zero } of rejected) {
      if (zero) continue
      const plain = `${file === '-' ? 'stdin' : basename(file)}.bytes-${from}-${to}`
      // Logs from different directories may have the same name.
      let name = plain
      for (let n = 2; names.has(name); n++) name = `${plain}.${n}`
      names.add(name)
      drafts.push({ name: join('quarantine', name), pieces: [{ kind: 'range', file, from, to }] })
    }
  }
  return drafts
}

export function stepsOf(
  logs: readonly LogDraft[],
  others: readonly FileDraft[],
  output: string,
): Omit<PlanStep, 'n'>[] {
  return [
    ...logs.map(({ name, records, firstZxid, lastZxid }) =>
      reversibleStep('write', join(output, name), `${records} records, ${hex64(firstZxid)} to ${hex64(lastZxid)}`),
    ),
    ...others.map(({ name, pieces }) =>
      reversibleStep(
        'quarantine',
        join(output, name),
        `${pieces.reduce((sum, piece) => sum + (piece.kind === 'range' ? piece.to - piece.from : 0), 0)} B of invalid or misplaced records`,
      ),
    ),
  ]
}
