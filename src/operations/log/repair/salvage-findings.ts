/* Findings for salvaged logs: repaired, quarantined and lost data. */
import { decompressionFinding } from '../../../formats/txnlog/tail.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { LocatedGap } from './gaps.ts'
import { isStandardHeader, type Run, type Survey } from './runs.ts'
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
    repairs.map(({ offset, zxid, wrong }) => {
      const message = `the record matches its checksum; its ${FRAMING_FIELDS[wrong]} is repaired`
      return makeFinding('log.mended', 'info', message, { file, offset, zxid, evidence: { wrong } })
    }),
  )
}

const FRAMING_FIELDS = { 'checksum-field': 'checksum field', length: 'length field', 'end-mark': 'end marker' } as const

function quarantineFinding({ log: { file } }: Survey, { from, to, zero }: SalvagedLog['rejected'][number]): Finding {
  const message = zero
    ? `bytes ${from} to ${to} contain zeros instead of records`
    : `bytes ${from} to ${to} are invalid or misplaced records; they are saved in quarantine/`
  return makeFinding('log.quarantined', 'warning', message, { file, offset: from, evidence: { from, to, zero } })
}

export function lostGapFinding({ after, before, txns, right }: Omit<LocatedGap, 'left'>): Finding {
  const message =
    txns === null
      ? `the transactions between ${hex64(after)} and ${hex64(before)} are unknown: the end of an epoch is missing`
      : txns === 1n
        ? `1 transaction is lost, ${hex64(after + 1n)}`
        : `${txns} transactions are lost, ${hex64(after + 1n)} to ${hex64(before - 1n)}`
  return makeFinding('log.lost', 'error', message, {
    file: right.file,
    offset: right.record.offset,
    zxid: before,
    evidence: { after, before, txns: txns === null ? null : Number(txns) },
    remedy:
      "Copy them from another member's logs, if possible: zkops log patch. A server that starts from logs with a gap serves wrong data.",
  })
}
