/* The findings about salvaged logs: what was repaired, what was quarantined, and which transactions are lost. */

import { decompressionFinding } from '../../../formats/txnlog/end-findings.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { ZxidGap } from './chain.ts'
import type { LocatedGap } from './gaps.ts'
import type { Run } from './run-types.ts'
import { isStandardHeader, type Survey } from './runs.ts'
import type { SalvagedLog } from './salvaged.ts'

/** Reports the repairs and the rejected bytes of one log. */
export function salvageFindings({ survey, chain, rejected }: SalvagedLog): Finding[] {
  return [
    ...headerFindings(survey, chain),
    ...repairFindings(survey, chain),
    ...rejected.map((range) => quarantineFinding(survey, range)),
    ...(survey.broken === null ? [] : [decompressionFinding(survey.log.file, survey.broken, survey)]),
  ]
}

function headerFindings({ log: { file }, header }: Survey, chain: readonly Run[]): Finding[] {
  if (chain.length === 0 || isStandardHeader(header)) return []
  const message = `the header ${header === null ? 'is missing' : 'is not standard'}; the new log gets a standard header (ZKLG, version 2, database id 0)`
  const evidence = { wrong: 'header', ...(header === null ? {} : { version: header.version, dbId: header.dbId }) }
  return [makeFinding('log.mended', 'info', message, { file, offset: 0, evidence })]
}

function repairFindings({ log: { file } }: Survey, chain: readonly Run[]): Finding[] {
  return chain.flatMap(({ repairs }) =>
    repairs.map(({ offset, zxid, wrong: damagedField }) => {
      const message = `the record matches its checksum; its ${FRAMING_FIELDS[damagedField]} is repaired`
      return makeFinding('log.mended', 'info', message, { file, offset, zxid, evidence: { wrong: damagedField } })
    }),
  )
}

const FRAMING_FIELDS = { 'checksum-field': 'checksum field', length: 'length field', 'end-mark': 'end marker' } as const

function quarantineFinding(
  { log: { file } }: Survey,
  { from, to, zero: isAllZeros }: SalvagedLog['rejected'][number],
): Finding {
  const message = isAllZeros
    ? `bytes ${from} to ${to} contain zeros instead of records`
    : `bytes ${from} to ${to} are invalid or misplaced records; they are saved in quarantine/`
  return makeFinding('log.quarantined', 'warning', message, {
    file,
    offset: from,
    evidence: { from, to, zero: isAllZeros },
  })
}

/** The gap is between the zxids `after` and `before`. The count is null if the end of an epoch is missing. */
function lostGapMessage({ after, before, txns: lostCount }: ZxidGap): string {
  if (lostCount === null) {
    return `the transactions between ${hex64(after)} and ${hex64(before)} are unknown: the end of an epoch is missing`
  }
  if (lostCount === 1n) return `1 transaction is lost, ${hex64(after + 1n)}`
  return `${lostCount} transactions are lost, ${hex64(after + 1n)} to ${hex64(before - 1n)}`
}

export function lostGapFinding({ after, before, txns: lostCount, right }: Omit<LocatedGap, 'left'>): Finding {
  const message = lostGapMessage({ after, before, txns: lostCount })
  return makeFinding('log.lost', 'error', message, {
    file: right.file,
    offset: right.record.offset,
    zxid: before,
    evidence: { after, before, txns: lostCount === null ? null : Number(lostCount) },
    remedy:
      "Copy them from another member's logs, if possible: zkops log patch. A server that starts from logs with a gap serves wrong data.",
  })
}
